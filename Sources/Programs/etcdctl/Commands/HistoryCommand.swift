import EtcdAPI
import Terminal
import Undo

extension Etcdctl {
    private static let historyStart = Flag(
        "rev", Int64(0), "first revision to show (0: the oldest that is kept)")

    static let history = Command(
        use: "history [options] <key>", short: "Shows how a key or a prefix has changed",
        long: """
            Shows each revision of a key since the last compaction, the oldest first, with the lines that
            differ from the one before. With --prefix it lists which keys were created, changed and deleted.

            The store keeps no times. They are shown with --archive or --audit-log.
            """,
        group: .kv, isAddition: true,
        flags: [PastFlags.archive, PastFlags.auditLog, PastFlags.prefix, historyStart] + Decoding.flags
    ) { invocation in
        var invocation = invocation
        if invocation[historyStart] < 0 { throw Exit.badArguments("--rev must not be negative") }
        let (keys, printer) = try await invocation.liveKeys()
        printer.decoding = try Decoding(invocation, printer)
        let (header, first) = (try await keys.header(), max(1, invocation[historyStart]))
        if first > header.revision { throw UndoError.future(first, newest: header.revision) }
        var changes = HistoryPrinter(invocation, printer, cluster: header.clusterID)
        let gaps = try await keys.forEachChange(in: first...header.revision) { try changes.add($0) }
        try changes.finish()
        if let revision = gaps.compacted { report("changes before revision \(revision) are compacted") }
        if gaps.isEndUnconfirmed {
            report("warning: the server did not confirm that this is all; --command-timeout sets the wait")
        }
    }
}
