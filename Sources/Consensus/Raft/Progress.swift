/// What a member knows of another: its answers in elections, and, on a leader, how far its log has come.
///
///           append acknowledged, or received
///     probe ─────────────────────────────► replicate
///      ▲  ▲                                  │    │
///      │  └──── rejected, unreachable ───────┘    │ next entry forgotten
///      │                                          ▼
///      └── reported, or acknowledged ────────── snapshot ◄── probe, likewise
///
/// Invariant: `match < next`. A probing follower gets one append at a time, a replicating one a window of
/// them, one that installs a snapshot none (Raft thesis §10.2.1).
///
/// A snapshot is the whole database. When the member does not get further by one (because it is refused or
/// lost, or the disk there is full), the leader waits before the next one, each time twice as long.
struct Progress {
    enum State: Equatable {
        case probe
        case replicate
        /// A snapshot at this index is on its way.
        case snapshot(LogIndex)
    }

    let id: MemberID
    private(set) var state = State.probe
    /// The last entry known to be durable on the member.
    private(set) var match = LogIndex(0)
    /// The last entry that the member has said to have in memory. A crash may take it back.
    private var received = LogIndex(0)
    /// The next entry to send.
    private(set) var next: LogIndex
    /// The commit index the member was told last.
    private(set) var toldCommit = LogIndex(0)
    /// The `Remarks.durable` that it was told last.
    var toldDurable = LogIndex(0)
    /// True when the member is probed and has not answered the last append.
    private(set) var isAwaitingAnswer = false
    /// True when a probe with entries was sent since the last tick.
    private var isProbeFresh = false
    private(set) var inflights: Inflights
    /// The number of snapshots begun since the member last acknowledged something new.
    private(set) var snapshotsInVain = 0
    /// The number of ticks before the next snapshot may begin.
    private(set) var snapshotPause: UInt64 = 0
    /// The number of ticks since a place in the window became free.
    private(set) var stalledTicks: UInt64 = 0
    /// True while entries are read from the WAL for the member.
    var isAwaitingRead = false
    /// True when the member has answered since the leader last checked for a quorum.
    var isRecentlyActive = false
    /// The ticks since its last response. Nil before the first, and when a connection has broken since.
    var silentTicks: UInt64?
    /// The age of the snapshot that this node is sending to the member. A transfer outlasts its term.
    var ownSnapshotTicks: UInt64?
    /// Those of the member's last response.
    var remarks = Remarks()
    /// The newest read round that the member has confirmed.
    var confirmedRound: UInt64 = 0
    /// The answer of the member in the present election.
    var vote: Bool?
    /// What it has told with its vote.
    var memory: VoterMemory?

    init(id: MemberID, next: LogIndex, inflights: Inflights) {
        self.id = id
        self.next = next
        self.inflights = inflights
    }

    /// True when no append may be sent now.
    var isPaused: Bool {
        switch state {
        case .probe: isAwaitingAnswer
        case .replicate: inflights.isFull
        case .snapshot: true
        }
    }

    var isInstallingSnapshot: Bool {
        if case .snapshot = state { true } else { false }
    }

    /// The state at the beginning of a term, when `next` is a guess and nothing else is known.
    mutating func reset(next guess: LogIndex) {
        let transferTicks = ownSnapshotTicks
        self = Progress(
            id: id, next: guess,
            inflights: Inflights(countMax: inflights.countMax, bytesMax: inflights.bytesMax))
        ownSnapshotTicks = transferTicks
    }

    mutating func becomeProbe() {
        // The entries that a snapshot included need not be sent.
        if case .snapshot(let pending) = state {
            next = max(match + 1, pending + 1)
        } else {
            next = max(match, received) + 1
        }
        enter(.probe)
    }

    mutating func becomeReplicate() {
        enter(.replicate)
        next = match + 1
    }

    /// The entries up to `index` have arrived, and their acknowledgement waits for the member's disk.
    mutating func noteReceipt(of index: LogIndex) {
        received = index
        if state == .probe { becomeReplicate() }
        next = max(next, index + 1)
        inflights.join(through: index)
    }

    mutating func becomeSnapshot(_ index: LogIndex) {
        enter(.snapshot(index))
        next = index + 1
        snapshotsInVain += 1
        ownSnapshotTicks = 0
    }

    /// The transfer of the snapshot has ended. The member is probed from behind the snapshot, or, if the
    /// transfer failed, from where it was before.
    mutating func endSnapshot(hasArrived: Bool) {
        if hasArrived {
            becomeProbe()
        } else {
            enter(.probe)
            next = match + 1
        }
        remarks.incomingSnapshot = nil
        let doubled: UInt64 = 1 << min(snapshotsInVain, 32)
        snapshotPause = min(doubled / 2, Self.snapshotPauseMax)
        // The member installs the snapshot now, or has failed. Nothing is sent before its next answer.
        isAwaitingAnswer = true
    }

    /// The largest number of ticks between two snapshots by which the member gets no further: 25 s at 100 ms
    /// each.
    static let snapshotPauseMax: UInt64 = 256

    mutating func tick() {
        if snapshotPause > 0 { snapshotPause -= 1 }
        isProbeFresh = false
        stalledTicks += 1
        silentTicks? += 1
        ownSnapshotTicks? += 1
    }

    mutating func limitSnapshotPause(to ticks: UInt64) { snapshotPause = min(snapshotPause, ticks) }

    /// Has to be called when no message of the member came for a whole period. The pauses between snapshots
    /// begin anew when it comes back.
    mutating func fellSilent() {
        remarks = Remarks()
        snapshotsInVain = 0
        snapshotPause = 0
    }

    /// The member has responded to a heartbeat, so the probe may be lost. But each read round has a heartbeat
    /// too, and these overtake a large append. So the entries are sent again only after a tick.
    mutating func resume() { if !isProbeFresh { isAwaitingAnswer = false } }

    /// Notes an append of the entries up to `last`, nil when it carried none.
    mutating func sent(last: LogIndex?, bytes: Int, commit: LogIndex) {
        toldCommit = max(toldCommit, commit)
        switch state {
        case .probe:
            isAwaitingAnswer = true
            isProbeFresh = last != nil
        case .replicate:
            guard let last else { return }
            next = last + 1
            inflights.add(last: last, bytes: bytes)
        case .snapshot:
            fatalError(
                "Entries were sent to a member that installs a snapshot and cannot take them yet.")
        }
    }

    mutating func toldCommit(_ commit: LogIndex) { toldCommit = max(toldCommit, commit) }

    /// Takes an acknowledgement. Returns whether it acknowledges anything new.
    mutating func acknowledge(_ index: LogIndex) -> Bool {
        if index <= match { return false }
        match = index
        next = max(next, index + 1)
        isAwaitingAnswer = false
        snapshotsInVain = 0
        snapshotPause = 0
        return true
    }

    mutating func freeInflights(through index: LogIndex) {
        inflights.free(through: index)
        stalledTicks = 0
    }

    mutating func freeFirstInflight() {
        guard state == .replicate, inflights.isFull else { return }
        inflights.freeFirst()
        stalledTicks = 0
    }

    /// Takes the rejection of the append that followed `rejected`; false when it is an old one.
    ///
    /// `hint` is the last position at which the two logs may agree.
    mutating func reject(_ rejected: LogIndex, hint: LogIndex) -> Bool {
        received = min(received, hint)
        if state == .replicate {
            if rejected <= match { return false }
            next = match + 1
            return true
        }
        if next.rawValue != rejected.rawValue + 1 { return false }
        next = max(min(rejected, hint + 1), match + 1)
        // The member may not have received the commit index that it was sent last.
        toldCommit = min(toldCommit, match)
        // A member that has lost what it acknowledged rejects the same append again and again. So that one
        // is repeated only after a heartbeat.
        isAwaitingAnswer = rejected <= match
        return true
    }

    private mutating func enter(_ state: State) {
        self.state = state
        isAwaitingAnswer = false
        toldCommit = min(toldCommit, match)
        toldDurable = LogIndex(0)
        inflights.removeAll()
    }

    func checkInvariants() {
        invariant(
            match < next,
            "Member \(id.rawValue) has entries up to \(match.rawValue), but is to get those from "
                + "\(next.rawValue) on.")
    }
}
