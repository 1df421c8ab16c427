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
    private static let model = Flag("like", [UInt8](), "take the prefix and the ignored keys from this file")
    private static let reviewedPlan = Flag("plan", [UInt8](), "fail unless it is the plan with this id")
    static let showStoredValues = Flag(
        "show-secrets", false, "also print the values of keys that the file lacks")

    static let export = Command(
        use: "export [options] <prefix>", short: "Prints the keys of a prefix as a file for git",
        long: """
            Prints the keys of a prefix at one revision as YAML: sorted, with text as text and other bytes in
            base64. Keys with a lease are left out. etcdctl diff and etcdctl import read the file.
            """,
        group: .kv, isAddition: true, flags: [model, exportedRevision]
    ) { invocation in
        var invocation = invocation
        let like = invocation.isGiven(model) ? try KeyFile(showingProgress: invocation.text(model)) : nil
        guard invocation.arguments.count <= 1, let prefix = invocation.arguments.first ?? like?.prefix else {
            throw Exit.badArguments("export needs one prefix; '' means all keys")
        }
        let (configuration, printer) = try await invocation.prepare()
        guard printer.format == .simple else { throw Printer.unsupported(printer.format) }
        let (keys, _, count) = try await KeySet.live(prefix, at: invocation[exportedRevision], configuration)
        keys.ignored = like?.ignored ?? IgnoredKeys()
        let bar = ProgressBar("exporting", total: count, unit: .things, isQuiet: printer.output.isTerminal)
        // Nothing is printed until the revision has proved to be readable.
        var entry = try await keys.nextEntry()
        printer.text(KeySet.fileStart(prefix: prefix, ignored: keys.ignored))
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
            Prints which keys have to be created and changed to be as in a file (- is standard input), below
            the given prefix or else below the one that the file names. The file is of etcdctl export, etcdctl
            get -w json or consul kv export. The plan is written with --yes, or after a question on a
            terminal, in one transaction if that fits.

            A plan that is only shown names the command that writes exactly it, or fails. An import also stops
            if somebody changes one of its keys meanwhile, and if one of them has a lease.
            """,
        group: .kv, isAddition: true,
        flags: [deleteOthers, PlanRun.limit, reviewedPlan, showStoredValues, PlanRun.yes]
    ) { invocation in
        var invocation = invocation
        let (limit, deletes) = (try PlanRun.limit(of: invocation), invocation[deleteOthers])
        let reviewed = PlanID(parsing: invocation.text(reviewedPlan))
        if invocation.isGiven(reviewedPlan), reviewed == nil {
            throw Exit.badArguments("--plan takes what an earlier import has printed; copy its whole command")
        }
        let etcdctl = SuggestedCommand(invocation)
        var (file, prefix) = try fileToImport(invocation)
        let (configuration, printer) = try await invocation.prepareForTextOrJSON()
        let run = PlanRun(invocation, etcdctl, printer, key: prefix, isPrefix: true)
        let bar = ProgressBar("comparing", total: 0, unit: .things, isQuiet: false)
        var plan = try await UndoPlan(
            LiveKeys(.prefix(Bytes(prefix)), configuration), importing: &file, below: prefix,
            deletes: deletes, reviewed: reviewed, progress: bar.update)
        bar.finish()
        plan.showsSecrets = invocation[showStoredValues]
        let command = plan.review.map {
            etcdctl("import", invocation.arguments, (deletes ? "--delete " : "") + "--plan \($0.id) --yes")
        }
        try printer.print(plan, at: nil, limit: limit, command: invocation[PlanRun.yes] ? nil : command)
        try plan.review?.check()
        guard plan.writeCount > 0 else { return report("there is nothing to write") }
        for text in try plan.warnings(about: file) { report("warning: \(text)") }
        if try await !plan.fitsOneTransaction(mayOnlyRead: !run.mayWrite) {
            report("warning: \(UndoPlan.severalTransactionsText)")
        }
        if try await run.isConfirmed(plan) { try await run.write(plan, rest: "import the file again") }
    }

    /// The file, and the prefix below which its keys go.
    private static func fileToImport(_ invocation: Invocation) throws -> (KeyFile, [UInt8]) {
        let (count, deletes) = (invocation.arguments.count, invocation[deleteOthers])
        guard (1...2).contains(count), count == 1 || !isFile(invocation.text(1)) else {
            throw Exit.badArguments("import takes one file, and perhaps the prefix below which its keys go")
        }
        let file = try KeyFile(showingProgress: invocation.text(0))
        if count == 2, let objection = file.objection(to: invocation.arguments[1], deletes: deletes) {
            throw Exit.badArguments(objection + ". Nothing was changed")
        }
        let named = invocation.arguments.dropFirst().first ?? file.prefix
        if deletes, named?.isEmpty != false, file.prefix != [] {
            throw Exit.badArguments("--delete needs a prefix; for all keys, the file has to say prefix: ''")
        }
        if deletes, !file.isComplete {
            throw Exit(
                .error,
                "the file may be cut off, so --delete is refused. If it is complete, end it with a line `...`"
            )
        }
        return (file, named ?? [])
    }
}

func isFile(_ path: String) -> Bool {
    var isFolder = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) && !isFolder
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
