import Archive
import Doctor
import EtcdAPI
import FoundationEssentials
import Glibc
import Synchronization
import Terminal
import Undo
import Wire

private enum UndoFlags {
    static let revision = Flag("to-revision", TypedRevision(), "revision to go back to")
    static let time = Flag(
        "to-time", [UInt8](),
        "time to go back to: 2026-11-22T09:05:54Z, '2026-11-22 10:05' (local), yesterday, or an age: 10m, 1d")
    static let backup = Flag("backup", [UInt8](), "file that snapshot save has written")
    static let keepNewer = Flag(
        "keep-newer", false, "leave alone what was written since, and bring back deleted keys only")
    static let includeLeased = Flag(
        "include-leased", false, "also create, change and delete keys with a living lease, such as locks")
    static let onlyRevisions = Flag(
        "only-revisions", [UInt8](), "take only keys whose last change has one of these revisions: 58-60+63")
    static let limit = Flag("limit", Int64(1000), "most keys to list for each action (0: all)")
    static let yes = Flag("yes", short: "y", false, "write the plan without asking")
}

extension Etcdctl {
    static let undo = Command(
        use: "undo [options] <key>", short: "Brings a key or a prefix back to an earlier moment",
        long: """
            Prints which keys have to be created, changed and deleted to be as they were at --to-revision or
            --to-time. It writes that plan with --yes, or after a question on a terminal. A key that somebody
            changes meanwhile is reported, and not overwritten. Keys with a living lease are left alone.

            The moment is read from the cluster's history, or from --archive or --backup if one is given.
            --to-time needs --archive or --audit-log.
            """,
        group: .kv, isAddition: true,
        flags: [
            PastFlags.archive, PastFlags.auditLog, UndoFlags.backup, UndoFlags.includeLeased,
            UndoFlags.keepNewer, UndoFlags.limit, UndoFlags.onlyRevisions, PastFlags.prefix,
            UndoFlags.revision, UndoFlags.time, UndoFlags.yes,
        ]
    ) { invocation in
        var invocation = invocation
        if invocation[UndoFlags.limit] < 0 { throw Exit.badArguments("--limit must not be negative") }
        let (target, scope) = (try Target(invocation), try UndoScope(invocation))
        let etcdctl = SuggestedCommand(invocation)
        let (keys, printer) = try await invocation.liveKeys()
        Interruption.whenItComesOrTerminalCloses(UndoRun.interrupt)
        let run = UndoRun(invocation: invocation, etcdctl: etcdctl, printer: printer, scope: scope)
        let past = try await run.past(of: keys, at: target)
        let plan = try await UndoPlan(keys, to: past, scope)
        try printer.print(plan, at: past.archived?.time, limit: Int(invocation[UndoFlags.limit]))
        if case let count = plan.count(of: .leased), count > 0 {
            report(
                "--include-leased would also create, change or delete \(counted(count, "key")) with a lease")
        }
        if plan.writeCount == 0 {
            report("there is nothing to write")
            if try plan.steps()() == nil { invocation.hintAtPrefix(printer) }
        } else if try await run.isConfirmed(plan) {
            try await run.write(plan)
        }
    }
}

/// The question before a plan is written. It names deletions first.
func undoQuestion(writes: Int, deletions: Int) -> String {
    if deletions == 0 { return "Write \(counted(writes, "key"))?" }
    return "Delete \(counted(deletions, "key"))" + (writes > 0 ? " and write \(writes)?" : "?")
}

/// The stages of one `undo`.
private struct UndoRun {
    /// True from the first write until a signal.
    private static let isWriting = Atomic(false)

    let invocation: Invocation
    let etcdctl: SuggestedCommand
    let printer: Printer
    let scope: UndoScope

    /// Ends the program without leaving files behind. While it writes, the Txn under way is finished first.
    static func interrupt() {
        if isWriting.exchange(false, ordering: .relaxed) { return }
        Scratch.abandon("interrupted; nothing was changed")
    }

    func past(of keys: LiveKeys, at target: Target) async throws -> Past {
        // The cluster is asked first, because reading files may take minutes.
        let header = try await keys.header()
        let bar = ProgressBar("reading", total: 0, isQuiet: false)
        if invocation.isGiven(PastFlags.archive) {
            defer { bar.finish() }
            let past = try Past.archive(
                invocation.text(PastFlags.archive), at: target, keys.range, newest: header.revision,
                scratch: Scratch.path, progress: bar.update)
            if scope.keepsNewer, past.archived?.cluster != header.clusterID {
                report("warning: the archive was written by a cluster with another id")
            }
            return past
        }
        let revision: Int64? =
            switch target {
            case .newest: nil
            case .revision(let revision): revision
            case .time(let time): try RevisionTimes(invocation).revision(at: time, header)
            }
        if let revision, !invocation.isGiven(UndoFlags.backup) { return .history(revision) }
        defer { bar.finish() }
        return try .backup(invocation.text(UndoFlags.backup), at: revision, keys.range, progress: bar.update)
    }

    func isConfirmed(_ plan: UndoPlan) async throws -> Bool {
        let canAsk = isatty(0) == 1 && printer.output.isTerminal
        if canAsk || invocation[UndoFlags.yes] { try await plan.checkPermissions() }
        if invocation[UndoFlags.yes] { return true }
        if canAsk {
            let deletions = plan.count(of: .delete)
            // What was typed or pasted before the plan was shown is no answer to it.
            tcflush(0, TCIFLUSH)
            prompt(undoQuestion(writes: plan.writeCount - deletions, deletions: deletions) + " [y/N] ")
            if ["y", "yes"].contains(String(decoding: Input.line() ?? [], as: UTF8.self).lowercased()) {
                return true
            }
        }
        report("nothing was changed; --yes writes the plan")
        return false
    }

    func write(_ plan: UndoPlan) async throws {
        Self.isWriting.store(true, ordering: .relaxed)
        let bar = ProgressBar("writing", total: UInt64(plan.writeCount), unit: .things, isQuiet: false)
        let outcome = await plan.apply(
            progress: { bar.update(UInt64($0)) },
            skipped: { key, reason in report("\(printer.word(key)) is not written: \(reason.text)") },
            isInterrupted: { !Self.isWriting.load(ordering: .relaxed) })
        bar.finish()
        let own = UndoScope(includesLeased: outcome.hasLeases, revisions: outcome.revisions)
        printer.print(outcome, wayBack: outcome.revisionBefore.map { command(to: $0, own, etcdctl) })
        if outcome.written + outcome.skipped < plan.writeCount {
            // The revision is named, because `--to-time 10m` means another moment by then. What others write
            // from now on was in no plan, and is left out.
            let files = [PastFlags.archive, UndoFlags.backup].filter { invocation.isGiven($0) }
            var rest = scope
            rest.revisions = scope.revisions ?? RevisionSet([1...plan.seenRevision])
            let withFiles = etcdctl.with(files.map { ($0.name, invocation.text($0)) })
            report("to write the rest: " + command(to: plan.toRevision, rest, withFiles))
            throw Exit(outcome.error == nil ? .interrupted : .error, outcome.error ?? "interrupted")
        }
        if outcome.skipped > 0 {
            throw Exit(.error, "\(counted(outcome.skipped, "key")) could not be written")
        }
    }

    /// Returns the command that takes the same keys to a revision.
    private func command(to revision: Int64, _ scope: UndoScope, _ etcdctl: SuggestedCommand) -> String {
        let key = invocation.arguments[0]
        let text = String(validating: key, as: UTF8.self).flatMap { $0.oneLine == $0 ? $0.shellWord : nil }
        let word = text ?? "$'\(key.map { "\\x" + hexByte($0) }.joined())'"
        let flags = [
            invocation[PastFlags.prefix] ? "--prefix" : nil, "--to-revision \(revision)",
            scope.revisions.map { "--only-revisions \($0)" }, scope.keepsNewer ? "--keep-newer" : nil,
            scope.includesLeased ? "--include-leased" : nil,
        ].compactMap(\.self).joined(separator: " ")
        return key.first == UInt8(ascii: "-")
            ? "\(etcdctl("undo \(flags)")) -- \(word)" : etcdctl("undo \(word) \(flags)")
    }
}

extension UndoScope {
    fileprivate init(_ invocation: Invocation) throws(Exit) {
        let revisions = RevisionSet(parsing: invocation.text(UndoFlags.onlyRevisions))
        if revisions == nil, invocation.isGiven(UndoFlags.onlyRevisions) {
            throw .badArguments("--only-revisions takes revisions and ranges of them, such as 58-60+63")
        }
        self.init(
            keepsNewer: invocation[UndoFlags.keepNewer], includesLeased: invocation[UndoFlags.includeLeased],
            revisions: revisions)
    }
}

extension Target {
    /// Reads the moment from the flags. Only a backup has one by itself.
    fileprivate init(_ invocation: Invocation) throws(Exit) {
        let hasBackup = invocation.isGiven(UndoFlags.backup)
        if hasBackup, invocation.isGiven(PastFlags.archive) {
            throw .badArguments("give either --archive or --backup")
        }
        switch (invocation.isGiven(UndoFlags.revision), invocation.isGiven(UndoFlags.time)) {
        case (true, false):
            let revision = invocation[UndoFlags.revision].number
            if revision < 1 { throw .badArguments("--to-revision must be at least 1") }
            self = .revision(revision)
        case (false, true): self = .time(try Self.timestamp(invocation.text(UndoFlags.time)))
        case (false, false) where hasBackup: self = .newest
        default:
            throw .badArguments("give either --to-revision or --to-time; etcdctl history shows the revisions")
        }
    }

    private static func timestamp(_ text: String) throws(Exit) -> Timestamp {
        let now = Timestamp.now()
        let time = try TypedTime.read(text, now: now)
        if time > now { throw .badArguments("--to-time \(time) is in the future") }
        if Timestamp(text) == nil { report("--to-time is \(TypedTime.localText(time)) (\(time))") }
        return time
    }
}
