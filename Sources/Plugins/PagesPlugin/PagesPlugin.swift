import Foundation
import PackagePlugin

/// Adds a source file to a target that has the text of each file below its folder `Pages`, by its path.
///
/// The texts are raw string literals, which cost the compiler nothing. SwiftPM's `.embedInCode` writes an
/// array literal with an element for each byte, and needs each file to be named in Package.swift.
@main struct PagesPlugin: BuildToolPlugin {
    private static let script = #####"""
        set -e
        output=$1 folder=$2
        shift 2
        {
          echo 'let pageTexts: [String: String] = ['
          for file; do
            printf '"%s": ####"""\n' "${file#"$folder"/}"
            cat "$file"
            printf '\n"""####,\n'
          done
          echo ']'
        } >"$output"
        """#####

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let folder = target.directoryURL.appending(path: "Pages")
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder.path).sorted()
            .map { folder.appending(path: $0) }
            .filter { ["html", "css", "js", "svg"].contains($0.pathExtension) }
        let output = context.pluginWorkDirectoryURL.appending(path: "PageTexts.swift")
        return [
            .buildCommand(
                displayName: "Embedding the pages", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", output.path, folder.path] + files.map(\.path),
                inputFiles: files, outputFiles: [output])
        ]
    }
}
