import Backend
import Drivers
import Glibc
import Logging
import MVCC
import MemberCore
import Net
import Pacing
import Raft
import Services
import Telemetry

/// The thread of the `FlushWorker`. It answers those that wait for a flush, and measures and logs the work.
struct FlushThread: ~Copyable {
    private var worker: FlushWorker
    private let volume: Volume
    private let links: MemberLinks
    private let fatal: FatalError
    private let metrics: ServerMetrics
    private var waitingSnapshots = 0
    private var waitingMaintenance: [MaintenanceInput] = []
    private var waitingDefragmentations: [UInt64] = []
    private var isStopping = false
    private var readersCheckDue = MonotonicTime.now()
    /// True while the disk is full; the log has said so once.
    private var isOutOfSpace = false

    /// The time between two searches for reader slots of ended processes, and between two attempts to write
    /// to a full disk.
    private static let checkInterval: Duration = .seconds(1)

    private var logger: Logger { fatal.log.logger }
    private var switchboard: Switchboard { links.switchboard }
    private var sizes: BackendSizes { links.sizes }
    private var keyspace: Keyspace { links.backlogs.keyspace }
    private var environment: Environment { keyspace.environment }

    init(_ worker: consuming FlushWorker, on volume: Volume, links: MemberLinks, telemetry: MemberTelemetry) {
        self.worker = worker
        (self.volume, self.links) = (volume, links)
        fatal = telemetry.fatal
        metrics = telemetry.metrics
    }

    /// Runs until `stop` arrives. When it returns, everything that was applied is in the database.
    consuming func run() {
        environment.removeSavedIndex()
        while !isStopping || worker.owesFlush {
            let (due, now) = (worker.due(), links.backlogs.pacer.now)
            switchboard.flushBell.wait(timeout: due.map { $0 - now })
            while !step() {}
            if isStopping || worker.mayDefragment { defragment() }
        }
        keyspace.saveIndex()
    }

    private mutating func takeInputs() {
        var batch: [FlushInput] = []
        switchboard.flush.drain(into: &batch)
        for input in batch {
            worker.wantFlush()
            switch input {
            case .forSnapshot: waitingSnapshots += 1
            case .forMaintenance(let id, let operation):
                waitingMaintenance.append(.flushed(id: id, operation))
            case .forArchive: break
            case .defragment(let id):
                waitingDefragmentations.append(id)
                worker.prepareDefragmentation()
            case .stop: isStopping = true
            }
        }
    }

    /// Returns false if the step has to be tried again. A failed transaction leaves nothing in the database,
    /// and the WAL has all of it.
    private mutating func step() -> Bool {
        takeInputs()
        if MonotonicTime.now() >= readersCheckDue {
            readersCheckDue = .now() + Self.checkInterval
            environment.clearDeadReaders()
        }
        do throws(MVCCError) {
            let activity = links.status.flush
            switch try activity.during({ () throws(MVCCError) in try worker.step() }) {
            case .flushed(let report): flushed(report)
            case .searched(let report): measure(report)
            case nil: break
            }
            return true
        } catch .backend(.full) where !isStopping {
            if !isOutOfSpace {
                logger.error(
                    "no space left for the database: writing waits until there is some",
                    metadata: ["path": "\(environment.path)"])
            }
            isOutOfSpace = true
            Thread.pause(for: Self.checkInterval)
            return false
        } catch .backend(.database(_, EINTR)) {
            // A signal interrupted the sync of LMDB, before the transaction was committed.
            return false
        } catch {
            end(error)
        }
    }

    private mutating func flushed(_ report: FlushReport) {
        if isOutOfSpace { logger.info("the database can be written again") }
        isOutOfSpace = false
        publishSizes()
        measure(report)
        if worker.owesFlush { return }
        for _ in 0..<waitingSnapshots { switchboard.deliver(.flushed, to: switchboard.snapshot) }
        waitingSnapshots = 0
        for answer in waitingMaintenance { switchboard.deliver(answer, to: switchboard.maintenance) }
        waitingMaintenance.removeAll()
    }

    private func end(_ error: MVCCError) -> Never {
        fatal(
            "the database could not be written: \(describe(error)). Nothing is lost, because the log has "
                + "all of it. Check the disk and start the member again")
    }

    private mutating func defragment() {
        for id in waitingDefragmentations {
            setDefragmenting(true)
            defer { setDefragmenting(false) }
            let (began, before) = (MonotonicTime.now(), sizes.current)
            logger.info("defragmenting", metadata: fields(before))
            if let checkpoint = links.status.checkpoint {
                volume.makeRoom(
                    forDatabaseOf: sizes.packed.copy, checkpoint: checkpoint, verify: environment.verify)
            }
            do throws(MVCCError) {
                try worker.defragment()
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
                if case .backend(.unsettled) = error { end(error) }
                logger.error("failed to defragment", metadata: ["error": "\(describe(error))"])
                switchboard.tell(waiterOf: id, .performed(id, .failed(describe(error))))
            }
        }
        waitingDefragmentations.removeAll()
    }

    private func setDefragmenting(_ isDefragmenting: Bool) {
        metrics.disk.defragsInFlight.set(isDefragmenting)
        links.status.isDefragmenting = isDefragmenting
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
                "compact-revision": .stringConvertible(keyspace.compactedRevision),
                "took": .stringConvertible(Duration.nanoseconds(time)),
            ]
            logger.info(
                "finished scheduled compaction", metadata: fields(sizes.current).merging(ended) { $1 })
        }
    }

    private func publishSizes() {
        sizes.publish(
            BackendSize(
                total: Int64(environment.totalSize.bytes), inUse: Int64(environment.sizeInUse.bytes),
                capacity: Int64(environment.capacity.bytes)))
    }
}
