import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal
import Undo
import Wire

extension Etcdctl {
    private static let exportedRevision = Flag(
        "rev", TypedRevision(), "revision to export (0: the present one)")
    private static let deleteOthers = Flag(
        "delete", false, "also delete the keys of the prefix that the file lacks")

    static let export = Command(
        use: "export [options] <prefix>", short: "Prints the keys of a prefix as a file for git",
        long: """
            Prints the keys of a prefix at one revision as YAML: sorted, with text as text and other bytes in
            base64. Keys with a lease are left out. etcdctl diff and etcdctl import read the file.
            """,
        group: .kv, isAddition: true, flags: [exportedRevision]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "export needs one prefix; '' means all keys")
        let (configuration, printer) = try await invocation.prepare()
        guard printer.format == .simple else { throw Printer.unsupported(printer.format) }
        let prefix = invocation.arguments[0]
        let (keys, _, count) = try await KeySet.live(prefix, at: invocation[exportedRevision], configuration)
        let bar = ProgressBar("exporting", total: count, unit: .things, isQuiet: printer.output.isTerminal)
        // Nothing is printed until the revision has proved to be readable.
        var entry = try await keys.nextEntry()
        printer.text(KeySet.fileStart(prefix: prefix))
        while let text = entry?.text {
            printer.text(text)
            bar.update(UInt64(keys.counts.given + keys.counts.leased))
            entry = try await keys.nextEntry()
        }
        printer.text(KeySet.fileEnd)
        printer.output.flush()
        bar.finish()
        if keys.counts.leased > 0 { report("left out \(counted(keys.counts.leased, "key")) with a lease") }
        if keys.counts == (0, 0) { report("warning: no key begins with \(goQuoted(prefix))") }
    }

    static let importKeys = Command(
        use: "import [options] <file> [prefix]", short: "Writes the keys of a file, after showing the plan",
        long: """
            Prints which keys have to be created and changed to be as in a file of etcdctl export (- is
            standard input), below the given prefix or else below the one that the file names. It writes that
            plan with --yes, or after a question on a terminal, in one transaction if that fits.

            It stops if somebody changes one of these keys meanwhile. Keys with a lease are left alone.
            """,
        group: .kv, isAddition: true, flags: [deleteOthers, PlanRun.limit, PlanRun.yes]
    ) { invocation in
        var invocation = invocation
        guard (1...2).contains(invocation.arguments.count) else {
            throw Exit.badArguments("import needs a file, and perhaps the prefix below which its keys go")
        }
        let (limit, deletes) = (try PlanRun.limit(of: invocation), invocation[deleteOthers])
        let etcdctl = SuggestedCommand(invocation)
        let (configuration, printer) = try await invocation.prepareForTextOrJSON()
        var file = try KeyFile(showingProgress: invocation.text(0))
        let named = invocation.arguments.dropFirst().first ?? file.prefix
        if deletes, named == nil {
            throw Exit.badArguments("--delete needs a prefix, and the file names none")
        }
        if deletes, !file.isComplete {
            throw Exit(
                .error,
                "the file may be cut off, so --delete is refused. If it is complete, end it with a line `...`"
            )
        }
        let prefix = named ?? []
        if let own = file.prefix, !own.isEmpty, !prefix.isEmpty, (own.last == 0x2f) != (prefix.last == 0x2f) {
            report(
                "warning: only one of the prefixes \(goQuoted(own)) and \(goQuoted(prefix)) ends with a slash"
            )
        }
        let run = PlanRun(invocation, etcdctl, printer, key: prefix, isPrefix: true)
        let bar = ProgressBar("comparing", total: 0, unit: .things, isQuiet: false)
        let plan = try await UndoPlan(
            LiveKeys(.prefix(Bytes(prefix)), configuration), importing: &file, below: prefix,
            deletes: deletes,
            progress: bar.update)
        bar.finish()
        try printer.print(plan, at: nil, limit: limit)
        guard plan.writeCount > 0 else { return report("there is nothing to write") }
        for text in try plan.warnings(about: file) { report("warning: \(text)") }
        if try await !plan.fitsOneTransaction() { report("warning: \(UndoPlan.severalTransactionsText)") }
        if try await run.isConfirmed(plan) { try await run.write(plan, rest: "import the file again") }
    }
}

extension KeySet {
    /// Also returns the revision that it reads, and the number of keys that the prefix has now.
    static func live(_ prefix: [UInt8], at typed: TypedRevision, _ configuration: Configuration) async throws
        -> (keys: KeySet, revision: Int64, count: UInt64)
    {
        if typed.number < 0 { throw Exit.badArguments("a revision must not be negative") }
        let keys = try LiveKeys(.prefix(Bytes(prefix)), configuration)
        let present = try await keys.count()
        let revision = typed.number == 0 ? present.header.revision : typed.number
        return (KeySet(keys, below: prefix, at: revision), revision, UInt64(clamping: present.count))
    }
}

extension KeyFile {
    init(showingProgress path: String) throws {
        let size = (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? UInt64
        let bar = ProgressBar("reading", total: size ?? 0, isQuiet: false)
        defer { bar.finish() }
        try self.init(path: path, progress: bar.update)
    }
}
