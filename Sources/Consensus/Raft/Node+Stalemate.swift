/// Where the log of a voter ends, as a healing member without a leader has heard it.
package struct LogEnd: Equatable, Sendable {
    package var member: MemberID
    package var last: EntryID
    var isHealing: Bool
    /// The value of `Healing.leaderlessTicks` when it was heard.
    var tick: UInt64
}

/// What a healing member can tell the operator of a cluster without a leader.
package struct Stalemate: Sendable {
    /// Those that are known, its own among them. Empty while it hears a leader.
    package var ends: [LogEnd] = []
    /// Set when it has stopped waiting for entries behind this index, which no voter has any more.
    package var abandonedAfter: LogIndex?

    package init() {}
}

/// Ends the wait of a cluster in which so many voters heal that the others cannot elect a leader.
///
/// A whole voter names the end of its log whenever it campaigns. A healing one names it in a pre-vote of the
/// first term, if its `Remains` are exhaustive. Once all voters have done so, the furthest log has every
/// committed entry of which a voter has a copy, and waiting can bring back nothing more. A healing member
/// then votes as if its own log had been that one.
extension Node {
    /// A voter campaigns at least once in two election timeouts, and a message may be lost.
    private static let timeoutsRemembered: UInt64 = 5

    package var stalemate: Stalemate {
        var stalemate = Stalemate()
        (stalemate.ends, stalemate.abandonedAfter) = (logEnds, abandonedAfter)
        return stalemate
    }

    private var logEnds: [LogEnd] {
        guard let healing, healing.leaderlessTicks >= settings.electionTicks else { return [] }
        let (now, ageMax) = (healing.leaderlessTicks, Self.timeoutsRemembered * settings.electionTicks)
        return healing.ends.filter { now - $0.tick <= ageMax && roster.configuration.isVoter($0.member) }
            + [LogEnd(member: settings.id, last: log.lastID, isHealing: true, tick: now)]
    }

    mutating func noteEnd(_ last: EntryID, in message: Message) {
        guard let tick = healing?.leaderlessTicks, last != .zero else { return }
        healing?.ends.removeAll { $0.member == message.from }
        healing?.ends.append(
            LogEnd(member: message.from, last: last, isHealing: message.term == Term(1), tick: tick))
    }

    mutating func tickStalemate() {
        healing?.leaderlessTicks += 1
        guard let healing, healing.remains.isExhaustive, roster.configuration.isVoter(settings.id) else {
            return
        }
        if healing.leaderlessTicks.isMultiple(of: settings.electionTicks) {
            for voter in otherVoters {
                send(.preVote(last: log.lastID), to: voter, term: Term(1), revealing: .log)
            }
        }
        let ends = logEnds
        // A change that is not applied yet may have added voters which were not heard.
        guard ends.count == otherVoters.count + 1, ends.count(where: { !$0.isHealing }) <= ends.count / 2,
            unheardVoters.isEmpty, !log.hasChange(after: log.applied, through: log.last),
            let furthest = ends.map(\.last).max()
        else { return }
        self.healing?.remains.isProven = true
        if case .entries(let last) = healing.amnesia, last <= furthest { return }
        self.healing?.amnesia = .entries(through: furthest)
        abandonedAfter = furthest.index
        // It may have voted in any term that a voter has told.
        let former = max(term, healing.formerTerm, furthest.term)
        lossThrough = max(former, lossThrough ?? former)
        becomeFollower(term: max(Term(former.rawValue + 1), afterLoss.term), leader: nil)
    }
}
