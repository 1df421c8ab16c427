import Logging
import Raft
import Replication

/// Tells the event loops and the operator what `Availability` decides.
struct AvailabilityWatch {
    private var availability: Availability
    private let status: MemberStatus
    private let logger: Logger
    private let electionTimeout: Duration
    /// A member that waits for its first leader has no clients yet.
    private var hasHadLeader = false

    init(_ settings: MemberSettings, status: MemberStatus, logger: Logger) {
        (availability, self.status, self.logger) = (Availability(settings.replica.node), status, logger)
        electionTimeout = settings.electionTimeout
    }

    var verdict: Unavailability? { availability.verdict }
    var lag: Double { availability.lag }

    /// Has to be called at each tick.
    mutating func look(at replica: borrowing Replica, backlogs: (own: Double, majority: Double)?) {
        hasHadLeader = hasHadLeader || replica.status.leader != nil
        guard hasHadLeader else { return }
        var member = replica.observation
        (member.applied, member.isDatabaseStalled) = (
            max(member.applied, status.appliedIndex), status.isDatabaseStalled
        )
        (member.backlogs, member.isWALStalled) = (backlogs, status.isDiskStalled)
        let before = availability.verdict
        availability.tick(member)
        status.publish(
            availability.verdict, expectedWait: availability.expectedWait * (electionTimeout / .seconds(1)))
        guard availability.verdict != before else { return }
        guard let reason = availability.verdict else { return logger.info("serving all clients again") }
        logger.warning("sending clients on to other members", metadata: ["reason": "\(reason.rawValue)"])
    }
}
