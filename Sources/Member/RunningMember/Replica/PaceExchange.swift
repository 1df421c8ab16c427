import Pacing
import Raft
import Replication

/// Carries the backlog of a member to its leader, and the `ClusterPace` back to its pacer. Both travel as
/// `Remarks`.
struct PaceExchange {
    private let pacer: Pacer
    private let settings: MemberSettings
    /// Nil unless this member leads.
    private var pace: ClusterPace?
    /// Nil unless the present leader has told it.
    private var majorityBacklog: Double?
    private var lastTick: (time: Duration, proposedBytes: Int)

    init(_ settings: MemberSettings, pacer: Pacer) {
        (self.pacer, self.settings, lastTick) = (pacer, settings, (pacer.now, 0))
    }

    /// For `Availability.Observation.backlogs`.
    var backlogs: (own: Double, majority: Double)? { majorityBacklog.map { (pacer.backlog, $0) } }

    /// Takes the remarks of a heartbeat.
    mutating func follow(_ leader: Remarks) {
        majorityBacklog = leader.backlogShare
        pacer.follow(
            rate: leader.backlog.map { _ in leader.writeRate > 0 ? Double(leader.writeRate) : .infinity })
    }

    /// Has to be called at each tick. `lag` is `Availability.lag`, which counts like a backlog.
    mutating func tick(_ replica: inout Replica, _ progress: [Node.MemberProgress], lag: Double) {
        let before = exchange(&lastTick, with: (pacer.now, pacer.proposedBytes))
        let seconds = max(lastTick.time - before.time, .milliseconds(1)) / .seconds(1)
        replica.remarks.tell(
            backlog: max(pacer.backlog, min(lag, 0.5)),
            rate: Double(lastTick.proposedBytes - before.proposedBytes) / seconds)
        if replica.status.role == .leader { return decide(&replica, progress) }
        pace = nil
        if replica.status.leader == nil { follow(Remarks()) }
    }

    private mutating func decide(_ replica: inout Replica, _ progress: [Node.MemberProgress]) {
        let (voters, own) = (replica.configuration.voters, replica.remarks)
        let reports = progress.filter {
            voters.contains($0.id) && ($0.isResponding || $0.id == settings.localID)
        }
        .map {
            let told = $0.id == settings.localID ? own : $0.remarks
            return ClusterPace.Report(
                id: $0.id.rawValue, backlog: told.backlogShare ?? 0, rate: Double(told.writeRate),
                isLeftBehind: told.isLeftBehind)
        }
        var pace =
            pace.take()
            ?? ClusterPace(pacer.limits, electionTicks: Int(settings.replica.node.electionTicks))
        pace.tick(reports, quorum: voters.count / 2 + 1, leader: settings.localID.rawValue)
        replica.remarks.tell(backlog: pace.majorityBacklog, rate: pace.memberRate)
        self.pace = pace
        follow(replica.remarks)
    }
}

extension Remarks {
    fileprivate var backlogShare: Double? { backlog.map { Double($0) / 1000 } }

    fileprivate mutating func tell(backlog: Double, rate: Double) {
        self.backlog = UInt32(min(backlog, 1) * 1000)
        writeRate = rate.isFinite ? UInt32(min(rate, Double(UInt32.max))) : 0
    }
}
