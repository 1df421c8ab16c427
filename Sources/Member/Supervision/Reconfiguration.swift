import Invariants
import Raft
import Recovery
import Store
import Time

/// Makes the leader's changes of the members, one at a time: the steps of `MembershipPlan`, and promotions.
struct Reconfiguration {
    /// What keeps this leader from the next change.
    private(set) var awaited: String? { didSet { advice = nil } }
    private(set) var advice: Advice?

    private var promotion: Promotion
    /// The members whose removal this one has proposed for a successor that is not added yet.
    private var vacated: [ClusterMember] = []
    private var underWay: MembershipChange?
    /// When a member without data has last probed this one.
    private var lastAsked: MonotonicTime?

    /// Such a member probes several times a second, so after this time it has joined or ended.
    private static let askingTime = Duration.seconds(5)

    init(keepUpTime: Duration) { promotion = Promotion(keepUpTime: keepUpTime) }

    mutating func asked(at now: MonotonicTime) { lastAsked = now }

    func isAsked(at now: MonotonicTime) -> Bool { lastAsked.map { now - $0 < Self.askingTime } ?? false }

    func needsReports(_ state: MemberState, at now: MonotonicTime) -> Bool {
        state.leads && (isAsked(at: now) || plan(state).differsFromList)
    }

    /// The machines to probe that are no members. Those that the list names must hear of this cluster before
    /// they bootstrap another one.
    func machines(_ state: MemberState, at now: MonotonicTime) -> [NamedPeer] {
        state.leads && isAsked(at: now)
            ? plan(state).vacant + vacated.map(NamedPeer.init) : plan(state).missing
    }

    mutating func tick(_ state: MemberState, at now: MonotonicTime, into actions: inout [Supervisor.Action]) {
        forgetSucceeded(state)
        if !needsReports(state, at: now) { awaited = nil }
        if let learner = promotion.candidate(state, mayPromote: underWay == nil, at: now) {
            propose(.promote(learner), state, into: &actions)
        }
    }

    /// Judges a round that has included all members.
    mutating func endRound(
        _ reports: PeerReports, _ state: MemberState, into actions: inout [Supervisor.Action]
    ) {
        forgetSucceeded(state)
        guard state.leads, underWay == nil else { return }
        switch plan(state).step(reports) {
        case .add(let member): propose(.add(member), state, into: &actions)
        case .remove(let id): propose(.remove(id), state, into: &actions)
        case .vacate(let member):
            invariant(state.obstacleToSuccessors == nil, "A replacement would begin that cannot be ended.")
            vacated = vacated.filter { $0.id != member.id } + [member]
            propose(.remove(member.id), state, into: &actions)
        case .handOver(let heirs): actions.append(.handOver(among: heirs))
        case .wait(let text, let remedy):
            awaited = text
            advice = remedy
        case nil: awaited = nil
        }
    }

    mutating func changed(refusal: String?) {
        invariant(underWay != nil, "A change of the members has ended that was not proposed.")
        if case .promote = underWay.take() { return }
        awaited = refusal.map { "the change to be accepted (\($0))" }
    }

    private func plan(_ state: MemberState) -> MembershipPlan {
        MembershipPlan(state, vacated: vacated.filter { state.removed.contains($0.id) })
    }

    private mutating func forgetSucceeded(_ state: MemberState) {
        vacated.removeAll { old in
            state.members.contains { $0.id != old.id && NamedPeer(old).isAt($0.peerURLs) }
        }
    }

    private mutating func propose(
        _ change: MembershipChange, _ state: MemberState, into actions: inout [Supervisor.Action]
    ) {
        invariant(state.leads, "A member that does not lead would change the members.")
        invariant(underWay == nil, "Two changes of the members would be under way.")
        invariant(change != .remove(state.localID), "A leader would remove itself.")
        underWay = change
        actions.append(.change(change))
    }
}
