/// What a member has lost of its log, and so of what it has promised the others (`Node+Healing`).
package enum Amnesia: Equatable, Sendable {
    /// Only entries are lost. Term and vote are known, and the log ended at this entry.
    case entries(through: EntryID)
    /// The member may have been in any term, voted in it, and acknowledged any entry.
    case everything
}

/// What is known of the log and the state that a member with `Amnesia` has kept.
package struct Remains: Equatable, Sendable {
    /// True if they are all that its disks can ever give: no entry lies behind a hole, or in a log that may
    /// only be out of reach.
    package var isExhaustive = false
    /// False if no log has vouched for the state, which may then be that of an earlier cluster with the same
    /// ids. The member does not lead before it has followed a leader of a later term.
    package var isProven = true
    /// Other voters, for a member whose log names none yet. One of them can take the leadership over.
    package var voters: [MemberID] = []

    package init() {}
}

/// All that a member can have promised the others, without the entries themselves.
package struct Promises: Equatable, Sendable {
    package var term: Term
    package var vote: MemberID?
    /// The end of its log.
    package var last: EntryID

    package init(term: Term, vote: MemberID?, last: EntryID) {
        self.term = term
        self.vote = vote
        self.last = last
    }
}

/// What a member with `Amnesia` waits for.
package enum HealingStage: Equatable, Sendable {
    /// This voter has not told its term yet.
    case answer(of: MemberID)
    /// A leader that does not rely on what this member has forgotten.
    case leader
    case entries
}

/// The state of a node while it heals.
struct Healing {
    var amnesia: Amnesia
    var remains: Remains
    /// The voters that have told their term since the start.
    private(set) var witnesses: [MemberID] = []
    /// A leader of this term or an earlier one may rely on what this member has forgotten.
    private(set) var formerTerm = Term(0)
    /// The ticks for which such a leader has been heard.
    var ticks: UInt64 = 0
    /// The ticks since any leader was heard, and what the other voters have told of their logs since.
    var leaderlessTicks: UInt64 = 0
    var ends: [LogEnd] = []
    private var hasHeardLeader = false

    init(_ amnesia: Amnesia, _ remains: Remains, term: Term) {
        self.amnesia = amnesia
        self.remains = remains
        if !remains.isProven { formerTerm = term }
    }

    /// Only the first answer counts, because a later one may have the term that this member has asked for.
    mutating func take(_ term: Term, of witness: MemberID) {
        guard !witnesses.contains(witness) else { return }
        witnesses.append(witness)
        distrust(term)
    }

    /// Only a new leader compares its log with this member's, which a state without proof needs.
    mutating func noteLeader(of term: Term) {
        if !remains.isProven, !hasHeardLeader { distrust(term) }
        (leaderlessTicks, ends, hasHeardLeader) = (0, [], true)
    }

    mutating func distrust(_ term: Term) {
        guard term > formerTerm else { return }
        formerTerm = term
        ticks = 0
    }
}
