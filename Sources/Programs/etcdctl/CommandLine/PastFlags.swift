import EtcdClient
import FoundationEssentials
import Terminal
import Undo

/// The flags that `history` and `undo` share.
enum PastFlags {
    static let prefix = Flag("prefix", false, "take all keys that begin with the given one")
    static let archive = Flag("archive", [UInt8](), "folder that a member's --archive-dir has written")
    static let auditLog = Flag(
        "audit-log", TextList(texts: []),
        "files of the members' --audit-log, for the times and authors of revisions")
}

/// A revision as Go reads a number, or as the console prints it: `3,669`.
struct TypedRevision: FlagValue {
    var number: Int64 = 0

    static var typeName: String { Int64.typeName }

    static func read(_ text: [UInt8], previous: TypedRevision?) throws(FlagProblem) -> TypedRevision {
        if text.contains(UInt8(ascii: ",")),
            let number = Int64(grouped: String(decoding: text, as: UTF8.self))
        {
            return TypedRevision(number: number)
        }
        return TypedRevision(number: try Int64.read(text, previous: nil))
    }

    var shownDefault: String? { number.shownDefault }
}

/// The folder in which an archive is replayed.
enum Scratch {
    static let path = temporaryPath()

    /// Ends the program at a signal without leaving files behind.
    static func abandon(_ text: String) -> Never {
        try? FileManager.default.removeItem(atPath: path)
        end(Exit(.interrupted, text))
    }
}

extension RevisionTimes {
    init(_ invocation: Invocation) {
        self.init(
            archive: invocation.isGiven(PastFlags.archive) ? invocation.text(PastFlags.archive) : nil,
            auditLogs: invocation[PastFlags.auditLog].texts)
    }
}

extension Invocation {
    /// Explains an empty result that may be due to a missing `--prefix`.
    func hintAtPrefix(_ printer: Printer) {
        if self[PastFlags.prefix] { return }
        report(
            "only the key \(printer.word(arguments[0])) was read; --prefix takes all keys that begin with it")
    }

    /// Returns the key or the prefix that the one argument names, and a printer of text or JSON.
    mutating func liveKeys() async throws -> (keys: LiveKeys, printer: Printer) {
        try expect(1, "\(path.command.name) needs one key, or one prefix with --prefix")
        let range = KeyRange(arguments, isPrefix: self[PastFlags.prefix], isFromKey: false)
        if range.key.isEmpty {
            throw Exit.badArguments("the key is empty; with --prefix that means all keys")
        }
        let (configuration, printer) = try await prepareForTextOrJSON()
        return (try LiveKeys(range, configuration), printer)
    }

    mutating func prepareForTextOrJSON() async throws -> (configuration: Configuration, printer: Printer) {
        let (configuration, printer) = try await prepare()
        guard printer.format == .simple || printer.format == .json else {
            throw Printer.unsupported(printer.format)
        }
        return (configuration, printer)
    }
}
