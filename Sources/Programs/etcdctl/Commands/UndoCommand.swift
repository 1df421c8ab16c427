import Archive
import Doctor
import EtcdAPI
import FoundationEssentials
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
            UndoFlags.keepNewer, PlanRun.limit, UndoFlags.onlyRevisions, PastFlags.prefix,
            UndoFlags.revision, UndoFlags.time, PlanRun.yes,
        ]
    ) { invocation in
        var invocation = invocation
        let limit = try PlanRun.limit(of: invocation)
        let (target, scope) = (try Target(invocation), try UndoScope(invocation))
        let etcdctl = SuggestedCommand(invocation)
        let (keys, printer) = try await invocation.liveKeys()
        let run = PlanRun(
            invocation, etcdctl, printer, key: invocation.arguments[0], isPrefix: invocation[PastFlags.prefix]
        )
        let past = try await invocation.past(of: keys, at: target, scope)
        let plan = try await UndoPlan(keys, to: past, scope)
        try printer.print(plan, at: past.archived?.time, limit: limit)
        if case let count = plan.count(of: .leased), count > 0 {
            report(
                "--include-leased would also create, change or delete \(counted(count, "key")) with a lease")
        }
        if plan.writeCount == 0 {
            report("there is nothing to write")
            if try plan.steps()() == nil { invocation.hintAtPrefix(printer) }
        } else if try await run.isConfirmed(plan) {
            // The revision is named, because `--to-time 10m` means another moment by then. What others write
            // from now on was in no plan, and is left out.
            let files = [PastFlags.archive, UndoFlags.backup].filter { invocation.isGiven($0) }
            var rest = scope
            rest.revisions = scope.revisions ?? RevisionSet([1...plan.seenRevision])
            let withFiles = etcdctl.with(files.map { ($0.name, invocation.text($0)) })
            try await run.write(plan, rest: run.command(to: past.revision, rest, withFiles))
        }
    }
}

extension Invocation {
    fileprivate func past(of keys: LiveKeys, at target: Target, _ scope: UndoScope) async throws -> Past {
        // The cluster is asked first, because reading files may take minutes.
        let header = try await keys.header()
        let bar = ProgressBar("reading", total: 0, isQuiet: false)
        if isGiven(PastFlags.archive) {
            defer { bar.finish() }
            let past = try Past.archive(
                text(PastFlags.archive), at: target, keys.range, newest: header.revision,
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
            case .time(let time): try RevisionTimes(self).revision(at: time, header)
            }
        if let revision, !isGiven(UndoFlags.backup) { return .history(revision) }
        defer { bar.finish() }
        return try .backup(text(UndoFlags.backup), at: revision, keys.range, progress: bar.update)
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
