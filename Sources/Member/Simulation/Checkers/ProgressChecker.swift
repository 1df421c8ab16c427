import Raft
import Replication

/// Checks that a cluster without faults works, however near or far its members are, if its settings suit
/// the distance: every read and write finishes within the request timeout, and the leader stays.
///
/// It watches the second half of the calm in a tuned run.
struct ProgressChecker {
    private var term: Term?

    /// What is wrong with this answer to a call, or nil.
    mutating func verdict(on answer: Answer, begunAt began: Moment, in cluster: Cluster) -> String? {
        let scenario = cluster.scenario
        guard scenario.isTuned, began > cluster.calmBegins + scenario.calmTime / 2, cluster.phase == .calm
        else { return nil }
        let highest = cluster.members.compactMap { $0.running?.replica.status.term }.max()
        if let term, term != highest { return "finds that the sound leader of term \(term.rawValue) is gone" }
        term = highest
        return [.unknown, .dropped, .unsent].contains(answer) ? "does not finish, without any fault" : nil
    }
}
