/// A leader waits for a snapshot that is on its way only while that makes progress. The receiver judges the
/// progress (`Remarks.snapshotIdleTicks`), because a sender sees only the buffer of its socket.
extension Node {
    /// The election timeouts for which the transfer of a suspect earlier leader may stand still.
    private static let inheritedIdleTimeouts: UInt64 = 2
    /// The same for a leader's own transfer. The next one would take the same link, so the time doubles with
    /// each that was in vain, and a transfer that is only slow comes to its end.
    private static let ownIdleTimeouts: UInt64 = 10

    /// Whether the member is getting a snapshot from an earlier term that is worth the wait.
    func awaitsIncomingSnapshot(at place: Int) -> Bool {
        let member = roster[place]
        guard let index = member.remarks.incomingSnapshot, canContinue(after: index) else { return false }
        if member.ownSnapshotTicks != nil { return true }
        let idleTimeouts = member.remarks.snapshotIdleTicks / settings.electionTicks
        switch earlierSender {
        case .sound: return idleTimeouts < Self.ownIdleTimeouts
        case .notHeardYet: return true
        case .suspect: return idleTimeouts < Self.inheritedIdleTimeouts && !isNeededForQuorum(member.id)
        }
    }

    /// What a leader knows of the earlier one whose snapshot is on its way.
    private enum EarlierSender {
        /// It follows this leader, so pauses are the receiver's, and a second snapshot would fare no better.
        /// If the quorum needs that receiver, each pause brings a new leader, who must not begin again.
        case sound
        /// The term has just begun, and the receiver may have responded first.
        case notHeardYet
        /// It is silent, lags, or does not tell that it sends.
        case suspect
    }

    private var earlierSender: EarlierSender {
        let isSound = roster.progress.contains { member in
            let responds = (member.silentTicks ?? .max) < settings.electionTicks
            return member.remarks.isSendingSnapshot && responds && log.term(at: member.match) == term
        }
        if isSound { return .sound }
        let hasCommitted = log.term(at: log.committed) == term
        return hasCommitted || leading.uncommittedTicks >= settings.electionTicks / 2
            ? .suspect : .notHeardYet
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
