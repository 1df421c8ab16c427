/// A follower that asks on behalf of a client. When that client's call had begun, the follower was in this
/// term and had forgotten no vote. So its request proves what its response to a heartbeat would.
package struct Asker: Hashable, Sendable {
    package let member: MemberID
    package let term: Term

    package init(_ member: MemberID, in term: Term) { (self.member, self.term) = (member, term) }
}

extension Node {
    /// Asks for an index at which a read is linearizable. The answer comes as `readable` or `droppedReads`.
    /// There is none when the request was sent to a leader that was lost meanwhile: then the caller asks
    /// again with another token. It has to do so too when the leader changes before the index is committed,
    /// because the next leader's log may be shorter.
    ///
    /// A `token` must never be used twice, not even after a restart, because a late answer to the first
    /// request would be too old for the second.
    package mutating func readIndex(_ token: UInt64, into effects: inout Effects) {
        if role == .leader {
            beginRead(.local(token))
        } else if let leader {
            send(
                .readIndex(context: ReadRequests.context(of: token)), to: leader, term: Term(0),
                revealing: .nothing)
        } else {
            reads.drop(.local(token))
        }
        settle(into: &effects)
    }

    /// The read index for the one call that `asker` asks for, if this leader and that member are a quorum.
    /// Nil if the call needs a round. The request confirms no other read, because it may have been delayed.
    package func readIndex(confirmedBy asker: Asker) -> LogIndex? {
        guard role == .leader, asker.term == term, log.term(at: log.committed) == term,
            isQuorum(with: asker.member)
        else { return nil }
        return readPoint
    }

    mutating func takeRead(of message: Message, context: [UInt8]) {
        let origin = ReadRequests.Origin.remote(
            message.from, context: context, needsCommit: message.remarks.askerTerm == nil)
        let index = message.remarks.askerTerm.flatMap { readIndex(confirmedBy: Asker(message.from, in: $0)) }
        if let index { answerRead(origin, at: index) } else { beginRead(origin) }
    }

    mutating func beginRead(_ origin: ReadRequests.Origin) {
        invariant(role == .leader, "A read round was begun by a member that does not lead.")
        // 1. A leader is elected; the last one had committed and acknowledged a write.
        // 2. The new leader has the entry, but does not know yet that it is committed.
        // A read at its commit index would miss the write, so it waits for the first commit of the term
        // (thesis §6.4). That holds for a single voter too, whose commit index on disk may lag.
        if log.term(at: log.committed) != term {
            reads.waitForCommit(origin)
        } else if isSoleVoter {
            answerRead(origin, at: readPoint)
        } else {
            reads.wait(origin, index: readPoint)
        }
    }

    /// The commit index has risen, so reads that waited for it go on.
    mutating func releaseReads() {
        for read in reads.takeUncommitted(through: log.committed) { answerRead(read.origin, at: read.index) }
        for origin in reads.takeEarly() { beginRead(origin) }
    }

    /// Sends a round of heartbeats when reads wait for one.
    mutating func startReadRound() {
        if !reads.isRoundWanted { return }
        reads.startRound()
        broadcastHeartbeats()
        // This member may be the only voter, beside learners. It is the quorum then.
        confirmReads()
    }

    mutating func confirmRead(_ context: [UInt8], at place: Int) {
        guard let round = reads.round(in: context), round > roster[place].confirmedRound else { return }
        roster[place].confirmedRound = round
        confirmReads()
    }

    /// Answers the reads of every round that a quorum of the present configuration has confirmed.
    mutating func confirmReads() {
        if let place = roster.place(of: settings.id) { roster[place].confirmedRound = reads.current }
        guard let round = roster.quorumRound else { return }
        for read in reads.confirm(through: round) { answerRead(read.origin, at: read.index) }
    }

    private mutating func answerRead(_ origin: ReadRequests.Origin, at index: LogIndex) {
        switch origin {
        case .local(let token): reads.answer(token, at: index)
        case .remote(_, _, needsCommit: true) where index > log.committed:
            reads.waitForCommit(origin, of: index)
        case .remote(let member, let context, _):
            send(.readIndexResponse(index, context: context), to: member, revealing: .ballot)
        }
    }
}
