/// What a member adds to its heartbeats, and to its responses to a leader. Only `askerTerm`, `durable`
/// and `memory` are promises. etcd and releases before 1.3.0 make none, and ignore those of others.
package struct Remarks: Equatable, Sendable {
    /// From a leader: a member that gets a snapshot needs the entries behind this index. The followers keep
    /// them too, in case one of them leads next.
    package var claim: LogIndex?
    /// From a leader: the last entry that it has applied, by which a follower knows that it lags.
    package var applied: LogIndex?
    /// From a follower: it has the leader's entries up to this index, but not yet on its disk.
    package var received: LogIndex?
    /// Whether a disk of the member hangs, so that no quorum should count on it.
    package var isDiskStalled = false
    /// From a follower: it is getting the snapshot at this index, and needs no other.
    package var incomingSnapshot: LogIndex?
    /// The ticks of the longest stall that the member has or has had lately.
    package var stallTicks: UInt64
    /// The ticks for which `incomingSnapshot` has waited for its sender.
    package var snapshotIdleTicks: UInt64 = 0
    /// From a follower: a snapshot that it began to send as the leader is still on its way.
    package var isSendingSnapshot = false
    /// The member's --leader-priority.
    package var priority: UInt64 = 0
    /// The number of voters that the member is connected to, itself among them. Nil if it does not tell.
    package var reach: UInt64?
    /// Whether the member could not lead now, because it stalls, heals or has diverged.
    package var isUnfit = false
    /// On a request for a transfer: this member heals, and any successor would do.
    package var healer: MemberID?
    /// From a follower: its backlog, in thousandths of the bound. From a leader: that of the majority.
    package var backlog: UInt32?
    /// In bytes a second. From a follower: what its clients have written since its last tick. From a leader:
    /// what the clients of each member may write, or 0 for no limit.
    package var writeRate: UInt32 = 0
    /// From a follower: it sends its clients on, and nobody need wait for it.
    package var isLeftBehind = false
    /// On a ReadIndex: the term of the `Asker`.
    package var askerTerm: Term?
    /// From a leader, on a heartbeat that needs no response: it has the entries up to this index on its disk,
    /// and the receiver may commit those that it has too.
    package var durable: LogIndex?
    /// From a follower: it would.
    package var takesDurable = false
    /// On a vote.
    package var memory: VoterMemory?

    package init(claim: LogIndex? = nil, incomingSnapshot: LogIndex? = nil, stallTicks: UInt64 = 0) {
        (self.claim, self.incomingSnapshot, self.stallTicks) = (claim, incomingSnapshot, stallTicks)
    }

    /// Whether a leader with the remarks `other` gains anything if it hands over to this member. Two members
    /// that stall alike would pass the leadership back and forth.
    func isBetterOff(than other: Remarks) -> Bool { stallTicks == 0 || stallTicks < other.stallTicks / 2 }
}

extension Node {
    /// The remarks that a message of this kind carries.
    func remarks(on payload: Message.Payload) -> Remarks {
        switch payload {
        case .heartbeat:
            var told = Remarks(claim: remarks.claim)
            (told.applied, told.backlog, told.writeRate) = (log.applied, remarks.backlog, remarks.writeRate)
            return told
        case .heartbeatResponse, .appendAccepted, .appendRejected:
            var told = remarks
            (told.claim, told.incomingSnapshot) = (nil, remarks.incomingSnapshot ?? adoptedSnapshot)
            told.isSendingSnapshot = roster.progress.contains { $0.ownSnapshotTicks != nil }
            if healing != nil || applying.restore != nil { told.isUnfit = true }
            if case .heartbeatResponse = payload { told.received = toldReceipt }
            if impediment == .disk { told.isDiskStalled = true }
            told.takesDurable = takesDurable
            return told
        case .transferLeadership where healing != nil:
            var told = Remarks()
            told.healer = settings.id
            return told
        case .readIndex where healing == nil:
            var told = Remarks()
            told.askerTerm = term
            return told
        default: return Remarks()
        }
    }
}
