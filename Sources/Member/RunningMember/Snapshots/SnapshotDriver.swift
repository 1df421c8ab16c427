import Backend
import Glibc
import Journal
import MVCC
import Net
import Pacing
import Raft
import Recovery
import Replication
import Store
import Telemetry

/// Gives the `SnapshotWorker` its mailbox and the time, and writes the files that it wants: one at a time,
/// with the pauses of `SnapshotPace`.
///
/// A file takes the calls `beginFile`, `dump`, `pause` for each step of that, and `endFile`.
package final class SnapshotDriver {
    private struct Draft {
        var pace: SnapshotPace
        var cost = SnapshotCost()
        let began: MonotonicTime
        var rested = Duration.zero
        /// The bytes that were read since the last look at the volume.
        var unseenSize = 0
    }

    package private(set) var worker: SnapshotWorker
    private let links: MemberLinks
    private var outbox = Outbox()
    private var draft: Draft?
    /// It holds records of the database, from `beginFile` until the dump takes it.
    private var image: DatabaseImage?
    private var lookDue: MonotonicTime
    private var inspectionDue: MonotonicTime

    private static let inspectionInterval = Duration.seconds(5)
    /// The volume is also looked at whenever a snapshot has read so many bytes.
    private static let lookStride = 8 << 20

    private var metrics: SnapshotMetrics { links.metrics.snapshots }

    /// `newest` and `foundation` are those of the `Boot`.
    package init(
        _ links: MemberLinks, into directory: SnapshotDirectory, newest: SnapshotMetadata?,
        foundation: LogIndex
    ) {
        worker = SnapshotWorker(
            directory: directory, checkpoint: links.settings.replica.lastSnapshot, newest: newest,
            snapshotsMax: links.volume.limits.snapshotsMax,
            watch: VolumeWatch(
                links.volume, backlogs: links.backlogs, links.settings, foundation: foundation),
            logger: links.logger)
        worker.history = { links.store.membership.history }
        (self.links, lookDue, inspectionDue) = (links, links.now, links.now)
    }

    /// Takes the mail, and looks at the volume when that is due. Returns whether it has looked.
    @discardableResult
    package func turn() -> Bool {
        var batch: [SnapshotInput] = []
        links.switchboard.snapshot.drain(into: &batch)
        for input in batch {
            worker.take(input, at: links.now, into: &outbox)
            links.switchboard.deliver(&outbox)
        }
        worker.endTurn(at: links.now)
        guard !worker.isStopping else { return false }
        if draft == nil, links.now >= inspectionDue {
            metrics.damaged.set(worker.inspect())
            inspectionDue = links.now + Self.inspectionInterval
        }
        guard links.now >= lookDue else { return false }
        look()
        return true
    }

    private func look() {
        worker.look(into: &outbox)
        links.switchboard.deliver(&outbox)
        metrics.missingSpace.set(worker.watch?.survey?.missing.bytes ?? 0)
        metrics.isMissing.set(worker.watch?.survey?.canRebuild == false)
        lookDue = links.now + (worker.watch?.interval ?? Self.inspectionInterval)
    }

    /// Makes the checkpoints that are due and get no file. Returns whether a file has begun.
    package func beginFile() -> Bool {
        defer { links.switchboard.deliver(&outbox) }
        while worker.isDue {
            look()
            guard worker.wantsFile else {
                worker.leaveOut(into: &outbox)
                continue
            }
            do {
                image = try DatabaseImage(of: links.store.keyspace.environment)
                draft = Draft(pace: SnapshotPace(links.backlogs, for: worker), began: links.now)
                return true
            } catch {
                fail(error)
            }
        }
        return false
    }

    /// Writes all but the end of the file. See `SnapshotWriter.dump`.
    package func dump(goesOn: (Int) -> Bool) throws -> SnapshotWriter? {
        guard let image = image.take() else { fatalError("A snapshot is written that has not begun.") }
        var cost = SnapshotCost()
        let (directory, base) = (worker.directory, worker.base)
        let writer = try SnapshotWriter.dump(image, into: directory, base: base, cost: &cost, goesOn: goesOn)
        draft?.cost = cost
        return writer
    }

    /// The pause after a step of the dump.
    package func pause(afterReading size: Int, processorTime: Duration) -> Duration {
        turn()
        draft?.unseenSize += size
        if draft?.unseenSize ?? 0 >= Self.lookStride {
            draft?.unseenSize = 0
            look()
        }
        return draft?.pace.pause(
            afterReading: size, processorTime: processorTime, isAwaited: worker.isAwaited) ?? .zero
    }

    /// False when the file has to be given up.
    package var mayGoOn: Bool { !worker.isStopping && !worker.mustGiveUp && draft?.pace.hasRoom == true }

    /// `written` gives the result of the dump, or nil for a file that was given up.
    package func endFile(_ written: () throws -> SnapshotWriter?) {
        do {
            if let writer = try written() {
                saved(try writer.finish())
            } else if draft?.pace.hasRoom == false {
                throw DiskError(.write, path: worker.directory.path, errno: ENOSPC)
            } else if !worker.isStopping {
                worker.gaveUp(into: &outbox)
            }
        } catch {
            fail(error)
        }
        links.switchboard.deliver(&outbox)
        draft.take()?.pace.end()
    }

    private func saved(_ summary: SnapshotSummary) {
        guard let draft else { return }
        metrics.saveDuration.observe(links.now - draft.began)
        metrics.marshalDuration.observe(links.now - draft.began - draft.rested)
        metrics.isFailing.set(false)
        worker.saved(summary, cost: draft.cost, into: &outbox)
    }

    private func fail(_ error: any Error) {
        metrics.isFailing.set(true)
        worker.failed(error, into: &outbox)
    }

    /// The snapshot thread. It runs until `stop` arrives, and then abandons an unfinished file.
    package func run() {
        Thread.standBack(by: PacedWork.niceness)
        /// Ends at once when `stop` arrives or a member begins to wait.
        func rest(_ pause: Duration) {
            let (began, wasAwaited) = (links.now, worker.isAwaited)
            while !worker.isStopping, worker.isAwaited == wasAwaited, links.now < began + pause {
                if links.switchboard.snapshotBell.wait(timeout: began + pause - links.now) { turn() }
            }
            draft?.rested += links.now - began
        }
        while !worker.isStopping {
            links.switchboard.snapshotBell.wait(timeout: max(.zero, min(inspectionDue, lookDue) - links.now))
            turn()
            while beginFile() {
                var timer = StepTimer()
                endFile {
                    try dump { size in
                        rest(pause(afterReading: size, processorTime: timer.lap()))
                        return mayGoOn
                    }
                }
            }
        }
    }
}
