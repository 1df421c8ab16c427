import Raft
import Replication

/// Checks that --leader-priority does not make the leadership flap. A run is shorter than the time for which
/// a transfer holds, so a process asks for the leadership once at most, and only of a lower priority.
///
/// It also judges the choice of a successor, at times when the members can know what it knows.
struct TransferChecker {
    /// Set while no link has changed lately.
    var checksReach = false
    /// The place of a leader that stops while all voters keep up.
    var stopping: Int?
    private var askers: [BootID] = []

    /// What is wrong with this message of a leader, or nil.
    func verdict(on message: Message, of leader: Member) -> String? {
        let (cluster, scenario) = (leader.cluster, leader.cluster.scenario)
        guard case .timeoutNow = message.payload, let heir = cluster.member(message.to),
            !cluster.members.contains(where: \.isHealing)
        else { return nil }
        let choice = "member \(leader.place) hands over to member \(heir.place)"
        if checksReach, heir.linkedPeers.count < leader.linkedPeers.count {
            return choice + ", which reaches fewer voters"
        }
        let highest = leader.linkedPeers.map { scenario.priority(of: $0.place) }.max()
        guard stopping == leader.place, scenario.priority(of: heir.place) != highest else { return nil }
        return choice + ", although another has a higher priority"
    }

    mutating func noteRequest(by member: Member, _ running: Running) {
        let (cluster, scenario) = (member.cluster, member.cluster.scenario)
        guard scenario.isCourteous, let leader = running.replica.status.leader else { return }
        cluster.note("member \(member.place) asks for the leadership")
        cluster.referee.expect(
            !askers.contains(running.boot), "member \(member.place) asks for the leadership again")
        cluster.referee.expect(
            scenario.priority(of: member.place) > scenario.priority(of: Member.place(of: leader)),
            "member \(member.place) asks for the leadership without a higher priority")
        askers.append(running.boot)
    }
}
