/// A leader waits for a snapshot that is on its way only while that makes progress. The receiver judges the
/// progress (`Remarks.snapshotIdleTicks`), because a sender sees only the buffer of its socket.
extension Node {
    /// The election timeouts for which the transfer of an earlier leader may stand still.
    private static let inheritedIdleTimeouts: UInt64 = 2
    /// The same for a leader's own transfer. The next one would take the same link, so the time doubles with
    /// each that was in vain, and a transfer that is only slow comes to its end.
    private static let ownIdleTimeouts: UInt64 = 10

    /// Whether the member is getting a snapshot from an earlier term that is worth the wait.
    func awaitsIncomingSnapshot(at place: Int) -> Bool {
        let member = roster[place]
        guard let index = member.remarks.incomingSnapshot, canContinue(after: index) else { return false }
        if member.ownSnapshotTicks != nil { return true }
        let isMoving = member.remarks.snapshotIdleTicks < Self.inheritedIdleTimeouts * settings.electionTicks
        return isMoving && !isNeededForQuorum(member.id)
    }

    mutating func tickSnapshotWaits() {
        leading.uncommittedTicks = log.committed < log.last ? leading.uncommittedTicks + 1 : 0
        for place in roster.progress.indices {
            if hasOwnSnapshotStalled(roster[place]) { endOwnSnapshot(at: place, hasArrived: false) }
            if isNeededForQuorum(roster[place].id) {
                roster[place].limitSnapshotPause(to: settings.electionTicks)
            }
        }
    }

    mutating func endOwnSnapshot(at place: Int, hasArrived: Bool) {
        roster[place].ownSnapshotTicks = nil
        if roster[place].isInstallingSnapshot { roster[place].endSnapshot(hasArrived: hasArrived) }
    }

    /// While nothing is committed, no client is served, and a second snapshot is the smaller cost. The
    /// earlier leader may have lost its leadership because its link only trickles.
    private func isNeededForQuorum(_ member: MemberID) -> Bool {
        leading.uncommittedTicks >= settings.electionTicks && roster.configuration.isVoter(member)
    }

    private func hasOwnSnapshotStalled(_ member: Progress) -> Bool {
        guard let age = member.ownSnapshotTicks else { return false }
        let timeouts = Self.ownIdleTimeouts << min(max(member.snapshotsInVain - 1, 0), 8)
        // Until this transfer begins, the receiver speaks of the one before.
        return min(age, member.remarks.snapshotIdleTicks) >= timeouts * settings.electionTicks
    }
}
