extension Node {
    /// The settings of a node, which never change. The defaults are etcd's.
    package struct Settings: Sendable {
        package var id: MemberID
        /// Ticks without a leader before an election; the timeout is drawn from one to two times this.
        package var electionTicks: UInt64
        package var heartbeatTicks: UInt64
        package var isPreVoting: Bool
        /// The number of ticks after a restart during which a member votes for no other member. It may have
        /// answered a leader just before, and the leader's lease relies on that. The first tick may come at
        /// once, so a whole tick takes two.
        package var quietTicks: UInt64
        /// Drawn from by election timeouts; must differ between members and between boots.
        package var seed: UInt64
        package var limits: Limits
        /// Whether an entry may be committed before the leader knows of it. That is wrong for any entry on
        /// which the leader acts without a read, such as the end of a lease.
        package var isCommittedByFollowers: @Sendable (Entry) -> Bool = { _ in false }

        package init(
            id: MemberID, electionTicks: UInt64 = 10, heartbeatTicks: UInt64 = 1, isPreVoting: Bool = true,
            quietTicks: UInt64 = 0, seed: UInt64, limits: Limits = Limits()
        ) {
            invariant(id.rawValue != 0, "The id of this member is 0, which means that there is no member.")
            invariant(heartbeatTicks > 0, "The heartbeat interval is 0 ticks, but must be at least one.")
            invariant(
                electionTicks > heartbeatTicks,
                "The election timeout is not longer than the heartbeat interval, so no leader would last.")
            self.id = id
            self.electionTicks = electionTicks
            self.heartbeatTicks = heartbeatTicks
            self.isPreVoting = isPreVoting
            self.quietTicks = quietTicks
            self.seed = seed
            self.limits = limits
        }
    }

    /// Bounds, and what happens at each.
    ///
    /// A follower's window holds at most `inflightMessagesMax * messageBytesMax` = 512 MiB by count, hence
    /// the bound by bytes. `applyingBytesMax` is at least one message, so that a follower keeps up.
    package struct Limits: Sendable {
        /// Entries per append; one entry is always sent, whatever its size.
        package var messageBytesMax = 1 << 20
        /// Unacknowledged appends per follower; then it is paused until it answers.
        package var inflightMessagesMax = 512
        package var inflightBytesMax = 64 << 20
        /// The size of committed entries that were given out and are not applied; more follow when they are.
        package var applyingBytesMax = 4 << 20
        /// The size of the entries that a leader has not applied or not synced; beyond it proposals wait. A
        /// follower takes one and a half times as much, so that it takes whatever the leader has under way.
        package var unappliedBytesMax = 64 << 20
        /// Reads waiting on a leader; further ones are dropped.
        package var waitingReadsMax = 16_384

        package init() {}
    }

    /// What a node begins with.
    package enum Start: Sendable {
        /// A new cluster: one configuration change entry per member, each member's data given
        /// (a raftpb.ConfChange), ascending by id. They get index 1... and term 1 and are committed.
        case bootstrap([BootstrapMember])
        /// A member that ran before.
        case restart(Restart)
        /// A member that was added to a running cluster. It has no log until the leader sends it one.
        case join
    }

    package struct BootstrapMember: Sendable {
        package var id: MemberID
        package var data: [UInt8]

        package init(id: MemberID, data: [UInt8]) {
            self.id = id
            self.data = data
        }
    }

    package struct Restart: Sendable {
        package var hardState: HardState
        /// The position before the first of `entries`.
        package var compacted: EntryID
        package var entries: [Entry]
        /// What the state machine holds, at or after `compacted`, and the configuration at that position.
        /// Committed entries after it are handed out again.
        package var applied: SnapshotMetadata
        /// Set if this is less than the member once had.
        package var amnesia: Amnesia?
        /// It counts only with `amnesia`.
        package var remains = Remains()
        /// Set if the member goes on although it may lack committed entries (`Node+LostEntries`). Only logs
        /// that end in a later term have accounted for that.
        package var lossThrough: Term?

        package init(
            hardState: HardState, compacted: EntryID, entries: [Entry], applied: SnapshotMetadata
        ) {
            self.hardState = hardState
            self.compacted = compacted
            self.entries = entries
            self.applied = applied
        }

        /// From the newest snapshot: everything after it is handed out again.
        package init(hardState: HardState, entries: [Entry], snapshot: SnapshotMetadata) {
            self.init(
                hardState: hardState, compacted: snapshot.id, entries: entries, applied: snapshot)
        }
    }

    /// What was read cannot be the log of a member, because something on the disk was lost or changed.
    package enum StartError: Error, Equatable {
        case noMembers
        case gap(after: LogIndex, found: LogIndex)
        case termFalls(at: LogIndex)
        case commitBeyondLog(commit: LogIndex, last: LogIndex)
        case appliedOutsideLog(LogIndex)
    }
}
