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
    /// Has to be called when something keeps this member from the work of a leader, and with nil when nothing
    /// does any more.
    ///
    /// Heartbeats need neither the disk nor the state machine. So the others would follow such a leader for
    /// ever, and no request would be answered. The leader therefore hands its leadership to the first voter
    /// that answers it, has all committed entries and is better off. If that voter does not take over within
    /// an election timeout, the leader steps down. It does not campaign while the impediment lasts.
    ///
    /// Votes and acknowledgements wait for the disk as always (`Outbox`).
    package mutating func impede(_ impediment: Impediment?, into effects: inout Effects) {
        self.impediment = impediment
        settle(into: &effects)
    }

    /// A member that is the only voter keeps the leadership and waits.
    var isKeptFromLeading: Bool { impediment != nil && !isSoleVoter }

    /// A follower has just answered.
    mutating func considerSuccessor(at place: Int) {
        guard impediment != nil, leading.transferee == nil, roster[place].match >= log.committed, othersDecide
        else { return }
        if roster[place].remarks.isBetterOff(than: remarks) { beginTransfer(to: roster[place].id) }
    }

    /// Steps down when the successor has not taken over in time and others can be elected. Returns whether it
    /// did.
    mutating func leaveToOthers() -> Bool {
        guard impediment != nil, leading.transferee != nil else { return false }
        becomeFollower(term: term, leader: nil)
        return true
    }

    /// True if the members that have answered lately are a quorum; this member counts only if its disk works.
    /// Without a quorum no new leader could be elected, and reads, which need no disk, would stop as well.
    private var othersDecide: Bool {
        let own = settings.id
        let votes = impediment != .disk
        return roster.tally { $0.id == own ? votes : $0.isRecentlyActive } == .won
    }
}
