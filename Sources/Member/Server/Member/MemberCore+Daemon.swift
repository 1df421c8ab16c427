import MemberCore
import Net
import Services

/// The clock with which the daemon drives the workers.
extension Instant {
    static func now() -> Instant { Instant(nanoseconds: MonotonicTime.now().nanoseconds) }

    var monotonic: MonotonicTime { MonotonicTime(nanoseconds: nanoseconds) }
}

extension MemberStatus {
    /// The status as the services know it.
    var engineStatus: EngineStatus {
        let now = standing
        return EngineStatus(
            leader: now.leader, term: now.term, committed: now.committed, applied: appliedIndex,
            leaderSince: now.leaderSince?.monotonic, hasOfferedLeadership: now.hasOfferedLeadership)
    }
}
