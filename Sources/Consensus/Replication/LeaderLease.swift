import Raft

/// The time for which a leader may answer from its own state before it has to ask a quorum again (thesis
/// §6.4.1).
///
/// A member that answers a read round has received a message of the leader after the round was begun. For at
/// least one tick from then on it votes for no other member, not even when the leader's connection breaks
/// (`Node.advanceElection`) or after a restart (`Node.Settings.quietTicks`). The lease lasts half a tick; the
/// other half is for clocks that run at different speeds. The lease ends at once when the leader asks another
/// member to take over (`Node.Status.hasOfferedLeadership`).
///
/// Times are those of one monotonic clock, which goes on while the machine is suspended.
package struct LeaderLease: Sendable {
    private let length: Duration
    private var term = Term(0)
    private var end: Duration = .zero

    package init(tick: Duration) { length = tick / 2 }

    /// A quorum has answered the round for which this member asked at `asked`, as the leader of `term`.
    package mutating func confirm(_ term: Term, asked: Duration) {
        if term < self.term { return }
        end = term == self.term ? max(end, asked + length) : asked + length
        self.term = term
    }

    /// True if no member but the leader of `term` can lead at `now`.
    ///
    package func covers(_ term: Term, at now: Duration) -> Bool { term == self.term && now < end }
}
