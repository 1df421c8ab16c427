import Raft
import Time

/// A member's role in the cluster, as its workers have last published it.
package struct EngineStatus: Equatable, Sendable {
    /// Nil while no leader is known.
    package var leader: MemberID?
    package var term: Term
    package var committed = LogIndex(0)
    package var applied = LogIndex(0)
    /// The last committed entry that this member's WAL has. `applied` may be ahead of it.
    package var durable = LogIndex(.max)
    /// When this member first heard of this leader; nil while it knows none.
    package var leaderSince: MonotonicTime?
    /// This member leads and has asked another one to lead instead (`Node.Status`).
    package var hasOfferedLeadership = false
    /// How often a leader has asked this member to take over.
    package var handoverCount = 0
    package var healing: HealingStage?
    package var health = Health()

    package init(leader: MemberID? = nil, term: Term = Term(0)) { (self.leader, self.term) = (leader, term) }
}
