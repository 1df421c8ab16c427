import HTTP
import Net
import Raft
import Store
import Testing

@testable import Services

/// --strict-reconfig-check: a change that could cost the cluster its quorum is refused.
@Suite struct MembershipGuardTests {
    private static let now = MonotonicTime(nanoseconds: 1_000_000_000_000)

    /// Voters 1... of which the first `started` have a name; those in `heard` are heard for that long.
    private func guardian(
        voters: Int, started: Int, heard: [UInt64: Duration] = [:], learners: [UInt64] = [],
        becomingVoters: [UInt64] = [], isStrict: Bool = true, learnersMax: Int = 1
    ) -> MembershipGuard {
        var members = (1...UInt64(voters)).map { id in
            ClusterMember(id: MemberID(id), peerURLs: ["http://m\(id):1"], name: id <= started ? "m" : "")
        }
        members += (learners + becomingVoters).map {
            ClusterMember(
                id: MemberID($0), peerURLs: ["http://m\($0):1"], isLearner: true,
                becomesVoter: becomingVoters.contains($0), name: "l")
        }
        let active = heard.map { (MemberID($0.key), Self.now + (.zero - $0.value)) }
        return MembershipGuard(
            members: members, local: MemberID(1),
            rules: MembershipRules(isStrict: isStrict, learnersMax: learnersMax),
            active: Dictionary(uniqueKeysWithValues: active), now: Self.now)
    }

    private static let newcomer = ClusterMember(id: MemberID(99), peerURLs: ["http://new:1"])
    private static var learner: ClusterMember {
        var member = newcomer
        member.isLearner = true
        return member
    }

    /// How the newcomer enters: nil when it is refused.
    private func entry(into guardian: MembershipGuard, as member: ClusterMember = newcomer) -> ClusterMember?
    {
        guard case .propose(.add(let member), _) = guardian.judge(.add(member)) else { return nil }
        return member
    }

    private func refusal(of change: MembershipChange, by guardian: MembershipGuard) -> GRPCStatus? {
        if case .refuse(let status) = guardian.judge(change) { status } else { nil }
    }

    @Test func `a voter is added as one beside a quorum that was heard for five seconds`() {
        let healthy = guardian(voters: 3, started: 3, heard: [2: .seconds(5), 3: .seconds(9)])
        #expect(healthy.judge(.add(Self.newcomer)) == .propose(.add(Self.newcomer)))
        // As right after the second member has joined: the third need not wait for its turn.
        let fresh = guardian(voters: 3, started: 3, heard: [2: .milliseconds(4999), 3: .seconds(9)])
        #expect(entry(into: fresh)?.becomesVoter == true)
        #expect(fresh.judge(.add(Self.learner)) == .propose(.add(Self.learner)))
        let lax = guardian(voters: 3, started: 3, isStrict: false)
        #expect(lax.judge(.add(Self.newcomer)) == .propose(.add(Self.newcomer)))
    }

    @Test(arguments: [
        // Voters, and how many of them are heard; whether one more enters as a voter at once.
        (1, 1, false), (2, 2, true), (3, 2, false), (3, 3, true), (4, 3, true), (5, 3, false), (5, 4, true),
    ])
    func `a voter that would cost the quorum until it is started enters as a learner that becomes a voter`(
        voters: Int, heard: Int, isVoter: Bool
    ) throws {
        let others = (1...UInt64(heard)).dropFirst().map { ($0, Duration.seconds(60)) }
        let guardian = guardian(
            voters: voters, started: voters, heard: Dictionary(uniqueKeysWithValues: others))
        let entered = try #require(entry(into: guardian))
        #expect(entered.isLearner == !isVoter && entered.becomesVoter == !isVoter)
        guard case .propose(_, let note) = guardian.judge(.add(Self.newcomer)) else { return }
        #expect((note == nil) == isVoter)
    }

    @Test func `learners on their way to be voters leave room for others`() {
        let full = guardian(voters: 1, started: 1, learners: [8])
        #expect(refusal(of: .add(Self.learner), by: full) == GRPCStatus(.tooManyLearners))
        #expect(entry(into: full)?.becomesVoter == true)
        let growing = guardian(voters: 1, started: 1, becomingVoters: [8])
        #expect(entry(into: growing, as: Self.learner)?.becomesVoter == false)
        #expect(entry(into: growing)?.becomesVoter == true)
        let roomy = guardian(voters: 1, started: 1, learners: [8], learnersMax: 2)
        #expect(entry(into: roomy, as: Self.learner) == Self.learner)
    }

    @Test func `a voter goes only if the rest still works`() {
        func refusal(_ id: UInt64, _ guardian: MembershipGuard) -> GRPCStatus? {
            self.refusal(of: .remove(MemberID(id)), by: guardian)
        }
        let three = guardian(voters: 3, started: 3, heard: [2: .seconds(60), 3: .seconds(60)])
        #expect(refusal(3, three) == nil)
        // The one that is down may go, one that is needed may not.
        let limping = guardian(voters: 3, started: 3, heard: [2: .seconds(60)])
        #expect(refusal(3, limping) == nil)
        #expect(refusal(2, limping) == .unhealthyCluster)
        let unstarted = guardian(voters: 3, started: 2, heard: [2: .seconds(60)])
        #expect(refusal(2, unstarted) == GRPCStatus(.notEnoughStartedMembers))
        #expect(refusal(3, unstarted) == nil)
        // Two of five are down, or were heard of a moment ago only: none of the others can be spared.
        let five = guardian(voters: 5, started: 5, heard: [2: .seconds(60), 3: .seconds(60)])
        #expect(refusal(2, five) == .unhealthyCluster)
        let young = guardian(voters: 5, started: 5, heard: [2: .seconds(1), 3: .seconds(1)])
        #expect(refusal(2, young) == .unhealthyCluster)
        #expect(refusal(4, young) == nil)
    }

    @Test func `a learner is promoted when it has nine tenths of the log and is there`() {
        let healthy = guardian(voters: 1, started: 1, heard: [9: .seconds(1)], learners: [9])
        func refusal(_ match: UInt64, by guardian: MembershipGuard) -> LeaderAnswer.Failure? {
            guardian.refusalOfPromoting(
                MemberID(9), progress: [MemberID(1): LogIndex(1000), MemberID(9): LogIndex(match)])
        }
        #expect(refusal(900, by: healthy) == nil)
        #expect(refusal(899, by: healthy) == .learnerNotReady)
        #expect(refusal(0, by: healthy) == .learnerNotReady)
        #expect(
            refusal(1000, by: guardian(voters: 1, started: 1, learners: [9])) == .refused(.unhealthyCluster))
        #expect(healthy.refusalOfPromoting(MemberID(1), progress: [:]) == .memberNotLearner)
        #expect(healthy.refusalOfPromoting(MemberID(5), progress: [:]) == .memberNotFound)
    }
}
