import Raft
import Store

/// Compares the members that another member lists with those of this one.
///
/// A member goes through its stages in one direction. So the lists differ if the other has it at a later
/// stage than this member has after a read round, or, having caught up, at an earlier stage than this one had
/// before.
struct MemberListComparison {
    enum Stage: Comparable { case unknown, learner, voter, removed }

    /// The members because of which the two count other quorums.
    private(set) var voters: [MemberID] = []
    /// The learners that only one of the two has.
    private(set) var learners: [MemberID] = []

    static func stages(_ members: [ClusterMember], removed: [MemberID] = []) -> [MemberID: Stage] {
        let present = members.map { ($0.id, $0.isLearner ? Stage.learner : .voter) }
        return Dictionary(present + removed.map { ($0, .removed) }, uniquingKeysWith: max)
    }

    /// `before` is empty if the other may lag. If it `mistakesLearners`, it may list a learner as a voter
    /// although its Raft does not count it.
    init(theirs: [MemberID: Stage], before: [MemberID: Stage], now: [MemberID: Stage], mistakesLearners: Bool)
    {
        for id in Set(theirs.keys).union(now.keys).sorted() {
            let own = now[id] ?? .unknown
            // A list does not name the removed members.
            let other = theirs[id] ?? (own == .removed ? .removed : .unknown)
            guard other > own || other < before[id] ?? .unknown else { continue }
            if mistakesLearners, own == .learner, other == .voter { continue }
            if own == .voter || other == .voter { voters.append(id) } else { learners.append(id) }
        }
    }
}
