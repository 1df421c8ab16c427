import Backend
import MVCC
import Pacing
import Raft

/// Decides when applied state moves from memory into the database, and how fast compactions go on.
///
/// A flush is one synced transaction, made when the `FlushPolicy` or another worker asks for it. No request
/// waits for it, and it waits until the WAL has what it writes. A compaction looks for a slice of records per
/// --compaction-sleep-interval, and the flushes delete them. While writes wait for it, it makes no pause.
///
/// The driver sleeps until `due` or until it is woken, and then calls `step`. Times are those of the pacer.
package struct FlushWorker: ~Copyable {
    package enum Step {
        /// Unless `owesFlush`, everything that was applied before the last `wantFlush` is in the database.
        case flushed(FlushReport)
        /// A compaction has looked for records.
        case searched(FlushReport)
    }

    /// How often a compaction that writes wait for looks whether it is still held back.
    private static let pollInterval = Duration.milliseconds(10)

    /// How often a flush looks whether the WAL has caught up: the less often, the longer it has waited.
    private static let walPollIntervals = Duration.milliseconds(1)...Duration.milliseconds(50)

    private var flusher: Flusher
    private var compaction: PacedCompaction
    private let backlogs: Backlogs
    private let demand: FlushDemand
    private let slicePause: Duration
    /// When the worker has first seen a change that is not flushed.
    private var waitingSince: Duration?
    private var isFlushWanted = true
    /// Set while a sealed batch waits for the WAL.
    private var walWait: (since: Duration, nextLook: Duration)?
    /// Whether a flush was asked for after that batch was sealed, so that another one has to follow.
    package private(set) var owesFlush = false
    /// When the next slice may begin; nil while there is nothing to compact.
    private var sliceDue: Duration?
    /// The end of the last flush, if the compaction was held back in it.
    private var heldBackAt: Duration?
    /// Until then a defragmentation waits for readers that hold a compaction back, or it would free no space.
    private var readersDeadline: Duration?

    /// `slicePause` is --compaction-sleep-interval: the time from the beginning of a whole slice to the next.
    package init(_ flusher: consuming Flusher, backlogs: Backlogs, demand: FlushDemand, slicePause: Duration)
    {
        self.flusher = flusher
        self.backlogs = backlogs
        self.demand = demand
        self.slicePause = slicePause
        compaction = PacedCompaction(backlogs.pacer)
        self.flusher.durablePosition = { [status = backlogs.status] in status.durableIndex.rawValue }
    }

    private var keyspace: Keyspace { backlogs.keyspace }
    private var now: Duration { backlogs.pacer.now }
    private var isHurried: Bool {
        backlogs.awaited == .compaction || (compaction.isBehind && heldBackAt == nil)
    }

    /// Makes the next step a flush.
    package mutating func wantFlush() { (isFlushWanted, owesFlush) = (true, walWait != nil) }

    /// When there is something to do; nil if only after the worker is woken.
    package mutating func due() -> Duration? {
        walWait?.nextLook ?? [flushDue(), sliceDue, readersDeadline].compactMap(\.self).min()
    }

    /// Does what is due, if anything is. After an error nothing is lost, and the step is still due.
    package mutating func step() throws(MVCCError) -> Step? {
        let written = (keyspace.unflushedRecordCount, keyspace.unflushedBytes)
        flusher.share =
            isHurried ? .whole(backlogs.pacer.limits) : compaction.share(beside: written, standing)
        if let due = flushDue(), due <= now { return awaitsWAL() ? nil : .flushed(try flush()) }
        if let due = sliceDue, due <= now { return .searched(try search()) }
        return nil
    }

    /// Seals the batch of the flush that is due. Returns whether the WAL still lacks some of its entries.
    private mutating func awaitsWAL() -> Bool {
        if walWait == nil { owesFlush = false }
        let (since, limits) = (walWait?.since ?? now, Self.walPollIntervals)
        let pause = min(max((now - since) / 4, limits.lowerBound), limits.upperBound)
        (walWait, isFlushWanted) = (flusher.seal() ? nil : (since, now + pause), true)
        return walWait != nil
    }

    private mutating func flushDue() -> Duration? {
        if isFlushWanted { return now }
        if isHurried { return heldBackAt.map { $0 + Self.pollInterval } ?? now }
        guard let delay = demand.delay() else { return nil }
        let since = waitingSince ?? now
        waitingSince = since
        return since + delay
    }

    private var standing: PacedCompaction.Standing {
        if flusher.compactionCount == 0 { return .done }
        // A replay can wait for the member's own walks, but not for a client.
        if heldBackAt != nil, !backlogs.isReplaying || keyspace.isCompactionHeldBack { return .heldBack }
        return flusher.compactionCount > 1 ? .late : .onTime
    }

    private mutating func flush() throws(MVCCError) -> FlushReport {
        let report = try flusher.flush()
        (isFlushWanted, waitingSince, heldBackAt) = (owesFlush, nil, report.wasHeldBack ? now : nil)
        let pause = compaction.flushed(
            (report.records, report.bytes), deleting: (report.deleted, report.deletedBytes),
            onPages: report.compactedPages, standing)
        backlogs.reportUnflushed()
        sliceDue = report.hasMore ? max(sliceDue ?? now, now + pause) : nil
        return report
    }

    private mutating func search() throws(MVCCError) -> FlushReport {
        let began = now
        let report = try flusher.compact()
        sliceDue = began + slicePause * (report.sliceShare ?? 1)
        // The compaction has gone if the database was replaced, whose sizes have to be published then.
        isFlushWanted = report.isFlushDue || !report.hasMore
        return report
    }

    /// Has to be called when a defragmentation is asked for. Readers that hold a compaction back get a short
    /// time to end.
    package mutating func prepareDefragmentation() {
        guard readersDeadline == nil, keyspace.isCompactionHeldBack || keyspace.environment.holds.isWaitedFor
        else { return }
        keyspace.needed.makeUrgent(through: keyspace.compactedRevision)
        readersDeadline = now + keyspace.needed.patience.stalledIfUrgent + .milliseconds(500)
    }

    /// False while those readers still have time, or a flush waits for the WAL.
    package var mayDefragment: Bool {
        if walWait != nil || owesFlush { return false }
        guard let readersDeadline, now < readersDeadline else { return true }
        return !keyspace.needed.isOperatorWaiting && !keyspace.environment.holds.isWaitedFor
    }

    package mutating func defragment() throws(MVCCError) {
        // It flushes, and may take or end a compaction. The next flush tells the pacer of all that.
        isFlushWanted = true
        try flusher.defragment(finishesCompactions: readersDeadline.take() != nil)
    }
}
