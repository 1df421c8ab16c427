import Archive
import EtcdAPI
import Terminal
import Undo

extension Etcdctl {
    private static let historyStart = Flag(
        "rev", TypedRevision(), "first revision to show (0: the oldest that is kept)")

    static let history = Command(
        use: "history [options] <key>", short: "Shows how a key or a prefix has changed",
        long: """
            Shows each revision of a key since the last compaction, the oldest first, with the lines that
            differ from the one before. With --prefix it lists which keys were created, changed and deleted.

            The store keeps no times. They are shown with --archive or --audit-log, which also tells who made
            each change. With --archive the changes before the last compaction are shown too.
            """,
        group: .kv, isAddition: true,
        flags: [PastFlags.archive, PastFlags.auditLog, PastFlags.prefix, historyStart] + Decoding.flags
    ) { invocation in
        var invocation = invocation
        if invocation[historyStart].number < 0 { throw Exit.badArguments("--rev must not be negative") }
        let (keys, printer) = try await invocation.liveKeys()
        printer.decoding = try Decoding(invocation, printer)
        let (header, first) = (try await keys.header(), max(1, invocation[historyStart].number))
        if first > header.revision { throw UndoError.future(first, newest: header.revision) }
        var changes = HistoryPrinter(invocation, printer, cluster: header.clusterID)
        let gaps = try await keys.forEachChange(
            in: first...header.revision,
            recover: { try changes.addArchived($0, of: keys, invocation) }, { try changes.add($0) })
        try changes.finish()
        if changes.isEmpty { invocation.hintAtPrefix(printer) }
        if let revision = gaps.compacted {
            if changes.isEmpty, !invocation.isGiven(PastFlags.archive) {
                report("--archive DIR shows the changes that an archive has kept")
            }
            report("changes before revision \(revision) are compacted")
        }
        if gaps.isEndUnconfirmed {
            report("warning: the server did not confirm that this is all; --command-timeout sets the wait")
        }
    }
}

extension HistoryPrinter {
    /// Adds the changes of compacted revisions from `--archive`. Returns false if that was not given, or
    /// cannot tell of this cluster.
    fileprivate mutating func addArchived(
        _ revisions: ClosedRange<Int64>, of keys: LiveKeys, _ invocation: Invocation
    ) throws -> Bool {
        guard invocation.isGiven(PastFlags.archive) else { return false }
        Interruption.whenItComesOrTerminalCloses { Scratch.abandon("interrupted") }
        let (bar, wasEmpty) = (ProgressBar("reading", total: 0, isQuiet: false), isEmpty)
        let missing: RevisionSet
        do {
            defer { bar.finish() }
            missing = try keys.forEachChange(
                in: revisions, archive: invocation.text(PastFlags.archive), cluster: cluster,
                scratch: Scratch.path, progress: bar.update
            ) { try add($0) }
        } catch UndoError.otherCluster {
            report("warning: the archive was written by a cluster with another id")
            return false
        } catch let error as ArchiveError where wasEmpty && isEmpty {
            report("warning: \(error)")
            return false
        }
        if !missing.ranges.isEmpty {
            report("the archive lacks changes of the compacted revisions \(missing)")
        }
        return true
    }
}
