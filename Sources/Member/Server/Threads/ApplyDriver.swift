import Backend
import Logging
import MVCC
import MemberCore
import Net
import Raft
import Store

/// Gives the `ApplyWorker` its mailbox and the time, delivers its outbox, and measures and logs its work.
struct ApplyDriver: ~Copyable {
    private(set) var worker: ApplyWorker
    private let switchboard: Switchboard
    private let status: MemberStatus
    private let fail: FailureEnd
    private var metrics: ApplyMetrics
    private let log: StateLog
    private let archive: ArchiveLink?
    private var outbox = Outbox()
    /// When the last entries were applied.
    private var lastApplied = MonotonicTime(nanoseconds: 0)
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var inputs: [ApplyInput] = []

    init(
        _ worker: consuming ApplyWorker, switchboard: Switchboard, status: MemberStatus, fail: FailureEnd,
        metrics: ApplyMetrics, log: StateLog, archive: ArchiveLink? = nil
    ) {
        self.worker = worker
        self.switchboard = switchboard
        self.status = status
        self.fail = fail
        self.metrics = metrics
        self.log = log
        self.archive = archive
    }

    /// Drains the mailbox, applies every input, then sends the answers.
    mutating func turn() {
        switchboard.apply.drain(into: &inputs)
        _ = takeInputs(answering: nil)
    }

    /// A turn for the entries that were left (`GuestTurns`). The message for the given event loop is
    /// returned, not sent.
    mutating func turnAsGuest(answering loop: Int?) -> AppliedBatch {
        switchboard.apply.drainLeft(into: &inputs)
        return takeInputs(answering: loop)
    }

    private mutating func takeInputs(answering loop: Int?) -> AppliedBatch {
        for input in inputs { take(input) }
        inputs.removeAll(keepingCapacity: true)
        defer { switchboard.deliver(&outbox) }
        if let loop { return worker.endTurn(applied: lastApplied, answering: loop, into: &outbox) }
        worker.endTurn(applied: lastApplied, into: &outbox)
        return AppliedBatch()
    }

    private mutating func take(_ input: ApplyInput) {
        if case .restore(let metadata) = input { announce(metadata) }
        worker.machine.isDatabaseCold = worker.machine.keyspace.environment.cache.isCold
        let began = MonotonicTime.now()
        do throws(MemberFailure) { try worker.take(input, at: began, into: &outbox) } catch { fail(error) }
        switchboard.deliver(&outbox)
        switch input {
        case .committed(let entries, _): report(entries, since: began)
        case .restore(let metadata): report(metadata, took: MonotonicTime.now() - began)
        case .readable, .stop: break
        }
    }

    private mutating func report(_ entries: [Entry], since began: MonotonicTime) {
        lastApplied = .now()
        archive?.applied(entries)
        let machine = worker.machine  // the metrics are changed meanwhile, and are a part of self as it is
        let nanoseconds = lastApplied.nanoseconds - began.nanoseconds
        metrics.applied(entries, nanoseconds: nanoseconds, worker.results.replies, &machine.counts)
        if !worker.results.events.isEmpty { for event in worker.results.events { log.report(event) } }
    }

    private func announce(_ metadata: SnapshotMetadata) {
        metrics.restores(true)
        log.logger.info(
            "applying snapshot",
            metadata: [
                "current-applied-index": .stringConvertible(status.appliedIndex.rawValue),
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "incoming-leader-snapshot-term": .stringConvertible(metadata.id.term.rawValue),
            ])
    }

    private func report(_ metadata: SnapshotMetadata, took time: Duration) {
        metrics.restores(false, after: time)
        archive?.restored(to: metadata.id.index)
        log.logger.info(
            "applied snapshot",
            metadata: [
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "took": .stringConvertible(time),
            ])
    }
}
