/// What a leader keeps for the choice of its successor.
struct SuccessorSearch {
    struct Request {
        let motive: Succession.Motive
        let heirs: [MemberID]?
        var ticksLeft: UInt64
    }

    var request: Request?
    /// The commit index at each tick of the last half election timeout. Under load even a sound follower
    /// seldom has the newest one.
    var recentCommits: [LogIndex] = []
    /// The ticks in a row at which a follower has reached more voters than the leader.
    var outreachedTicks: UInt64 = 0
    /// The ticks in a row at which the leader has had an impediment.
    var impededTicks: UInt64 = 0
}

/// A leader hands over to the voter that `Succession` names, at the next response of that voter. A transfer
/// holds proposals back, so none begins for a voter that has just died.
extension Node {
    /// The election timeouts for which a leader looks for a successor when it is asked to.
    package static let searchTimeouts: UInt64 = 2
    /// The election timeouts after which it gives way to a voter that reaches more. Members notice at
    /// different times that one of them has come or gone.
    private static let outreachedTimeouts: UInt64 = 5

    /// Makes a leader look for a successor among `heirs`, or among all voters. Others do nothing.
    package mutating func handOver(
        for motive: Succession.Motive, among heirs: [MemberID]?, into effects: inout Effects
    ) {
        if role == .leader { seekSuccessor(for: motive, among: heirs) }
        settle(into: &effects)
    }

    mutating func seekSuccessor(for motive: Succession.Motive, among heirs: [MemberID]?) {
        leading.search.request = SuccessorSearch.Request(
            motive: motive, heirs: heirs, ticksLeft: Self.searchTimeouts * settings.electionTicks)
        broadcastHeartbeats()
    }

    mutating func tickSearch() {
        guard roster.progress.count > 1 else { return }
        leading.search.request?.ticksLeft -= 1
        if leading.search.request?.ticksLeft == 0 { leading.search.request = nil }
        if leading.search.recentCommits.count >= recentTicks { leading.search.recentCommits.removeFirst() }
        leading.search.recentCommits.append(log.committed)
        leading.search.impededTicks = impediment == nil ? 0 : leading.search.impededTicks + 1
        let reach = ownReach.upperBound
        let isOutreached = roster.progress.contains { ($0.remarks.reach ?? 0) > reach }
        leading.search.outreachedTicks = isOutreached ? leading.search.outreachedTicks + 1 : 0
    }

    /// A follower has just answered.
    mutating func considerSuccessor(at place: Int) {
        guard leading.transferee == nil, let heir = wantedSuccessor, heir == roster[place].id else { return }
        (leading.search.request, leading.search.outreachedTicks) = (nil, 0)
        beginTransfer(to: heir)
    }

    var candidates: [Succession.Candidate] {
        let committed = leading.search.recentCommits.first ?? log.committed
        return roster.progress.filter { isRespondingVoter($0) && $0.match >= committed }
            .map { Succession.Candidate($0.id, $0.remarks, match: $0.match) }
    }

    private var wantedSuccessor: MemberID? {
        if let request = leading.search.request,
            let heir = successor(for: request.motive, among: request.heirs)
        {
            return heir
        }
        if impediment != nil { return othersDecide ? successor(for: .stall) : nil }
        let isOutreached = leading.search.outreachedTicks >= Self.outreachedTimeouts * settings.electionTicks
        return isOutreached ? successor(for: .reach) : nil
    }

    private func successor(for motive: Succession.Motive, among heirs: [MemberID]? = nil) -> MemberID? {
        var own = remarks
        own.reach = motive == .reach ? ownReach.upperBound : ownReach.lowerBound
        let allowed = candidates.filter { heirs?.contains($0.id) ?? true }
        return Succession(leader: own, candidates: allowed).successor(for: motive)
    }

    /// The voters that respond and those that are connected differ for a while: a member that has frozen
    /// stays connected, and one with a new address responds before it can be dialled.
    private var ownReach: ClosedRange<UInt64> {
        let responding = UInt64(1 + roster.progress.count(where: isRespondingVoter))
        let connected = remarks.reach ?? responding
        return min(responding, connected)...max(responding, connected)
    }

    private func isRespondingVoter(_ member: Progress) -> Bool {
        roster.configuration.isVoter(member.id) && (member.silentTicks ?? .max) <= recentTicks
    }

    private var recentTicks: UInt64 { max(settings.electionTicks / 2, 2 * settings.heartbeatTicks) }
}
