/// A member that has lost part of its log gets it back from a leader, and breaks no promise meanwhile.
///
/// It never campaigns. With `Amnesia.entries` it votes as if it still had its log, until it has one that is
/// as up to date. With `Amnesia.everything` it does not vote, and counts neither for a commit nor for a read.
/// It asks all other voters for their terms, and is whole when it has applied an entry of a later term.
///
/// Only messages that etcd has are used, so the others need not know of any of this.
///
/// Source: docs/protocol/raft.md says why it is safe. Alagappan et al., "Protocol-Aware Recovery for
/// Consensus-Based Storage" (FAST 2018).
extension Node {
    /// Nil if this member has forgotten them.
    package var promises: Promises? {
        switch healing?.amnesia {
        case nil: Promises(term: term, vote: vote, last: log.lastID)
        case .entries(let last): Promises(term: term, vote: vote, last: max(last, log.lastID))
        case .everything: nil
        }
    }

    /// Whether a log that ends at `last` has every committed entry that this member may have acknowledged.
    func coversPromises(_ last: EntryID) -> Bool { promises.map { last >= $0.last } ?? false }

    var healingStage: HealingStage? {
        guard let healing else { return nil }
        if let voter = unheardVoters.first { return .answer(of: voter) }
        return leader == nil || term <= healing.formerTerm ? .leader : .entries
    }

    var otherVoters: [MemberID] {
        roster.configuration.members.filter { $0 != settings.id && roster.configuration.isVoter($0) }
    }

    var unheardVoters: [MemberID] {
        guard let healing, healing.amnesia == .everything else { return [] }
        return otherVoters.filter { !healing.witnesses.contains($0) }
    }

    mutating func tickHealing() {
        // A pre-vote of the first term changes nothing, and every member refuses it with its own term.
        for voter in unheardVoters {
            send(.preVote(last: .zero), to: voter, term: Term(1), revealing: .ballot)
        }
        if let leader, let healing, term <= healing.formerTerm { endTerm(of: leader, after: healing.ticks) }
        tickStalemate()
    }

    /// A leader never takes back what a member has acknowledged in its term, so a new term has to begin. A
    /// handover does that without a pause. Otherwise the leader steps down when it hears of the next term.
    ///
    /// Only etcd and earlier releases take the heir that is named here. Others choose (`Remarks.healer`).
    private mutating func endTerm(of leader: MemberID, after ticks: UInt64) {
        healing?.ticks += 1
        let heirs = (otherVoters + (healing?.remains.voters ?? [])).filter { $0 != leader }
        guard let heir = heirs.first(where: { !unheardVoters.contains($0) }) ?? heirs.first,
            ticks <= settings.electionTicks
        else { return becomeFollower(term: Term(term.rawValue + 1), leader: nil) }
        // The first tick is left to the answers, which would name the new term if they came after it.
        if ticks == 1 { send(.transferLeadership(to: heir), to: leader, term: Term(0), revealing: .ballot) }
    }

    /// Has to be called for every message before the term rules.
    mutating func noteAnswer(_ message: Message) {
        switch message.payload {
        case .preVoteResponse where healing?.amnesia == .everything:
            healing?.take(message.term, of: message.from)
        case .preVote(let last), .vote(let last, _): noteEnd(last, in: message)
        default: break
        }
    }

    /// Whether a message of the present leader is passed over, because that leader may take this member for
    /// having entries that it has lost.
    mutating func distrusts(_ message: Message) -> Bool {
        guard let amnesia = healing?.amnesia else { return false }
        healing?.noteLeader(of: term)
        if case .heartbeat(let commit, _) = message.payload, commit > log.last {
            // More is lost than was known, which is a `LogLoss`.
            if case .entries(let last) = amnesia, commit > last.index { return false }
            healing?.distrust(term)
        }
        return healing.map { term <= $0.formerTerm } ?? false
    }

    /// Limits an acknowledgement to what is committed already, so that it counts for nothing.
    ///
    /// 1. This member has voted for C in term 6, and forgotten it. A still leads term 5.
    /// 2. With this member's acknowledgement A commits an entry, which C, elected meanwhile, does not have.
    func withoutPromise(_ payload: Message.Payload) -> Message.Payload {
        guard healing?.amnesia == .everything, case .appendAccepted(let index) = payload else {
            return payload
        }
        return .appendAccepted(min(index, log.committed))
    }

    mutating func endHealingIfWhole() {
        guard let healing, applying.restore == nil else { return }
        switch healing.amnesia {
        case .entries(let last):
            guard let term = log.term(at: log.persisted), EntryID(term: term, index: log.persisted) >= last,
                healing.remains.isProven || term > healing.formerTerm
            else { return }
        case .everything:
            // The entry must be applied, so that the voters which were asked are the present ones.
            guard !otherVoters.isEmpty, unheardVoters.isEmpty, let term = log.term(at: log.applied),
                term > healing.formerTerm
            else { return }
        }
        self.healing = nil
    }
}
