import Backend
import Drivers
import Glibc
import Journal
import MVCC
import MemberCore
import Net
import Pacing
import Telemetry

/// The thread of the `SnapshotWorker`. It writes `.snap` files: the whole state as of one commit of the
/// database, most of it shared with the one before; one at a time, with the pauses of `SnapshotPace`.
struct SnapshotThread {
    private var worker: SnapshotWorker
    private let directory: DirectoryWatch
    private let backlogs: Backlogs
    private let switchboard: Switchboard
    private let metrics: SnapshotMetrics
    private var outbox = Outbox()
    /// The time for which the thread has paused while writing the present file.
    private var rested = Duration.zero
    private var lookDue = MonotonicTime.now()

    private static let inspectionInterval = Duration.seconds(5)
    /// The volume is also looked at whenever a snapshot has read so many bytes.
    private static let lookStride = 8 << 20

    init(_ worker: SnapshotWorker, in directory: DirectoryWatch, links: MemberLinks, metrics: SnapshotMetrics)
    {
        self.worker = worker
        (self.directory, backlogs, switchboard) = (directory, links.backlogs, links.switchboard)
        self.metrics = metrics
    }

    /// Runs until `stop` arrives, and then abandons an unfinished snapshot.
    mutating func run() {
        Thread.standBack(by: PacedWork.niceness)
        var inspection = MonotonicTime.now()
        while !worker.isStopping {
            if MonotonicTime.now() >= lookDue { look() }
            if MonotonicTime.now() >= inspection {
                // The operator may have restored another directory in the place of a lost one.
                if directory.lostFolder == nil { metrics.damaged.set(worker.inspect()) }
                inspection = MonotonicTime.now() + Self.inspectionInterval
            }
            switchboard.snapshotBell.wait(timeout: max(.zero, min(inspection, lookDue) - MonotonicTime.now()))
            takeInputs()
            while worker.isDue { write() }
        }
    }

    private mutating func look() {
        if directory.lostFolder == nil { worker.look(into: &outbox) }
        switchboard.deliver(&outbox)
        metrics.missingSpace.set(worker.watch?.survey?.missing.bytes ?? 0)
        metrics.isMissing.set(worker.watch?.survey?.canRebuild == false)
        lookDue = MonotonicTime.now() + (worker.watch?.interval ?? Self.inspectionInterval)
    }

    private mutating func takeInputs() {
        var batch: [SnapshotInput] = []
        switchboard.snapshot.drain(into: &batch)
        for input in batch {
            worker.take(input, at: .now(), into: &outbox)
            switchboard.deliver(&outbox)
        }
        worker.endTurn(at: .now())
    }

    private mutating func write() {
        look()
        guard worker.wantsFile else {
            worker.leaveOut(into: &outbox)
            return switchboard.deliver(&outbox)
        }
        var pace = SnapshotPace(backlogs, for: worker)
        defer {
            switchboard.deliver(&outbox)
            rest(pace.end(isAwaited: worker.isAwaited))
        }
        do {
            let began = MonotonicTime.now()
            var cost = SnapshotCost()
            guard let summary = try writeFile(&cost, &pace) else {
                if !worker.isStopping { worker.gaveUp(into: &outbox) }
                return
            }
            let time = MonotonicTime.now() - began
            metrics.saveDuration.observe(time)
            metrics.marshalDuration.observe(time - rested)
            metrics.isFailing.set(false)
            worker.saved(summary, cost: cost, into: &outbox)
        } catch {
            metrics.isFailing.set(true)
            worker.failed(error, into: &outbox)
        }
    }

    /// Returns nil when the member stops before the file is complete, or the file has to be given up.
    private mutating func writeFile(_ cost: inout SnapshotCost, _ pace: inout SnapshotPace) throws
        -> SnapshotSummary?
    {
        rested = .zero
        var (timer, unseenSize) = (StepTimer(), 0)
        let image = try DatabaseImage(of: backlogs.keyspace.environment)
        let (directory, base) = (worker.directory, worker.base)
        let writer = try SnapshotWriter.dump(image, into: directory, base: base, cost: &cost) { size in
            if !switchboard.snapshot.isEmpty { takeInputs() }
            unseenSize += size
            if unseenSize >= Self.lookStride || MonotonicTime.now() >= lookDue {
                unseenSize = 0
                look()
            }
            rest(pace.pause(afterReading: size, processorTime: timer.lap(), isAwaited: worker.isAwaited))
            return !worker.isStopping && !worker.mustGiveUp && pace.hasRoom
        }
        guard let writer else {
            if pace.hasRoom { return nil }
            throw DiskError(.write, path: directory.path, errno: ENOSPC)
        }
        return try writer.finish()
    }

    /// Pauses, but ends at once when `stop` arrives or a member begins to wait.
    private mutating func rest(_ pause: Duration) {
        let (began, wasAwaited) = (MonotonicTime.now(), worker.isAwaited)
        let end = began + pause
        defer { rested += MonotonicTime.now() - began }
        while !worker.isStopping, worker.isAwaited == wasAwaited, MonotonicTime.now() < end {
            if switchboard.snapshotBell.wait(timeout: end - MonotonicTime.now()) { takeInputs() }
        }
    }
}
