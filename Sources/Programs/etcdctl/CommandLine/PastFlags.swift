import EtcdClient
import Undo

/// The flags that `history` and `undo` share.
enum PastFlags {
    static let prefix = Flag("prefix", false, "take all keys that begin with the given one")
    static let archive = Flag("archive", [UInt8](), "folder that a member's --archive-dir has written")
    static let auditLog = Flag(
        "audit-log", TextList(texts: []), "files of the members' --audit-log, for the times of revisions")
}

extension RevisionTimes {
    init(_ invocation: Invocation) {
        self.init(
            archive: invocation.isGiven(PastFlags.archive) ? invocation.text(PastFlags.archive) : nil,
            auditLogs: invocation[PastFlags.auditLog].texts)
    }
}

extension Invocation {
    /// Returns the key or the prefix that the one argument names, and a printer of text or JSON.
    mutating func liveKeys() async throws -> (keys: LiveKeys, printer: Printer) {
        try expect(1, "\(path.command.name) needs one key, or one prefix with --prefix")
        let range = KeyRange(arguments, isPrefix: self[PastFlags.prefix], isFromKey: false)
        if range.key.isEmpty {
            throw Exit.badArguments("the key is empty; with --prefix that means all keys")
        }
        let (configuration, printer) = try await prepare()
        guard printer.format == .simple || printer.format == .json else {
            throw Printer.unsupported(printer.format)
        }
        return (try LiveKeys(range, configuration), printer)
    }
}
