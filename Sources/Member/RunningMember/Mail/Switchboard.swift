import Invariants
import MVCC
import Net
import Raft
import Replication
import Services
import Store
import Synchronization

/// What arrives at the flush thread besides the passing of time.
package enum FlushInput: Sendable {
    /// The snapshot thread needs everything applied so far in the database. Answered by `flushed`.
    case forSnapshot
    /// The maintenance thread needs the same for a backup or a hash. Answered by `flushed`.
    case forMaintenance(id: UInt64, MaintenanceOperation)
    /// Somebody needs the same, and looks at the database until that has come.
    case atOnce
    /// The database file has to be rewritten without its free pages. Answered by `performed`.
    case defragment(id: UInt64)
    case stop
}

/// What arrives at the maintenance thread.
package enum MaintenanceInput: Sendable {
    case perform(id: UInt64, MaintenanceOperation)
    /// Everything that was applied at the time of the request is in the database.
    case flushed(id: UInt64, MaintenanceOperation)
    case stop
}

/// What arrives at the peers thread.
package enum PeersInput: Sendable {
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
package enum LoopInput: Sendable {
    /// The results of one turn of the apply thread for this event loop.
    case applied(AppliedBatch)
    case answered(EngineAnswer)
    /// For the peers thread: a received snapshot has replaced the state. Requests in the entries that it
    /// contains get no answer.
    case restored
    /// The client ports are opened, unless they are open already.
    case serve
    /// The event loop has to refuse new calls, finish those in flight, and end.
    case drain
}

/// The mailboxes of all threads.
///
/// Every mailbox is bounded. Proposals are refused at the bound (`too many requests`). All other messages are
/// limited by what was accepted before: one write in flight, one answer per request. So a full mailbox is a
/// bug.
package final class Switchboard: Sendable {
    static let proposalsMax = 1 << 16
    static let answersMax = 1 << 20
    /// The number of messages to the apply thread beyond which it gets no more readers, only entries. While
    /// the disk of the database hangs, clients may give up reads and begin others without end.
    static let readersMax = 1 << 16
    /// The loop number under which the peers thread makes requests, among them the member's own.
    package static let peersLoop = Announcement.loop
    /// The number of batches of messages to other members. Further ones are dropped, which Raft allows.
    static let messageBatchesMax = 1 << 14

    package let replicaBell: Doorbell
    package let applyBell: Doorbell
    package let journalBell: Doorbell
    package let catchUpBell: Doorbell
    package let flushBell: Doorbell
    package let snapshotBell: Doorbell
    package let maintenanceBell: Doorbell
    package let loopBells: [Doorbell]
    package let peersBell: Doorbell

    package let replica: Mailbox<ReplicaInput>
    package let apply: Mailbox<ApplyInput>
    package let journal: Mailbox<JournalInput>
    package let catchUp: Mailbox<CatchUpInput>
    package let flush: Mailbox<FlushInput>
    package let snapshot: Mailbox<SnapshotInput>
    package let maintenance: Mailbox<MaintenanceInput>
    package let passwords: WorkPool
    /// Long requests and lists have threads of their own, so that they do not wait for bcrypt.
    package let jobs: WorkPool
    package let loops: [Mailbox<LoopInput>]
    package let peers: Mailbox<PeersInput>
    /// Answers to the peers thread's own requests.
    package let peersAnswers: Mailbox<LoopInput>

    /// The size of the leader's entries that have arrived since the replica last took its inputs.
    package let arrivedEntryBytes = Atomic(0)
    package let flushDemand: FlushDemand
    /// Lets other threads send what they have left in `peers`.
    package let peersLoan = LoopLoan()
    let replicaAlarm: ReplicaAlarm
    let surroundings: Surroundings

    package init(
        loopCount: Int, passwordThreads: Int, flushDemand: FlushDemand, in surroundings: Surroundings
    ) throws(NetError) {
        self.surroundings = surroundings
        invariant(
            (1..<Self.peersLoop).contains(loopCount),
            "The number of event loops, \(loopCount), does not fit into the ids of requests.")
        replicaBell = try Doorbell()
        applyBell = try Doorbell()
        journalBell = try Doorbell()
        catchUpBell = try Doorbell()
        flushBell = try Doorbell()
        self.flushDemand = flushDemand
        snapshotBell = try Doorbell()
        maintenanceBell = try Doorbell()
        peersBell = try Doorbell()
        replicaAlarm = ReplicaAlarm(bell: peersBell)
        var workerBells: [Doorbell] = []
        for _ in 0..<passwordThreads { workerBells.append(try Doorbell()) }
        var jobBells: [Doorbell] = []
        for _ in 0..<min(loopCount, passwordThreads) { jobBells.append(try Doorbell()) }
        var bells: [Doorbell] = []
        for _ in 0..<loopCount { bells.append(try Doorbell()) }
        loopBells = bells
        replica = Mailbox(doorbell: replicaBell, capacity: Self.answersMax)
        apply = Mailbox(doorbell: applyBell, capacity: Self.answersMax)
        journal = Mailbox(doorbell: journalBell, capacity: Self.answersMax)
        catchUp = Mailbox(doorbell: catchUpBell, capacity: Self.answersMax)
        flush = Mailbox(doorbell: flushBell, capacity: Self.answersMax)
        snapshot = Mailbox(doorbell: snapshotBell, capacity: Self.answersMax)
        maintenance = Mailbox(doorbell: maintenanceBell, capacity: Self.proposalsMax)
        passwords = WorkPool(bells: workerBells, capacity: Self.proposalsMax)
        jobs = WorkPool(bells: jobBells, capacity: Self.proposalsMax)
        loops = bells.map { Mailbox(doorbell: $0, capacity: Self.answersMax) }
        peers = Mailbox(doorbell: peersBell, capacity: Self.messageBatchesMax)
        peersAnswers = Mailbox(doorbell: peersBell, capacity: Self.answersMax)
    }

    /// The queues of slow work, with the names of their threads.
    package var pools: [(name: String, queue: WorkPool)] { [("passwords", passwords), ("jobs", jobs)] }

    /// The mailbox for answers to requests with this loop number, or nil if no thread has that number.
    package func mailbox(loop: Int) -> Mailbox<LoopInput>? {
        if loop == Self.peersLoop { return peersAnswers }
        return loop < loops.count ? loops[loop] : nil
    }

    /// Sends an answer to the thread that made the request `id`.
    package func tell(waiterOf id: UInt64, _ answer: EngineAnswer) {
        if let box = mailbox(loop: RequestIDs.loop(of: id)) { deliver(.answered(answer), to: box) }
    }

    /// Sends news to every event loop.
    package func tellLoops(_ news: EngineAnswer) { tellLoops(.answered(news)) }

    /// Sends `input` to every event loop.
    package func tellLoops(_ input: LoopInput) {
        for box in loops { deliver(input, to: box) }
    }

    /// Sends a message that must not be lost. A full mailbox ends the process.
    package func deliver<Element: Sendable>(_ element: Element, to mailbox: Mailbox<Element>) {
        let isIn = mailbox.push(element)
        invariant(
            isIn, "A thread's mailbox is full, although its limit is above the number of open requests.")
    }
}
