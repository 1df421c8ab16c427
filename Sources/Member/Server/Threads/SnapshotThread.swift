import Backend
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
    private let backlogs: Backlogs
    private let switchboard: Switchboard
    private let metrics: SnapshotMetrics
    private var outbox = Outbox()
    /// The time for which the thread has paused while writing the present file.
    private var rested = Duration.zero

    private static let inspectionInterval = Duration.seconds(5)

    init(_ worker: SnapshotWorker, backlogs: Backlogs, switchboard: Switchboard, metrics: SnapshotMetrics) {
        self.worker = worker
        self.backlogs = backlogs
        self.switchboard = switchboard
        self.metrics = metrics
    }

    /// Runs until `stop` arrives, and then abandons an unfinished snapshot.
    mutating func run(in directory: DirectoryWatch) {
        Thread.standBack(by: PacedWork.niceness)
        var inspection = MonotonicTime.now()
        while !worker.isStopping {
            if MonotonicTime.now() >= inspection {
                // The operator may have restored another directory in the place of a lost one.
                if directory.lostFolder == nil { metrics.damaged.set(worker.inspect(into: &outbox)) }
                switchboard.deliver(&outbox)
                inspection = MonotonicTime.now() + Self.inspectionInterval
            }
            switchboard.snapshotBell.wait(timeout: max(.zero, inspection - MonotonicTime.now()))
            takeInputs()
            while worker.isFileDue { write() }
        }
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
        var pace = SnapshotPace(backlogs, for: worker)
        defer { rest(pace.end(isAwaited: worker.isAwaited)) }
        do {
            let began = MonotonicTime.now()
            var cost = SnapshotCost()
            guard let summary = try writeFile(&cost, &pace) else { return }
            let time = MonotonicTime.now() - began
            metrics.saveDuration.observe(time)
            metrics.marshalDuration.observe(time - rested)
            worker.saved(summary, cost: cost, into: &outbox)
        } catch {
            worker.failed(error, into: &outbox)
        }
        switchboard.deliver(&outbox)
    }

    /// Returns nil when the member stops before the file is complete.
    private mutating func writeFile(_ cost: inout SnapshotCost, _ pace: inout SnapshotPace) throws
        -> SnapshotSummary?
    {
        rested = .zero
        var timer = StepTimer()
        let image = try DatabaseImage(of: backlogs.keyspace.environment)
        let (directory, base) = (worker.directory, worker.base)
        let writer = try SnapshotWriter.dump(image, into: directory, base: base, cost: &cost) { size in
            if !switchboard.snapshot.isEmpty { takeInputs() }
            rest(pace.pause(afterReading: size, processorTime: timer.lap(), isAwaited: worker.isAwaited))
            return !worker.isStopping
        }
        guard let writer else { return nil }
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
