import HTTP
import Net
import Raft
import Store

/// The flags of the member that a client asks for a change of the membership; they go to the leader with it.
package struct MembershipRules: Equatable, Sendable {
    /// --strict-reconfig-check.
    package var isStrict: Bool
    /// --max-learners.
    package var learnersMax: Int

    package init(isStrict: Bool, learnersMax: Int) {
        self.isStrict = isStrict
        self.learnersMax = learnersMax
    }
}

/// Judges a change of the membership by the cluster that it would leave behind, before it is proposed
/// (--strict-reconfig-check). The leader does: nobody hears of the others as soon as it.
///
/// A voter is never let in at the expense of the quorum, and never refused for its sake. While the voters
/// that can be relied on would be no quorum with one more that is not started yet, it enters as a learner
/// that becomes a voter by itself (`ClusterMember.becomesVoter`): so always where one member grows to two,
/// and else beside voters that are down or were started a moment ago.
package struct MembershipGuard {
    /// What becomes of a change.
    package enum Verdict: Equatable {
        /// To be proposed; `note`: why it is not quite what was asked for, for the log.
        case propose(MembershipChange, note: String? = nil)
        case refuse(GRPCStatus)
    }

    private let members: [ClusterMember]
    private let local: MemberID
    private let rules: MembershipRules
    private let active: [MemberID: MonotonicTime]
    private let now: MonotonicTime

    /// A link younger than this is not relied on.
    private static let settledAfter: Duration = .seconds(5)
    /// A learner is in sync when it has this share of what the leader has, in tenths.
    private static let readyTenths: UInt64 = 9

    /// `active`: since when each other member is heard; none that is known to be gone.
    package init(
        members: [ClusterMember], local: MemberID, rules: MembershipRules,
        active: [MemberID: MonotonicTime], now: MonotonicTime
    ) {
        self.members = members
        self.local = local
        self.rules = rules
        self.active = active
        self.now = now
    }

    private var voters: [ClusterMember] { members.filter { !$0.isLearner } }

    /// Whether so few voters are heard that there can be no leader to ask.
    var lacksQuorum: Bool { rules.isStrict && !isQuorum(voters.count { isHeard($0.id) }, of: voters.count) }

    /// `peers` says what members of etcd can apply; nil stands for a cluster without them.
    package func judge(_ change: MembershipChange, beside peers: Compatibility? = nil) -> Verdict {
        switch change {
        case .add(let member):
            let verdict = judgeAdding(member)
            guard let peers, case .propose(.add(let added), _) = verdict, added.isLearner else {
                return verdict
            }
            // etcd refuses a second learner when it applies the entry, and ends when that member starts.
            let isSecond = peers.hasEtcd && members.contains(where: \.isLearner)
            // A leader of etcd would never promote it. etcd itself refuses such a voter.
            if added.becomesVoter, isSecond || peers.mayMeetEtcd(among: active.keys) {
                return .refuse(.unhealthyCluster)
            }
            if let obstacle = peers.obstacle(to: .init(.learner)) { return .refuse(.besideEtcd(obstacle)) }
            return isSecond ? .refuse(GRPCStatus(.tooManyLearners)) : verdict
        case .remove(let id):
            if let refusal = refusalOfRemoving(id) { return .refuse(refusal) }
        case .update(let id, _):
            let isLearner = members.contains { $0.id == id && $0.isLearner }
            if isLearner, peers?.forgetsUpdatedLearners == true { return .refuse(.learnerNotUpdated) }
        // Promotions have a way of their own.
        case .promote: break
        }
        return .propose(change)
    }

    private func judgeAdding(_ member: ClusterMember) -> Verdict {
        // Those on their way to be voters are none of the learners an operator keeps.
        let learnerCount = members.count { $0.isLearner && !$0.becomesVoter }
        if member.isLearner, learnerCount >= rules.learnersMax {
            return .refuse(GRPCStatus(.tooManyLearners))
        }
        let (settledCount, count) = (voters.count { isSettled($0.id) }, voters.count + 1)
        if member.isLearner || !rules.isStrict || isQuorum(settledCount, of: count) {
            return .propose(.add(member))
        }
        var learner = member
        learner.isLearner = true
        learner.becomesVoter = true
        return .propose(
            .add(learner),
            note: "member \(member.id.hex) is added as a learner: of the \(count) voters there would be, "
                + "only \(settledCount) have been connected for 5 s, and writes need \(count / 2 + 1); it "
                + "becomes a voter by itself once it is started and keeps up")
    }

    private func refusalOfRemoving(_ id: MemberID) -> GRPCStatus? {
        guard rules.isStrict, voters.contains(where: { $0.id == id }) else { return nil }
        let rest = voters.filter { $0.id != id }
        if !isQuorum(rest.count(where: \.isStarted), of: rest.count) {
            return GRPCStatus(.notEnoughStartedMembers)
        }
        // Without a voter that is down the quorum is no harder to come by. One that works is missed: the
        // others must have been there for a while.
        let left = rest.count { isHeard(id) ? isSettled($0.id) : isHeard($0.id) }
        return isQuorum(left, of: rest.count) ? nil : .unhealthyCluster
    }

    /// `progress`: up to where each member's log equals the leader's.
    package func refusalOfPromoting(
        _ id: MemberID, progress: [MemberID: LogIndex]
    ) -> LeaderAnswer.Failure? {
        guard let member = members.first(where: { $0.id == id }) else { return .memberNotFound }
        guard member.isLearner else { return .memberNotLearner }
        let (own, other) = (progress[local]?.rawValue ?? 0, progress[id]?.rawValue ?? 0)
        if other == 0 || other * 10 < own * Self.readyTenths { return .learnerNotReady }
        guard rules.isStrict else { return nil }
        let after = voters + [member]
        if !isQuorum(after.count(where: \.isStarted), of: after.count) {
            return .refused(GRPCStatus(.notEnoughStartedMembers))
        }
        return isQuorum(after.count { isHeard($0.id) }, of: after.count) ? nil : .refused(.unhealthyCluster)
    }

    private func isHeard(_ id: MemberID) -> Bool { id == local || active[id] != nil }

    private func isSettled(_ id: MemberID) -> Bool {
        if id == local { return true }
        return active[id].map { now - $0 >= Self.settledAfter } ?? false
    }

    private func isQuorum(_ part: Int, of count: Int) -> Bool { part >= count / 2 + 1 }
}
