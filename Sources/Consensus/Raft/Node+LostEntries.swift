/// What a member says with its vote about the entries that it has acknowledged.
package enum VoterMemory: UInt64, Sendable {
    /// The candidate's log has all of them.
    case whole = 1
    /// Some may be missing there, and the member votes all the same.
    case lacking
}

/// How the log goes on after committed entries may have been lost. The driver makes it from its clock.
package struct AfterLoss: Sendable {
    /// It is above every term that the cluster can have had.
    var term = Term(0)
    /// The data of the entry with which the leader begins its term.
    var entry: [UInt8] = []

    init() {}

    package init(term: Term, entry: [UInt8]) { (self.term, self.entry) = (term, entry) }
}

/// Lets the first leader after a loss say so in the log, before it appends or answers anything else.
///
/// A restore, a forced start or a `Stalemate` makes a member vote for a log that may lack what it has
/// acknowledged. It says so with its vote. A committed entry was on a majority, so it is in the log of the
/// winner if at least half of all voters have elected that with a whole memory. Otherwise the winner's first
/// entry is `AfterLoss.entry`.
///
/// Every later leader has that entry or is elected in the same way. So a member that returns late knows from
/// the term of a candidate's last entry that the loss is dealt with.
extension Node {
    /// Has to be called when the member has applied an entry that it has proposed since its start.
    package mutating func settleLoss() { lossThrough = nil }

    func memory(for last: EntryID) -> VoterMemory {
        lossThrough.map { last.term <= $0 } == true ? .lacking : .whole
    }

    /// The term of the next election that this member begins.
    var nextTerm: Term {
        max(Term(term.rawValue + 1), memory(for: log.lastID) == .lacking ? afterLoss.term : Term(0))
    }

    /// Whether the election that was just won calls for `AfterLoss.entry`.
    ///
    /// etcd tells no memory, and cannot apply the entry. If its vote was needed, nobody could commit that.
    var isElectedAfterLoss: Bool {
        let memories = roster.progress.filter { $0.vote == true }.map(\.memory)
        guard !memories.contains(nil) else { return false }
        return 2 * memories.count { $0 == .whole } < roster.configuration.voters.count
    }

    mutating func sendVote(isGranted: Bool, to candidate: MemberID, endingAt last: EntryID) {
        var vote = Message(
            from: settings.id, to: candidate, term: term, payload: .voteResponse(isGranted: isGranted))
        vote.remarks.memory = memory(for: last)
        outbox.stage(vote, revealing: .ballot)
    }
}
