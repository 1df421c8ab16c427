import Backend
import Glibc
import Logging
import MVCC
import Net
import Pacing
import Raft
import Recovery
import Services
import Store
import Telemetry

/// Gives the `FlushWorker` its mailbox. It answers those that wait for a flush, and measures and logs the
/// work.
package struct FlushDriver: ~Copyable {
    private var worker: FlushWorker
    private let links: MemberLinks
    private var waitingSnapshots = 0
    private var waitingMaintenance: [MaintenanceInput] = []
    private var waitingDefragmentations: [UInt64] = []
    private var isStopping = false
    /// While the disk is full, the pacer's time of the next attempt.
    private var retryDue: Duration?

    /// The time between two searches for reader slots of ended processes, and between two attempts to write
    /// to a full disk.
    private static let checkInterval: Duration = .seconds(1)

    private var logger: Logger { links.logger }
    private var metrics: ServerMetrics { links.metrics }
    private var switchboard: Switchboard { links.switchboard }
    private var sizes: BackendSizes { links.sizes }
    private var keyspace: Keyspace { links.store.keyspace }
    private var environment: Environment { keyspace.environment }
    private var now: Duration { links.backlogs.pacer.now }

    package init(_ links: MemberLinks) {
        let flusher = Flusher(links.store.keyspace, compactionBatch: links.settings.compactionBatch) {
            links.now.nanoseconds
        }
        worker = FlushWorker(
            flusher, backlogs: links.backlogs, demand: links.switchboard.flushDemand,
            slicePause: links.settings.compactionPause)
        self.links = links
        environment.removeSavedIndex()
    }

    /// True when `stop` has arrived, and everything that was applied is in the database.
    package var hasEnded: Bool { isStopping && !worker.owesFlush }

    /// The pacer's time of the next turn; nil if that is only when the doorbell rings.
    package mutating func due() -> Duration? { retryDue ?? worker.due() }

    /// Takes the mail, and does what is due. Returns the report of a flush.
    package mutating func turn() -> FlushReport? {
        takeInputs()
        if let retryDue, now < retryDue, !isStopping { return nil }
        let report = step()
        if retryDue == nil, isStopping || worker.mayDefragment { defragment() }
        if hasEnded { keyspace.saveIndex() }
        return report
    }

    /// The flush thread. It runs until the driver `hasEnded`.
    package consuming func run() {
        var readersCheckDue = now
        while !hasEnded {
            let due = due()
            switchboard.flushBell.wait(timeout: due.map { $0 - now })
            if now >= readersCheckDue {
                readersCheckDue = now + Self.checkInterval
                environment.clearDeadReaders()
            }
            _ = turn()
        }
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
            case .atOnce: break
            case .defragment(let id):
                waitingDefragmentations.append(id)
                worker.prepareDefragmentation()
            case .stop: isStopping = true
            }
        }
    }

    /// A failed transaction leaves nothing in the database, and the WAL has all of it.
    private mutating func step() -> FlushReport? {
        do throws(MVCCError) {
            let activity = links.status.flush
            switch try activity.during({ () throws(MVCCError) in try worker.step() }) {
            case .flushed(let report):
                flushed(report)
                return report
            case .searched(let report): measure(report)
            case nil: break
            }
            retryDue = nil
        } catch .backend(.full) where !isStopping {
            let next = now + Self.checkInterval
            if exchange(&retryDue, with: next) == nil {
                logger.error(
                    "no space left for the database: writing waits until there is some",
                    metadata: ["path": "\(environment.path)"])
            }
        } catch .backend(.database(_, EINTR)) {
            // A signal interrupted the sync of LMDB, before the transaction was committed.
            return step()
        } catch {
            switchboard.surroundings.fail(.databaseNotWritten(error))
        }
        return nil
    }

    private mutating func flushed(_ report: FlushReport) {
        if retryDue.take() != nil { logger.info("the database can be written again") }
        publishSizes()
        measure(report)
        if worker.owesFlush { return }
        for _ in 0..<waitingSnapshots { switchboard.deliver(.flushed, to: switchboard.snapshot) }
        waitingSnapshots = 0
        for answer in waitingMaintenance { switchboard.deliver(answer, to: switchboard.maintenance) }
        waitingMaintenance.removeAll()
    }

    private mutating func defragment() {
        for id in waitingDefragmentations {
            setDefragmenting(true)
            defer { setDefragmenting(false) }
            let (began, before) = (links.now, sizes.current)
            logger.info("defragmenting", metadata: fields(before))
            if let checkpoint = links.status.checkpoint {
                links.volume.makeRoom(
                    forDatabaseOf: sizes.packed.copy, checkpoint: checkpoint, verify: environment.verify)
            }
            do throws(MVCCError) {
                try worker.defragment()
                let time = links.now - began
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
                if case .backend(.unsettled) = error {
                    return switchboard.surroundings.fail(.databaseNotWritten(error))
                }
                logger.error("failed to defragment", metadata: ["error": "\(error)"])
                switchboard.tell(waiterOf: id, .performed(id, .failed("\(error)")))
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
            compaction.last.set(Int(WallTime.seconds()))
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
