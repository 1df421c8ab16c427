import Foundation
import PackagePlugin

/// Adds a source file with the commit of the checkout to a target. It is written anew after each commit and
/// checkout, and then only that target is built again.
///
/// Package.swift cannot do this itself: SwiftPM keeps what a manifest has computed until its text changes.
@main struct CommitPlugin: BuildToolPlugin {
    /// `GitNotFound` is etcd's word. A `.git` of a directory around the package is not that of the package.
    private static let script = #"""
        commit=$([ -e "$1/.git" ] && git -C "$1" rev-parse --short HEAD 2>/dev/null || echo GitNotFound)
        printf 'let commit = "%s"\n' "$commit" >"$2"
        """#

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let package = context.package.directoryURL
        let output = context.pluginWorkDirectoryURL.appending(path: "Commit.swift")
        return [
            .buildCommand(
                displayName: "Naming the commit", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", package.path, output.path],
                inputFiles: history(of: package), outputFiles: [output])
        ]
    }

    /// The file of git that changes with every commit and checkout; none outside of a checkout.
    private func history(of package: URL) -> [URL] {
        var git = package.appending(path: ".git")
        // In a worktree or a submodule `.git` is a file that names the directory.
        if let text = try? String(contentsOf: git, encoding: .utf8), text.hasPrefix("gitdir: ") {
            let path = text.dropFirst("gitdir: ".count).trimmingCharacters(in: .newlines)
            git = URL(filePath: path, relativeTo: package)
        }
        let log = git.appending(path: "logs/HEAD")
        return FileManager.default.fileExists(atPath: log.path) ? [log] : []
    }
}
