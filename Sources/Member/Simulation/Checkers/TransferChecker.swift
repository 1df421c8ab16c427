import Raft
import Replication

/// Checks that --leader-priority does not make the leadership flap. A run is shorter than the time for which
/// a transfer holds, so a process asks for the leadership once at most, and only of a lower priority.
struct TransferChecker {
    private var askers: [BootID] = []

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
