import Raft
import Replication

/// Checks that the others keep their leader when a member comes back after it was cut off (Raft thesis §9.6).
/// With pre-vote that member has not raised its term, and nobody votes for it while the leader is heard.
struct SteadinessChecker {
    private var leadership: (leader: MemberID, term: Term)?

    /// Cuts one follower off, if the others are a quorum.
    mutating func begin(_ cluster: Cluster) {
        guard cluster.scenario.isPreVoting, !cluster.scenario.isCourteous,
            !cluster.members.contains(where: { $0.running != nil && $0.isHealing }),
            let leader = cluster.members.first(where: { $0.running?.leads == true }),
            let status = leader.running?.replica.status,
            let configuration = leader.running?.replica.configuration, configuration.voters.count >= 3,
            let follower = configuration.voters.first(where: { $0 != leader.id }),
            let place = cluster.member(follower)?.place
        else { return }
        leadership = (leader.id, status.term)
        cluster.network.isolate(place)
        cluster.note("member \(place) is cut off")
    }

    /// What has changed, or nil.
    func verdict(_ cluster: Cluster) -> String? {
        guard let (id, term) = leadership, let running = cluster.member(id)?.running else { return nil }
        let status = running.replica.status
        if running.leads, status.term == term { return nil }
        return "member \(id.hex) led term \(term.rawValue), and a follower that came back ended that: now "
            + "term \(status.term.rawValue)"
    }
}
