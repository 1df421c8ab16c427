import EtcdAPI
import Logging
import Net
import Raft
import RunningMember
import Services
import Store
import Telemetry

/// Adds what the state machine has counted in plain memory to the metrics, once for each batch.
struct ApplyMetrics {
    /// An ordinary entry is applied within this time.
    private static let ordinaryNanoseconds: Int64 = 20_000
    /// A batch that takes this much longer than its entries would ordinarily is charged to a client.
    private static let chargedNanosecondsMin: Int64 = 1_000_000

    private let metrics: ServerMetrics
    private let shared: AppliedCounts
    private let warningDuration: Duration
    private let warningNanoseconds: Int64
    private let logger: Logger
    private let switchboard: Switchboard
    private var lines = LineBudget(lines: 10, per: .seconds(1))
    /// The histograms by the position of the request kind in `ApplyCounts.requests`. Each is looked up when
    /// the first request of its kind is applied.
    private var succeeded: [Histogram?]
    private var failed: [Histogram?]

    /// `warningDuration`: --warning-apply-duration.
    init(
        _ metrics: ServerMetrics, _ shared: AppliedCounts, warningDuration: Duration, logger: Logger,
        switchboard: Switchboard
    ) {
        self.switchboard = switchboard
        self.metrics = metrics
        self.shared = shared
        self.warningDuration = warningDuration
        warningNanoseconds = warningDuration.saturatedNanoseconds
        self.logger = logger
        let none = [Histogram?](repeating: nil, count: InternalRaftRequest.Kind.allCases.count)
        (succeeded, failed) = (none, none)
    }

    /// Has to be called after a batch was applied in `nanoseconds`. Every request counts with the mean time,
    /// because reading the clock for each would cost more than a Put. Empties `counts`.
    mutating func applied(
        _ entries: [Entry], nanoseconds: Int64, _ replies: [Reply], _ counts: inout ApplyCounts
    ) {
        let mean = Double(nanoseconds) * 1e-9 / Double(max(entries.count, 1))
        for place in counts.counted {
            let requests = counts.requests[place]
            if requests.succeeded > 0 {
                Self.histogram(&succeeded[place], metrics, requests.kind, "true")
                    .observe(mean, count: requests.succeeded)
            }
            if requests.failed > 0 {
                Self.histogram(&failed[place], metrics, requests.kind, "false")
                    .observe(mean, count: requests.failed)
            }
        }
        if counts.puts > 0 {
            metrics.keyspace.puts.add(counts.puts)
            metrics.keyspace.putBytes.add(counts.putBytes)
        }
        if counts.deletes > 0 { metrics.keyspace.deletes.add(counts.deletes) }
        if counts.ranges > 0 { shared.ranges.add(counts.ranges) }
        if counts.txns > 0 { shared.txns.add(counts.txns) }
        if counts.leasesRevoked > 0 { metrics.lease.revoked.add(counts.leasesRevoked) }
        for ttl in counts.grantedTTLs {
            metrics.lease.granted.add()
            metrics.lease.ttl.observe(Double(ttl))
        }
        let beyond = nanoseconds - Int64(entries.count) * Self.ordinaryNanoseconds
        if beyond > Self.chargedNanosecondsMin, !replies.isEmpty { charge(entries, beyond, replies) }
        if nanoseconds > warningNanoseconds { warn(entries, .nanoseconds(nanoseconds), replies) }
        counts.removeAll()
    }

    /// Has to be called when the installation of a received snapshot begins, and when it has ended after
    /// `time`.
    func restores(_ isUnderWay: Bool, after time: Duration? = nil) {
        metrics.snapshots.appliesInProgress.set(isUnderWay)
        if let time { metrics.snapshots.databaseSaveDuration.observe(time) }
    }

    /// This is static, because a method would copy `self` while one of its fields is being changed.
    private static func histogram(
        _ known: inout Histogram?, _ metrics: ServerMetrics, _ kind: InternalRaftRequest.Kind,
        _ success: String
    ) -> Histogram {
        if let known { return known }
        let name = "\(kind)"
        let made = metrics.proposals.applyDuration.with(
            "v3", name.prefix(1).uppercased() + name.dropFirst(), success)
        known = made
        return made
    }

    /// Charges the client of the request that has most likely taken the time, if it has asked this member.
    private func charge(_ entries: [Entry], _ nanoseconds: Int64, _ replies: [Reply]) {
        guard let id = RequestText.heaviest(of: entries)?.id, replies.contains(where: { $0.id == id })
        else { return }
        switchboard.tell(waiterOf: id, .spent(id, .nanoseconds(nanoseconds)))
    }

    /// Logs a slow batch. One slow request delays its whole batch, so the batch is measured; the line names
    /// the request that has most likely taken the time. If an event loop of this member waits for that
    /// request, it writes the line, because it knows the client.
    private mutating func warn(_ entries: [Entry], _ time: Duration, _ replies: [Reply]) {
        metrics.proposals.slowApplies.add()
        guard let untold = lines.take(at: MonotonicTime.now().nanoseconds) else { return }
        let request = RequestText.heaviest(of: entries)
        let reply = request.flatMap { request in replies.first { $0.id == request.id } }
        let fields: Logger.Metadata = [
            "took": .stringConvertible(time), "expected-duration": .stringConvertible(warningDuration),
            "prefix": "", "request": "\(request?.text ?? "")", "response": "\(reply?.outcome.logText ?? "")",
            "requests-in-batch": .stringConvertible(entries.count),
            "untold-batches": .stringConvertible(untold),
        ]
        if let id = reply?.id, RequestIDs.loop(of: id) < switchboard.loops.count {
            switchboard.tell(waiterOf: id, .appliedSlowly(id, fields))
        } else {
            logger.warning("apply request took too long", metadata: fields)
        }
    }
}

/// Counts of the apply thread for things that the event loops count as well. `MemberFeed` adds them up.
final class AppliedCounts: Sendable {
    let ranges = Counter()
    let txns = Counter()
}
