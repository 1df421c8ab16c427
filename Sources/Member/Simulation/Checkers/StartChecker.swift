import Raft
import Replication
import Store

/// Checks a member that has just started for two mistakes that a client would notice only by rare luck.
enum StartChecker {
    /// What is wrong, or nil.
    static func verdict(on member: Member, _ running: Running) -> String? {
        if let index = member.interruptedSnapshot, !member.wasDamaged, running.machine.consistentIndex < index
        {
            return "member \(member.place) starts without the snapshot at \(index.rawValue) that it recorded"
        }
        guard running.replica.status.healing != nil, votesCarelessly(running.replica, as: member.id) else {
            return nil
        }
        return "member \(member.place) heals, and would vote for a log that lacks what it has acknowledged"
    }

    /// Asks a copy of the replica to vote for a log that is one entry shorter than the lost one. A member
    /// that does not know where that ended must refuse even the longest.
    private static func votesCarelessly(_ replica: Replica, as id: MemberID) -> Bool {
        var (copy, effects, candidate) = (replica, Replica.Effects(), MemberID(.max))
        let term = Term(replica.status.term.rawValue + 1)
        let lost = replica.promises?.last ?? EntryID(term: term, index: LogIndex(.max))
        guard lost.index > LogIndex(0) else { return false }
        let last = EntryID(term: lost.term, index: LogIndex(lost.index.rawValue - 1))
        let request = Message(
            from: candidate, to: id, term: term, payload: .vote(last: last, isTransfer: true))
        copy.handle(.message(request), into: &effects)
        return effects.node.write.hardState?.vote == candidate
    }
}
