import Archive
import Terminal
import Wire

/// A copy of an archive in another store. rclone talks to the store, and takes its settings from its own file
/// and variables. Every flag here means the same in rclone 1.60, which Debian 12 has, and in 1.73.
struct Rclone: RemoteStore {
    /// The exit status for a folder that does not exist.
    private static let folderNotFound: Int32 = 3
    /// Takes the names of the files to work on from the standard input.
    private static let namedFiles = "--files-from-raw=-"

    /// `REMOTE:PATH`
    let remote: String

    /// A path without slashes at its end, which rclone does not take for a remote even if it has a colon.
    static func local(_ path: String) -> String {
        (path.hasPrefix("/") ? "/" : "./") + path.split(separator: "/").joined(separator: "/")
    }

    /// What stands before a path of the copy.
    var folderPrefix: String { remote.hasSuffix(":") || remote.hasSuffix("/") ? remote : remote + "/" }

    /// The name of a path of the copy for rclone, and for the operator.
    func name(_ path: String) -> String { path.isEmpty ? remote : folderPrefix + path }

    /// The files in a folder and below it, with their paths from the top of the copy.
    func list(_ folder: String = "") throws(Failure) -> Listing {
        let (status, output) = try run(["lsf", "--recursive", "--files-only", "--format=sp"], [name(folder)])
        if status != Self.folderNotFound { try Self.check(status) }
        let lines = String(decoding: output, as: UTF8.self).split(separator: "\n")
        return Listing(
            lines: lines.map { line in
                line.split(separator: ";", maxSplits: 1).joined(separator: ";\(folder)/")[...]
            })
    }

    /// rclone takes a name without a colon for a local folder, which is neither off site nor encrypted.
    func checkForMissingColon() throws(Failure) {
        if remote.contains(":") || remote.hasPrefix("/") || remote.hasPrefix(".") { return }
        let first = remote.prefix { $0 != "/" }
        let remotes = String(decoding: try run(["listremotes"], []).output, as: UTF8.self).split(
            separator: "\n")
        let meant = "\(first):\(remote.dropFirst(first.count + 1))"
        let advice = "write \(meant.shellWord) for a remote, or \(Self.local(remote).shellWord) for a folder"
        if remotes.contains(first + ":") { throw Failure("the remote \(first) lacks its colon: \(advice)") }
        report("warning: \(remote) is taken for a local folder, without encryption: \(advice)")
    }

    func heads(in folder: String, of names: [String], size: Int) throws(Failure) -> [UInt8] {
        try run(["cat", "--head=\(size)", Self.namedFiles], [name(folder)], names).output
    }

    func contents(of names: [String], in folder: String) throws(Failure) -> [UInt8] {
        let (status, output) = try run(["cat", Self.namedFiles], [name(folder)], names)
        try Self.check(status)
        return output
    }

    /// Uploads one file at a time in the order of the WAL, so that an interrupted round leaves no hole. It
    /// replaces what is there, which is the stump of an earlier upload.
    func upload(_ names: [String], from source: String, to folder: String) throws(Failure) {
        let flags = ["--ignore-times", "--check-first", "--order-by=name", "--transfers=1", Self.namedFiles]
        try Self.check(run(["copy"] + flags, [source, name(folder)], names).status)
    }

    /// Writes a receipt or a claim. The file is not empty, because some stores refuse such files.
    func leave(_ note: String, in folder: String) throws(Failure) {
        try Self.check(run(["rcat"], [name(folder.isEmpty ? note : folder + "/" + note)], [note]).status)
    }

    /// A store that refuses deletes would refuse again, so nothing is retried.
    func delete(_ names: [String], in folder: String) throws(Failure) {
        let flags = ["--retries=1", "--low-level-retries=1", Self.namedFiles]
        try Self.check(run(["delete"] + flags, [name(folder)], names).status)
    }

    /// Fetches all that can be read but receipts and claims, also if it then fails.
    func download(into folder: String) throws(Failure) {
        let flags = ["--size-only", "--exclude=safe-*", "--exclude=running-*"]
        try Self.check(run(["copy"] + flags, [remote, Self.local(folder)]).status)
    }

    private func run(
        _ command: [String], _ paths: [String], _ lines: [String] = []
    ) throws(Failure) -> (status: Int32, output: [UInt8]) {
        try ChildProcess.run(["rclone"] + command + ["--"] + paths, input: lines.map { $0 + "\n" }.joined())
    }

    private static func check(_ status: Int32) throws(Failure) {
        guard status == 0 else { throw Failure("rclone ended with status \(status)") }
    }
}
