import Backend
import Glibc
import Journal
import Logging
import MVCC
import MemberCore
import Net
import Services
import Telemetry

/// The thread that moves applied state from memory into the database, in one synced transaction whenever the
/// `FlushPolicy` or another thread asks for it. While there is something to compact, it does a slice of that
/// per --compaction-sleep-interval, or less often if the `DiskPacer` says so, and under heavy load as many as
/// keep it ahead of the writes. What the slices find is deleted by those transactions.
///
/// No request waits for it, because the log already has what it writes. The apply thread waits only when 64
/// MiB are not flushed.
struct FlushThread: ~Copyable {
    private var flusher: Flusher
    private let environment: Environment
    private let switchboard: Switchboard
    private let demand: FlushDemand
    private let sizes: BackendSizes
    /// --compaction-sleep-interval: the time from the beginning of a whole slice to that of the next.
    private let slicePause: Duration
    private let fatal: FatalError
    private let metrics: ServerMetrics
    private var waitingSnapshots = 0
    private var waitingMaintenance: [MaintenanceInput] = []
    private var waitingDefragmentations: [UInt64] = []
    /// Until then they wait for readers that hold a compaction back, or they would free no space.
    private var readersDeadline: MonotonicTime?
    private var isStopping = false
    private var isCompacting = false
    /// When the next slice of a compaction may begin.
    private var sliceDue = MonotonicTime.now()
    /// When the thread has first seen a change that is not flushed.
    private var waitingSince: MonotonicTime?
    private var readersCheckDue = MonotonicTime.now()
    /// True while the disk is full; the log has said so once.
    private var isOutOfSpace = false

    /// The time between two searches for reader slots of ended processes, and between two attempts to write
    /// to a full disk.
    private static let checkInterval: Duration = .seconds(1)

    private var logger: Logger { fatal.log.logger }

    init(
        flusher: consuming Flusher, environment: Environment, switchboard: Switchboard, demand: FlushDemand,
        sizes: BackendSizes, slicePause: Duration, fatal: FatalError, metrics: ServerMetrics
    ) {
        self.flusher = flusher
        self.environment = environment
        self.switchboard = switchboard
        self.demand = demand
        self.sizes = sizes
        self.slicePause = slicePause
        self.fatal = fatal
        self.metrics = metrics
    }

    /// Runs until `stop` arrives. When it returns, everything that was applied is in the database.
    consuming func run() {
        var batch: [FlushInput] = []
        environment.removeSavedIndex()
        flush()
        defragment()
        while !isStopping {
            let due = [flushDue(), isCompacting ? sliceDue : nil, readersDeadline].compactMap(\.self).min()
            switchboard.flushBell.wait(timeout: due.map { $0 - MonotonicTime.now() })
            switchboard.flush.drain(into: &batch)
            for input in batch { take(input) }
            if !batch.isEmpty || flushDue().map({ $0 <= MonotonicTime.now() }) == true {
                flush()
            } else if isCompacting, MonotonicTime.now() >= sliceDue {
                compact()
            }
            batch.removeAll(keepingCapacity: true)
            defragment()
        }
        demand.keyspace.saveIndex()
    }

    /// Nil while nothing waits. The bell rings when the answer changes.
    private mutating func flushDue() -> MonotonicTime? {
        guard let delay = demand.delay() else { return nil }
        let since = waitingSince ?? MonotonicTime.now()
        waitingSince = since
        return since + delay
    }

    /// Does one slice of the compaction, and a flush if the next slice needs one.
    private mutating func compact() {
        limitCompaction()
        do throws(MVCCError) {
            let began = MonotonicTime.now()
            let report = try flusher.compact()
            measure(report)
            isCompacting = report.hasMore
            sliceDue = began + slicePause * (report.sliceShare ?? 1)
            // The compaction has gone if the database was replaced, whose sizes have to be published then.
            if report.isFlushDue || !isCompacting { flush() }
        } catch {
            end("compacted", error)
        }
    }

    private mutating func limitCompaction() {
        let records = demand.keyspace.unflushedRecordCount
        flusher.compactionPagesMax = SharedPacer.system.with { $0.compactionPages(beside: records) }
    }

    private mutating func take(_ input: FlushInput) {
        switch input {
        case .forSnapshot: waitingSnapshots += 1
        case .forMaintenance(let id, let operation): waitingMaintenance.append(.flushed(id: id, operation))
        case .forArchive: break
        case .defragment(let id):
            waitingDefragmentations.append(id)
            pressReaders()
        case .stop: isStopping = true
        }
    }

    /// Writes applied changes into the database, then does the work that waited for this.
    private mutating func flush() {
        let now = MonotonicTime.now()
        if now >= readersCheckDue {
            readersCheckDue = now + Self.checkInterval
            environment.clearDeadReaders()
        }
        limitCompaction()
        let report = writeWhenThereIsSpace()
        waitingSince = nil
        let pause = SharedPacer.system.withTime {
            $0.compactionBacklog = report.compactionBacklog
            return $0.flushed(records: report.records, compactedPages: report.compactedPages, at: $1)
        }
        sliceDue = max(sliceDue, MonotonicTime.now() + pause)
        isCompacting = report.hasMore
        measure(report)
        publishSizes()
        for _ in 0..<waitingSnapshots { switchboard.deliver(.flushed, to: switchboard.snapshot) }
        waitingSnapshots = 0
        for answer in waitingMaintenance { switchboard.deliver(answer, to: switchboard.maintenance) }
        waitingMaintenance.removeAll()
    }

    /// Tries again while the disk is full. A failed transaction leaves nothing in the database, the log has
    /// all of it, and the apply thread waits when 64 MiB are not flushed.
    private mutating func writeWhenThereIsSpace() -> FlushReport {
        while true {
            do throws(MVCCError) {
                let report = try flusher.flush()
                if isOutOfSpace { logger.info("the database can be written again") }
                isOutOfSpace = false
                return report
            } catch .backend(.full) where !isStopping {
                if !isOutOfSpace {
                    logger.error(
                        "no space left for the database: writing waits until there is some",
                        metadata: ["path": "\(environment.path)"])
                }
                isOutOfSpace = true
                _ = switchboard.flushBell.wait(timeout: Self.checkInterval)
                var requests: [FlushInput] = []
                switchboard.flush.drain(into: &requests)
                for request in requests { take(request) }
            } catch .backend(.database(_, EINTR)) {
                // A signal interrupted the sync of LMDB, before the transaction was committed.
                continue
            } catch {
                end("written", error)
            }
        }
    }

    private func end(_ what: String, _ error: MVCCError) -> Never {
        fatal(
            "the database could not be \(what): \(describe(error)). Nothing is lost, because the log has "
                + "all of it. Check the disk and start the member again")
    }

    private mutating func pressReaders() {
        let keyspace = demand.keyspace
        guard readersDeadline == nil, keyspace.isCompactionHeldBack || environment.holds.isWaitedFor else {
            return
        }
        keyspace.needed.makeUrgent(through: keyspace.compactedRevision)
        readersDeadline = .now() + keyspace.needed.patience.stalledIfUrgent + .milliseconds(500)
    }

    private mutating func defragment() {
        if let readersDeadline, .now() < readersDeadline, !isStopping,
            demand.keyspace.needed.isOperatorWaiting || environment.holds.isWaitedFor
        {
            return
        }
        let hasWaited = readersDeadline.take() != nil
        for id in waitingDefragmentations {
            metrics.disk.defragsInFlight.set(true)
            defer { metrics.disk.defragsInFlight.set(false) }
            let (began, before) = (MonotonicTime.now(), sizes.current)
            logger.info("defragmenting", metadata: fields(before))
            do throws(MVCCError) {
                try flusher.defragment(finishesCompactions: hasWaited)
                let time = MonotonicTime.now() - began
                metrics.disk.defragDuration.observe(time)
                publishSizes()
                let after = sizes.current
                let change: Logger.Metadata = [
                    "current-db-size-bytes-diff": .stringConvertible(after.total - before.total),
                    "took": .stringConvertible(time),
                ]
                logger.info(
                    "finished defragmenting directory", metadata: fields(after).merging(change) { $1 })
                switchboard.tell(waiterOf: id, .performed(id, .defragmented))
            } catch {
                logger.error("failed to defragment", metadata: ["error": "\(describe(error))"])
                switchboard.tell(waiterOf: id, .performed(id, .failed(describe(error))))
            }
            // The flush before the copy may have taken a compaction.
            isCompacting = true
        }
        waitingDefragmentations.removeAll()
    }

    private func fields(_ size: BackendSize) -> Logger.Metadata {
        [
            "path": "\(environment.path)", "current-db-size-bytes": .stringConvertible(size.total),
            "current-db-size-in-use-bytes": .stringConvertible(size.inUse),
        ]
    }

    private func measure(_ report: FlushReport) {
        let milliseconds = { (nanoseconds: Int64) in Double(nanoseconds) * 1e-6 }
        if let time = report.writeTime { metrics.disk.commitDuration.observe(.nanoseconds(time)) }
        let compaction = metrics.compaction
        if report.deleted > 0 { compaction.removedKeys.add(report.deleted) }
        if let time = report.compactionTime { compaction.pause.observe(milliseconds(time)) }
        if let time = report.pruneHold { compaction.indexPause.observe(milliseconds(time)) }
        if let time = report.endedCompaction {
            compaction.total.observe(milliseconds(time))
            compaction.last.set(Int(WallTime.microseconds() / 1_000_000))
            let ended: Logger.Metadata = [
                "compact-revision": .stringConvertible(demand.keyspace.compactedRevision),
                "took": .stringConvertible(Duration.nanoseconds(time)),
            ]
            logger.info(
                "finished scheduled compaction", metadata: fields(sizes.current).merging(ended) { $1 })
        }
    }

    private func publishSizes() {
        sizes.publish(
            BackendSize(
                total: Int64(environment.sizeOnDisk), inUse: Int64(environment.sizeInUse),
                capacity: Int64(environment.capacity)))
    }
}
