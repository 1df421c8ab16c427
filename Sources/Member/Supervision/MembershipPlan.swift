import Raft
import Recovery
import Store

/// Chooses the leader's next change of the members: to replace one that has lost its volume, or to come
/// closer to --members-file.
///
/// No request starts a change. The leader follows only what it is told at the URL of a member, or at a URL
/// that its own configuration lists. It removes no member for a successor that it could not add.
struct MembershipPlan {
    enum Step: Equatable {
        case add(ClusterMember)
        case remove(MemberID)
        /// The member is removed, and the one that waits at its URL is added next.
        case vacate(ClusterMember)
        /// The leader is not listed, and leaves its removal to one that is.
        case handOver(among: [MemberID])
        case wait(String, Advice? = nil)
    }

    private let state: MemberState
    /// The members that this leader has removed for a successor which is not added yet.
    private let vacated: [ClusterMember]
    /// The lines of the list at whose URLs there is no member.
    let vacant: [NamedPeer]
    /// The lines of --members-file that have no member, and the members that have no line. A member counts as
    /// listed if its name or one of its URLs is, so that a change of either removes nobody.
    let missing: [NamedPeer]
    private let surplus: [ClusterMember]

    init(_ state: MemberState, vacated: [ClusterMember]) {
        func matches(_ line: NamedPeer, _ member: ClusterMember) -> Bool {
            line.name == member.name || line.isAt(member.peerURLs)
        }
        let (lines, members) = (state.list?.peers ?? [], state.members)
        let isFollowed = state.list?.checksum != nil
        (self.state, self.vacated) = (state, vacated)
        vacant = lines.filter { line in !members.contains { line.isAt($0.peerURLs) } }
        missing = isFollowed ? lines.filter { line in !members.contains { matches(line, $0) } } : []
        surplus = isFollowed ? members.filter { member in !lines.contains { matches($0, member) } } : []
    }

    var differsFromList: Bool { !missing.isEmpty || !surplus.isEmpty }

    /// Nil if there is nothing to do.
    func step(_ reports: PeerReports) -> Step? {
        let running = state.others.filter { reports[$0.peerURLs].running != nil }
        // Removals go first, because the quorum is easier to reach without a voter that is lost.
        if let lost = state.others.first(where: { reports[$0.peerURLs].succeeds($0) }) {
            let rest = state.members.count { !$0.isLearner && $0.id != lost.id }
            guard running.count(where: { !$0.isLearner }) + 1 > rest / 2 else { return majority(reports) }
            if surplus.contains(lost) { return .remove(lost.id) }
            guard newID(at: lost.peerURLs, reports) != nil else {
                return .wait(NamedPeer(lost).described("has to start without its copied file member/ticket"))
            }
            return obstacle ?? .vacate(lost)
        }
        for member in vacated {
            let staysLearner = member.isLearner && !member.becomesVoter
            if let step = addition(at: member.peerURLs, staysLearner, reports) { return step }
        }
        // The leader has changed between the removal and the addition.
        for line in vacant {
            guard let claim = reports[line.urls].waiting?.claim, state.removed.contains(claim.member),
                let step = addition(at: line.urls, claim.staysLearner, reports)
            else { continue }
            return step
        }
        return listStep(reports, running)
    }

    private func listStep(_ reports: PeerReports, _ running: [ClusterMember]) -> Step? {
        guard let checksum = state.list?.checksum else { return nil }
        let moved = state.others.first { member in
            vacant.contains { $0.name == member.name && reports[$0.urls].succeeds(member) }
        }
        guard differsFromList || moved != nil else { return nil }
        // The file reaches the members at different times, and the next leader must not undo a change.
        // A pod that is stopping gets no new file, and its member hands the leadership on.
        let staying = running.filter { reports[$0.peerURLs].running?.departure == .staying }
        if let other = staying.first(where: { reports[$0.peerURLs].running?.listChecksum != checksum }) {
            let urls = other.peerURLs.joined(separator: ",")
            return .wait(
                "member \(other.isStarted ? other.name : other.id.hex) to have the same list (\(urls))")
        }
        let voters = running.filter { !$0.isLearner }
        guard voters.count + 1 > state.voterCount / 2 else { return majority(reports) }
        if let moved { return obstacle ?? .remove(moved.id) }
        if let gone = surplus.first(where: { $0.id != state.localID && !running.contains($0) }) {
            return .remove(gone.id)
        }
        for line in missing where reports[line.urls].waiting?.name == line.name {
            guard let step = addition(at: line.urls, false, reports) else { continue }
            return obstacle ?? step
        }
        let awaited = missing.map { line in
            let present = reports[line.urls].running.map { line.described("is in \($0.clusterName)") }
            return "\(line.name) to start without data: \(present ?? reports.state(of: line))"
        }
        if !awaited.isEmpty { return .wait(awaited.joined(separator: "; ")) }
        let learners = state.members.filter { $0.becomesVoter && !surplus.contains($0) }
        if !learners.isEmpty {
            let names = learners.map { NamedPeer($0).described("is a learner") }
            return .wait("the new members to become voters: " + names.joined(separator: "; "))
        }
        guard surplus.contains(where: { $0.id == state.localID }) else { return .remove(surplus[0].id) }
        let heirs = voters.filter { !surplus.contains($0) }.map(\.id)
        return heirs.isEmpty ? .wait("a listed voter") : .handOver(among: heirs)
    }

    private var obstacle: Step? {
        state.obstacleToSuccessors.map { .wait($0, state.obstructingLearner.map { .promote($0.id) }) }
    }

    private func addition(at urls: [String], _ staysLearner: Bool, _ reports: PeerReports) -> Step? {
        guard let id = newID(at: urls, reports) else { return nil }
        return .add(ClusterMember(id: id, peerURLs: urls, isLearner: true, becomesVoter: !staysLearner))
    }

    /// Machines that were made from one image have the same ticket, so its id may be that of a member.
    private func newID(at urls: [String], _ reports: PeerReports) -> MemberID? {
        let taken = state.removed + state.members.map(\.id)
        return reports[urls].waiting?.ticket.flatMap { MemberID(ticket: $0, avoiding: taken) }
    }

    private func majority(_ reports: PeerReports) -> Step {
        let absent = state.others.filter { !$0.isLearner && reports[$0.peerURLs].running == nil }
        let names = absent.map { reports.state(of: NamedPeer($0)) }
        return .wait("a majority to answer: " + names.joined(separator: "; "))
    }
}

extension PeerReport {
    /// Whether the peer claims the place of this member, and is ready to be added.
    func succeeds(_ member: ClusterMember) -> Bool {
        waiting?.claim?.member == member.id && waiting?.ticket != nil
    }
}
