import Invariants
import Net
import Raft
import Replication
import Services
import Store

/// What arrives at the replica thread.
enum ReplicaInput: Sendable {
    /// The proposals of one pass of one event loop.
    case proposals([ProposedEntry])
    case event(Replica.Event)
    /// From other members, in the order of arrival.
    case messages([Message])
    /// The answer to `SnapshotInput.wantedForPeer`.
    case snapshotForPeer(PeerSnapshot)
    /// The snapshot file of this position is complete and has to be recorded in the log.
    case record(SnapshotMetadata)
    case stop
}

/// What arrives at the apply thread, in the order the replica decided it.
enum ApplyInput: Sendable {
    /// Entries that this member has learned at that time to be committed.
    case committed([Entry], at: MonotonicTime)
    /// The state has to be replaced by the snapshot file of this position, which the log has recorded.
    case restore(SnapshotMetadata)
    /// Readers that may go on when their index is applied.
    case readable([ReadState])
    case stop
}

/// What arrives at the journal thread.
enum JournalInput: Sendable {
    /// The journal thread owns the log from now on.
    case adopt(OwnershipTransfer<Journaler>)
    case write(Write)
    /// The snapshot file of this position is complete. It has to be recorded, and then older segments may be
    /// removed.
    case snapshot(SnapshotMetadata)
    case stop
}

/// What arrives at the flush thread besides the passing of time.
enum FlushInput: Sendable {
    /// The snapshot thread needs everything applied so far in the database. Answered by `flushed`.
    case forSnapshot
    /// The maintenance thread needs the same for a copy of the database. Answered by `flushed`.
    case forCopy(id: UInt64)
    /// The database file has to be rewritten without its free pages. Answered by `performed`.
    case defragment(id: UInt64)
    case stop
}

/// What arrives at the snapshot thread.
enum SnapshotInput: Sendable {
    /// A snapshot is due, of the state at this index or later.
    case wanted(LogIndex)
    /// Another member needs a snapshot, because the log no longer has the entries it lacks. Answered once, by
    /// a `PeerSnapshot`.
    case wantedForPeer(PeerSnapshots.Want)
    /// The file that was given for this member is no longer needed.
    case sent(to: MemberID)
    /// A snapshot from the leader is recorded and has replaced the state.
    case received(SnapshotMetadata)
    /// Everything that was applied at the time of the request is in the database.
    case flushed
    /// The log has recorded the snapshot, and older files may be removed.
    case recorded(SnapshotMetadata)
    case stop
}

/// The answer to `SnapshotInput.wantedForPeer`.
enum PeerSnapshot: Sendable {
    /// This file is complete and recorded. It is kept until `SnapshotInput.sent`.
    case ready(MemberID, path: String, SnapshotMetadata)
    /// No file could be written, or the member was removed.
    case failed(MemberID)
}

/// What arrives at the maintenance thread.
enum MaintenanceInput: Sendable {
    case perform(id: UInt64, MaintenanceOperation)
    /// Everything that was applied at the time of the request is in the database.
    case flushed(id: UInt64)
    case stop
}

/// What arrives at the peers thread.
enum PeersInput: Sendable {
    /// Messages for other members, none of them a snapshot.
    case send([Message])
    /// A snapshot message and the file that holds its state. The file is kept until `snapshotSent`.
    case sendSnapshot(Message, path: String)
    /// The membership has changed.
    case membershipChanged
    /// A request that only the leader can answer. Answered by `leaderAnswered`.
    case askLeader(id: UInt64, LeaderQuery)
    case stop
}

/// What arrives at an event loop.
enum LoopInput: Sendable {
    /// The results of one turn of the apply thread for this event loop.
    case applied(AppliedBatch)
    case answered(EngineAnswer)
    /// For the housekeeper: a received snapshot has replaced the state. Requests in the entries that it
    /// contains get no answer.
    case restored
    /// The member serves clients from now on: the listeners are opened.
    case serve
    /// The event loop has to refuse new calls, finish those in flight, and end.
    case drain
}

/// What one turn of the apply thread means to one event loop.
struct AppliedBatch: Sendable {
    var replies: [Reply] = []
    /// When the last of their entries was applied.
    var applied = MonotonicTime(nanoseconds: 0)
    var readable: [UInt64] = []
    /// The current revision, if it has changed or the state was replaced, and if the loop has watchers.
    var visible: Int64?
}

/// The mailboxes of all threads.
///
/// Every mailbox is bounded. Proposals are refused at the bound (`too many requests`). All other messages are
/// limited by what was accepted before: one write in flight, one answer per request. So a full mailbox is a
/// bug.
final class Switchboard: Sendable {
    static let proposalsMax = 1 << 16
    static let answersMax = 1 << 20
    /// The number of messages to the apply thread beyond which it gets no more readers, only entries. While
    /// the disk of the database hangs, clients may give up reads and begin others without end.
    static let readersMax = 1 << 16
    /// The loop number under which the server's own requests run (`Housekeeper`).
    static let housekeeper = Announcement.loop
    /// The loop number under which the peers thread makes requests.
    static let peersLoop = RequestIDs.loopsMax - 2
    /// The number of batches of messages to other members. Further ones are dropped, which Raft allows.
    static let messageBatchesMax = 1 << 14

    let replicaBell: Doorbell
    let applyBell: Doorbell
    let journalBell: Doorbell
    let flushBell: Doorbell
    let snapshotBell: Doorbell
    let maintenanceBell: Doorbell
    /// One for each password thread.
    let passwordBells: [Doorbell]
    let loopBells: [Doorbell]
    let housekeeperBell: Doorbell
    let peersBell: Doorbell

    let replica: Mailbox<ReplicaInput>
    let apply: Mailbox<ApplyInput>
    let journal: Mailbox<JournalInput>
    let flush: Mailbox<FlushInput>
    let snapshot: Mailbox<SnapshotInput>
    let maintenance: Mailbox<MaintenanceInput>
    let passwords: [Mailbox<PasswordInput>]
    let loops: [Mailbox<LoopInput>]
    let housekeeper: Mailbox<LoopInput>
    let peers: Mailbox<PeersInput>
    /// Answers to the peers thread's own requests.
    let peersAnswers: Mailbox<LoopInput>

    init(loopCount: Int, passwordThreads: Int) throws(NetError) {
        invariant(
            (1..<Self.peersLoop).contains(loopCount),
            "The number of event loops, \(loopCount), does not fit into the ids of requests.")
        replicaBell = try Doorbell()
        applyBell = try Doorbell()
        journalBell = try Doorbell()
        flushBell = try Doorbell()
        snapshotBell = try Doorbell()
        maintenanceBell = try Doorbell()
        housekeeperBell = try Doorbell()
        peersBell = try Doorbell()
        var workerBells: [Doorbell] = []
        for _ in 0..<passwordThreads { workerBells.append(try Doorbell()) }
        passwordBells = workerBells
        var bells: [Doorbell] = []
        for _ in 0..<loopCount { bells.append(try Doorbell()) }
        loopBells = bells
        replica = Mailbox(doorbell: replicaBell, capacity: Self.answersMax)
        apply = Mailbox(doorbell: applyBell, capacity: Self.answersMax)
        journal = Mailbox(doorbell: journalBell, capacity: Self.answersMax)
        flush = Mailbox(doorbell: flushBell, capacity: Self.answersMax)
        snapshot = Mailbox(doorbell: snapshotBell, capacity: Self.answersMax)
        maintenance = Mailbox(doorbell: maintenanceBell, capacity: Self.proposalsMax)
        passwords = workerBells.map { Mailbox(doorbell: $0, capacity: Self.proposalsMax) }
        loops = bells.map { Mailbox(doorbell: $0, capacity: Self.answersMax) }
        housekeeper = Mailbox(doorbell: housekeeperBell, capacity: Self.answersMax)
        peers = Mailbox(doorbell: peersBell, capacity: Self.messageBatchesMax)
        peersAnswers = Mailbox(doorbell: peersBell, capacity: Self.answersMax)
    }

    /// The mailbox for answers to requests with this loop number, or nil if no thread has that number.
    func mailbox(loop: Int) -> Mailbox<LoopInput>? {
        if loop == Self.housekeeper { return housekeeper }
        if loop == Self.peersLoop { return peersAnswers }
        return loop < loops.count ? loops[loop] : nil
    }

    /// Sends an answer to the thread that made the request `id`.
    func tell(waiterOf id: UInt64, _ answer: EngineAnswer) {
        if let box = mailbox(loop: RequestIDs.loop(of: id)) { deliver(.answered(answer), to: box) }
    }

    /// Sends news to every event loop.
    func tellLoops(_ news: EngineAnswer) { tellLoops(.answered(news)) }

    /// Sends `input` to every event loop.
    func tellLoops(_ input: LoopInput) {
        for box in loops { deliver(input, to: box) }
    }

    /// Sends a message that must not be lost. A full mailbox ends the process.
    func deliver<Element: Sendable>(_ element: Element, to mailbox: Mailbox<Element>) {
        let isIn = mailbox.push(element)
        invariant(
            isIn, "A thread's mailbox is full, although its limit is above the number of open requests.")
    }
}
