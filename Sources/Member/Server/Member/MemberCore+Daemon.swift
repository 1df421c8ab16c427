import MemberCore
import Net
import Pacing
import Services

/// The clock with which the daemon drives the workers.
extension Instant {
    static func now() -> Instant { Instant(nanoseconds: MonotonicTime.now().nanoseconds) }

    var monotonic: MonotonicTime { MonotonicTime(nanoseconds: nanoseconds) }
}

extension Pacer {
    /// A pacer with the monotonic clock, and the limits for this process.
    static func forDaemon() -> Pacer {
        Pacer(PacingLimits(processors: Processors.count)) {
            .nanoseconds(MonotonicTime.now().nanoseconds)
        }
    }
}

extension MemberStatus {
    /// The status as the services know it.
    var engineStatus: EngineStatus {
        let now = standing
        return EngineStatus(
            leader: now.leader, term: now.term, committed: now.committed, applied: appliedIndex,
            leaderSince: now.leaderSince?.monotonic, hasOfferedLeadership: now.hasOfferedLeadership,
            durable: durableIndex, unavailability: now.health.unavailability,
            expectedWait: now.health.expectedWait, hungLoop: now.health.hungLoop)
    }
}
