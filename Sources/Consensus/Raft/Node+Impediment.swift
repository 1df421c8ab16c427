/// Why a member cannot do a leader's work at present.
package enum Impediment: Hashable, Sendable, CaseIterable {
    /// A write of its log does not return. Its vote does not count either before it is on the disk.
    case disk
    /// Committed entries are not applied.
    case apply
    /// The search for expired leases does not run.
    case expiry
}

extension Node {
    /// The election timeouts after which an impeded leader without a successor leaves it to an election.
    private static let impededTimeoutsMax: UInt64 = 3

    /// Has to be called when something keeps this member from the work of a leader, and with nil when nothing
    /// does any more.
    ///
    /// Heartbeats need neither the disk nor the state machine. So the others would follow such a leader for
    /// ever, and no request would be answered. The leader therefore hands its leadership to a voter that is
    /// better off (`Succession`). If that voter does not take over within an election timeout, the leader
    /// steps down. It does not campaign while the impediment lasts.
    ///
    /// Votes and acknowledgements wait for the disk as always (`Outbox`).
    package mutating func impede(_ impediment: Impediment?, into effects: inout Effects) {
        self.impediment = impediment
        settle(into: &effects)
    }

    /// A member that is the only voter keeps the leadership and waits.
    var isKeptFromLeading: Bool { impediment != nil && !isSoleVoter }

    /// Steps down when the successor has not taken over in time and others can be elected. Returns whether it
    /// did.
    mutating func leaveToOthers() -> Bool {
        guard impediment != nil, leading.transferee != nil || blocksElectableVoter else { return false }
        becomeFollower(term: term, leader: nil)
        return true
    }

    /// A voter that reaches fewer than the leader is no successor. But if the stall lasts, a part of the
    /// cluster that serves is better than none.
    private var blocksElectableVoter: Bool {
        guard leading.search.impededTicks >= Self.impededTimeoutsMax * settings.electionTicks, othersDecide
        else { return false }
        var least = remarks
        // A leader whose disk hangs is reached, but cannot vote.
        least.reach = UInt64(roster.configuration.voters.count / 2 + (impediment == .disk ? 2 : 1))
        return Succession(leader: least, candidates: candidates).successor(for: .stall) != nil
    }

    /// True if the members that have answered lately are a quorum; this member counts only if its disk works.
    /// Without a quorum no new leader could be elected, and reads, which need no disk, would stop as well.
    var othersDecide: Bool {
        let own = settings.id
        let votes = impediment != .disk
        return roster.tally { $0.id == own ? votes : $0.isRecentlyActive } == .won
    }
}
