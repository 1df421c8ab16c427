extension Node {
    /// Takes a message of another member. A message that no rule expects is ignored, because it is old or
    /// comes from no member.
    package mutating func step(_ message: Message, into effects: inout Effects) {
        if healing != nil, message.to == settings.id { noteAnswer(message) }
        if loss == nil, message.to == settings.id, message.from != settings.id { receive(message) }
        settle(into: &effects)
    }

    /// The term rules, then the handling by kind.
    mutating func receive(_ message: Message) {
        if case .snapshot = message.payload, log.emitted > log.persisted {
            // It would replace entries that are applied, and so keep them from ever reaching the WAL.
            applying.postponedSnapshot = message
        } else if message.term.rawValue == 0 {
            if message.payload.isHandedOn { receiveHandedOn(message) }
        } else if message.term > term {
            receiveLater(message)
        } else if message.term < term {
            answerEarlier(message)
        } else {
            receiveCurrent(message)
        }
    }

    private mutating func receiveLater(_ message: Message) {
        switch message.payload {
        case .vote(_, isTransfer: false), .preVote:
            // 1. B was cut off, or removed, and its election timeout passed.
            // 2. It comes back with a greater term while the others follow a living leader.
            // The others do not answer it, or there would be an election whenever a member comes back (thesis
            // §4.2.3).
            if isInLease { return }
        default:
            break
        }
        switch message.payload {
        case .preVote, .preVoteResponse(isGranted: true):
            // The term of a pre-vote may never begin, so this member does not enter it.
            break
        case .append, .heartbeat, .snapshot:
            becomeFollower(term: message.term, leader: message.from)
        default:
            becomeFollower(term: message.term, leader: nil)
        }
        receiveCurrent(message)
    }

    private mutating func answerEarlier(_ message: Message) {
        switch message.payload {
        case .append, .heartbeat:
            // 1. A was cut off, campaigned alone to a greater term and came back.
            // 2. It ignores the leader for its lower term, and the others ignore A's votes.
            // This answer has the greater term, so the leader steps down, and A follows the next one.
            send(.appendAccepted(LogIndex(0)), to: message.from, revealing: .ballot)
        case .snapshot(let metadata): adopt(metadata, sentIn: message.term, by: message.from)
        case .preVote:
            send(.preVoteResponse(isGranted: false), to: message.from, revealing: .ballot)
        case .vote:
            // 1. B misses changes of the configuration, and asks members for their votes that are gone.
            // 2. A needs B's vote. Without pre-votes both terms grow at the same pace, and B's is ahead.
            // Told of it, A asks again under a term that counts. (etcd's raft says nothing here.)
            send(.voteResponse(isGranted: false), to: message.from, revealing: .ballot)
        default:
            break
        }
    }

    private mutating func receiveCurrent(_ message: Message) {
        switch message.payload {
        case .vote(let last, let isTransfer):
            answerVote(message, last: last, isTransfer: isTransfer)
        case .preVote(let last):
            answerPreVote(message, last: last)
        case .voteResponse(let isGranted):
            if role == .candidate { count(vote: isGranted, of: message.from, with: message.remarks.memory) }
        case .preVoteResponse(let isGranted):
            if role == .preCandidate { count(vote: isGranted, of: message.from) }
        case .append, .heartbeat, .snapshot:
            receiveFromLeader(message)
        case .appendAccepted, .appendRejected, .heartbeatResponse:
            if role == .leader { receiveFromFollower(message) }
        case .timeoutNow:
            if role == .follower, canCampaign { campaign(.transfer) }
        case .readIndexResponse(let index, let context):
            if role == .follower { reads.receive(index, context: context) }
        case .transferLeadership, .proposal, .configurationProposal, .readIndex:
            receiveHandedOn(message)
        }
    }

    /// Handles what members forward to the leader: of any term, or of the present one if it names that.
    private mutating func receiveHandedOn(_ message: Message) {
        guard role == .leader else {
            // The message is not sent back to where it came from, or two members that take each other for the
            // leader would send it back and forth for ever.
            if message.term == Term(0), let leader, leader != message.from, leader != settings.id {
                let onward = Message(
                    from: message.from, to: leader, term: Term(0), payload: message.payload)
                outbox.stage(onward, revealing: .nothing)
            }
            return
        }
        switch message.payload {
        case .transferLeadership(let target):
            guard let healer = message.remarks.healer else { return beginTransfer(to: target) }
            seekSuccessor(for: .leaving, among: otherVoters.filter { $0 != healer })
        case .proposal(let data): _ = appendProposal(count: data.count) { data[$0] }
        case .configurationProposal(let proposal): _ = appendChange(proposal)
        case .readIndex(let context): takeRead(of: message, context: context)
        default:
            fatalError("A message that is not forwarded to the leader was handled as one that is.")
        }
    }

    mutating func send(
        _ payload: Message.Payload, to member: MemberID, term: Term? = nil,
        revealing revealed: Outbox.Revealed
    ) {
        let payload = healing == nil ? payload : withoutPromise(payload)
        var message = Message(from: settings.id, to: member, term: term ?? self.term, payload: payload)
        message.remarks = remarks(on: payload)
        outbox.stage(message, revealing: revealed)
    }
}

extension Message.Payload {
    /// True for messages that may have term 0, because they are for the leader of any term.
    var isHandedOn: Bool {
        switch self {
        case .transferLeadership, .proposal, .configurationProposal, .readIndex: true
        default: false
        }
    }
}
