import Backend
import Journal
import MVCC
import MemberCore
import Net
import Telemetry

/// The thread of the `SnapshotWorker`. It writes `.snap` files: the whole state as of one commit of the
/// database, most of it shared with the one before; one at a time, with the pauses of the `DiskPacer`.
struct SnapshotThread {
    private var worker: SnapshotWorker
    private let keyspace: Keyspace
    private let switchboard: Switchboard
    private let metrics: SnapshotMetrics
    private var outbox = Outbox()
    /// The time for which the thread has paused while writing the present file.
    private var rested = Duration.zero
    /// The time for which a compaction has waited for it.
    private var heldBack = Duration.zero

    /// The steps by which the priority of the thread is lower than that of the others.
    private static let niceness: Int32 = 5
    private static let inspectionInterval = Duration.seconds(5)
    /// After a file, a compaction gets as much time as it has waited, and at most this. Otherwise snapshots
    /// that follow each other at once would hold its records nearly all the time.
    private static let compactionTurnMax = Duration.seconds(1)

    init(_ worker: SnapshotWorker, keyspace: Keyspace, switchboard: Switchboard, metrics: SnapshotMetrics) {
        self.worker = worker
        self.keyspace = keyspace
        self.switchboard = switchboard
        self.metrics = metrics
    }

    /// Runs until `stop` arrives, and then abandons an unfinished snapshot.
    mutating func run(in directory: DirectoryWatch) {
        Thread.standBack(by: Self.niceness)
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
        SharedPacer.system.withTime { $0.snapshots.begin(at: $1) }
        defer {
            SharedPacer.system.withTime { $0.snapshots.end(at: $1) }
            if !worker.isAwaited { rest(min(heldBack, Self.compactionTurnMax)) }
        }
        do {
            let began = MonotonicTime.now()
            var cost = SnapshotCost()
            guard let summary = try writeFile(&cost) else { return }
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
    private mutating func writeFile(_ cost: inout SnapshotCost) throws -> SnapshotSummary? {
        (rested, heldBack) = (.zero, .zero)
        var work = PacedWork(.snapshot)
        var stepBegan = MonotonicTime.now()
        let image = try DatabaseImage(of: keyspace.environment)
        let (directory, base) = (worker.directory, worker.base)
        let writer = try SnapshotWriter.dump(image, into: directory, base: base, cost: &cost) { size in
            SharedPacer.system.with { $0.snapshots.read(size) }
            let urgency = keyspace.urgencyOfHolds
            rest(work.pause(worker.isAwaited ? .awaited : urgency))
            let now = MonotonicTime.now()
            if urgency != .routine { heldBack += now - stepBegan }
            stepBegan = now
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

extension Keyspace {
    /// The urgency of work that holds records of the database (`HeldRecords`).
    var urgencyOfHolds: DiskPacer.Urgency {
        guard environment.holds.isWaitedFor else { return .routine }
        return isCompactionPressing ? .awaited : .pressing
    }
}
