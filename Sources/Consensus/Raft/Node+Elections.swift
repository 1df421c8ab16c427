/// Why an election is held.
enum Campaign {
    /// A pre-vote: the members say whether they would vote, and no term changes (thesis §9.6).
    case preElection
    case election
    /// The leader has asked this member to take over, so the others vote for it although they still have a
    /// leader (thesis §3.10).
    case transfer
}

extension Node {
    var isSoleVoter: Bool { roster.configuration.isSoleVoter(settings.id) }

    /// True if a message of the leader came within the shortest election timeout (thesis §4.2.3), or may have
    /// come just before the restart of this member.
    var isInLease: Bool {
        clock.quietTicks > 0 || (leader != nil && clock.sinceContact < settings.electionTicks)
    }

    /// True for a voter that nothing keeps from the work of a leader, that has no snapshot to install, and
    /// that has applied every configuration change which it knows to be committed.
    ///
    /// 1. {A, B} is changed to {A, B, C} and on to {A, C}: committed, not applied by B.
    /// 2. B campaigns in the configuration it knows and wins with A's vote, while A and C elect A.
    var canCampaign: Bool {
        roster.configuration.isVoter(settings.id) && !isKeptFromLeading && loss == nil && healing == nil
            && applying.restore == nil && !log.hasChange(after: log.applied, through: log.committed)
    }

    mutating func becomeFollower(term: Term, leader: MemberID?) {
        reset(to: term)
        role = .follower
        self.leader = leader
    }

    mutating func campaign(_ kind: Campaign) {
        invariant(role != .leader, "A leader began an election, although it leads already.")
        switch kind {
        case .preElection:
            becomePreCandidate()
        case .election, .transfer:
            becomeCandidate()
        }
        if role == .preCandidate {
            // A pre-vote changes nothing that must be durable, so this member's own counts at once.
            count(vote: true, of: settings.id)
            if role != .preCandidate { return }
        } else {
            sendVote(isGranted: true, to: settings.id, endingAt: log.lastID)
        }
        for member in roster.progress where isRival(member.id) {
            switch kind {
            case .preElection:
                let next = Term(term.rawValue + 1)
                send(.preVote(last: log.lastID), to: member.id, term: next, revealing: .ballot)
            case .election, .transfer:
                // The request names the end of the log, which must not be longer than what survives a crash.
                let question = Message.Payload.vote(last: log.lastID, isTransfer: kind == .transfer)
                send(question, to: member.id, revealing: .log)
            }
        }
    }

    private func isRival(_ member: MemberID) -> Bool {
        member != settings.id && roster.configuration.isVoter(member)
    }

    private mutating func becomePreCandidate() {
        role = .preCandidate
        leader = nil
        for place in roster.progress.indices { roster[place].vote = nil }
    }

    private mutating func becomeCandidate() {
        reset(to: nextTerm)
        role = .candidate
        vote = settings.id
    }

    /// Takes an answer in the present election. Only the first answer of a member counts.
    mutating func count(vote isGranted: Bool, of member: MemberID, with memory: VoterMemory? = nil) {
        guard let place = roster.place(of: member) else { return }
        if roster[place].vote == nil { (roster[place].vote, roster[place].memory) = (isGranted, memory) }
        switch roster.tally(\.vote) {
        case .pending:
            break
        case .won:
            if role == .preCandidate { campaign(.election) } else { becomeLeader() }
        case .lost:
            // No answer had a greater term, or this member would be a follower already.
            becomeFollower(term: term, leader: nil)
        }
    }

    mutating func answerVote(_ message: Message, last: EntryID, isTransfer: Bool) {
        let isFree = vote == message.from || (vote == nil && leader == nil)
        let isGranted = isFree && coversPromises(last)
        if isGranted {
            vote = message.from
            clock.sinceContact = 0
        }
        sendVote(isGranted: isGranted, to: message.from, endingAt: last)
    }

    mutating func answerPreVote(_ message: Message, last: EntryID) {
        let isFree = message.term > term || vote == message.from || (vote == nil && leader == nil)
        let isGranted = isFree && coversPromises(last)
        // A refusal has the term of this member, so that a candidate of an earlier term learns of it.
        send(
            .preVoteResponse(isGranted: isGranted), to: message.from,
            term: isGranted ? message.term : term, revealing: .ballot)
    }

    /// Resets everything that belongs to a role: the progress of the others, and the vote if the term is new.
    mutating func reset(to term: Term) {
        invariant(
            term >= self.term,
            "The term would go back from \(self.term.rawValue) to \(term.rawValue), so this member could "
                + "vote twice.")
        if term != self.term {
            self.term = term
            vote = nil
        }
        leader = nil
        clock.sinceContact = 0
        clock.sinceHeartbeat = 0
        clock.redraw(electionTicks: settings.electionTicks, isAlone: isSoleVoter)
        leading = LeaderState()
        receipt = Receipt()
        reads.abandon()
        let next = log.last + 1
        for place in roster.progress.indices { roster[place].reset(next: next) }
    }
}
