import Raft
import Replication

/// Checks that one snapshot is enough for a member that was away, however long that takes under load, and
/// that no segment is kept for a member that has caught up.
struct CatchUpChecker {
    /// The snapshots that were sent and have arrived in the calm.
    private var arrivals: [(receiver: BootID, term: Term)] = []

    var arrivalCount: Int { arrivals.count }

    /// What is wrong with the arrival of this snapshot, or nil. Another leader may lack the entries behind a
    /// snapshot, and so may one whose files were touched.
    mutating func verdict(
        on stream: SnapshotStream, at receiver: BootID, _ scenario: Scenario, _ phase: Phase
    ) -> String? {
        guard stream.isOfCalm, phase == .calm, scenario.damageInterval == 0, scenario.incidents.isEmpty else {
            return nil
        }
        let term = stream.message.term
        defer { arrivals.append((receiver, term)) }
        // The transport ends a transfer when the next begins, so two that overlap count as one.
        let earlier = arrivals.prefix(stream.earlierArrivalCount)
        guard earlier.contains(where: { $0 == (receiver, term) }) else { return nil }
        return "member \(receiver.member) gets a second snapshot from the leader of term \(term.rawValue)"
    }

    /// What is wrong when all members have applied every entry, or nil.
    func verdictAtRest(of members: [Member]) -> String? {
        members.first { $0.running?.claims.indexes.isEmpty == false }
            .map { "member \($0.place) keeps segments that no member needs" }
    }
}
