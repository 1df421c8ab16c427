import Invariants
import Net
import Raft
import Replication
import Services
import Store

/// The work of the replica thread: gives every event to the `Replica`, then carries out its effects or sends
/// them to the threads that do.
///
/// A member that is alone in its cluster sends no heartbeats. This worker then owns the log and writes it
/// itself; what arrives during a write is the next batch. Handing each write to a second thread and back
/// would cost a lone client two more thread changes per request. As soon as there is another member, the log
/// moves to the journal thread and stays there. One write is then in flight at a time, and the next one
/// gathers in `effects`. Either way the batches grow with the load and with the time of a sync, without a
/// parameter.
struct ReplicaWorker: ~Copyable {
    private var replica: Replica
    /// Nil after the log has moved to the journal thread.
    private var journaler: Journaler?
    private let localID: MemberID
    private let lessor: Lessor
    private let switchboard: Switchboard
    private let status: MemberStatus
    private let fatal: FatalError
    /// Says how to replace this member, for the text with which it ends after a `LogLoss`.
    private let replacement: Replacement
    private var effects = Replica.Effects()
    /// The write that the journal thread is working on. Nil while there is none, or none that needs a sync.
    private var writing: WriteSequence?
    private var stalls: StallWatch
    private var leadership: LeadershipLog
    /// The last entry sent to the apply thread.
    private var handedOn = LogIndex(0)
    private var applied = LogIndex(0)
    private var isLeading = false
    /// Snapshot messages by their receiver, until the snapshot thread has a file for them.
    private var snapshotsAsked: [MemberID: Message] = [:]
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var batch: [ReplicaInput] = []
    /// Nanoseconds for a write and sync of the log: a moving mean of the last few.
    private var writeTime: Int64 = 0
    /// True while `ShortPath` applies the entries itself: they are then added to `decided`.
    private var keepsDecided = false
    /// Committed entries and readers for the apply thread that were not sent to it, in their order.
    private(set) var decided: [ApplyInput] = []
    private(set) var isStopping = false

    init(
        replica: Replica, journaler: consuming Journaler, localID: MemberID, lessor: Lessor,
        switchboard: Switchboard, status: MemberStatus, fatal: FatalError, replacement: Replacement,
        stalls: StallWatch, leadership: LeadershipLog
    ) {
        self.replica = replica
        self.journaler = consume journaler
        self.localID = localID
        self.lessor = lessor
        self.switchboard = switchboard
        self.status = status
        self.fatal = fatal
        self.replacement = replacement
        self.stalls = stalls
        self.leadership = leadership
    }

    /// Has to be called once, before the first turn.
    mutating func begin() {
        moveLogIfNotAlone()
        publishStatus(replica.status)
        // A member that decides alone disturbs no other by its election: it begins at once.
        if journaler != nil { replica.handle(.campaign, into: &effects) }
        act()
    }

    /// Tells the replica that a heartbeat interval has passed; `late`: how long ago the tick was due. `turn`
    /// carries out the effects.
    mutating func tick(late: Duration) {
        replica.handle(.tick, into: &effects)
        // A member that is alone has no progress to publish, and no other that could lead in its place.
        guard journaler == nil else { return }
        let now = MonotonicTime.now()
        leadership.tick(at: now)
        if isLeading {
            status.publish(replica.progress)
            leadership.heartbeatsLeft(late: late, isDiskBusy: writing != nil, at: now)
        }
        let sight = StallWatch.Sight(
            write: writing, decided: handedOn, applied: status.appliedIndex,
            expiryPasses: status.expiryPasses, isLeading: isLeading)
        if let impediment = stalls.look(sight, at: now) {
            replica.handle(.impeded(impediment), into: &effects)
        }
    }

    /// Drains the mailbox, gives every input to the replica, then carries out the effects.
    mutating func turn() {
        switchboard.replica.drain(into: &batch)
        if let index = newlyApplied() { replica.handle(.applied(index), into: &effects) }
        for input in batch { take(input) }
        batch.removeAll(keepingCapacity: true)
        act()
    }

    /// Proposes these entries directly, without the mailbox. Entries that are committed by it stay in
    /// `decided`: before the next turn the caller either applies them and calls `forgetDecided`, or calls
    /// `passDecidedToApply`.
    mutating func turn(for proposals: [ProposedEntry]) {
        invariant(
            decided.isEmpty,
            "Committed entries of the last proposal were not applied before the next was made.")
        if let index = newlyApplied() { replica.applied(index) }
        keepsDecided = true
        replica.handle(.propose(proposals), into: &effects)
        act()
        keepsDecided = false
    }

    /// Empties `decided` after the caller has applied it.
    mutating func forgetDecided() { decided.removeAll(keepingCapacity: true) }

    /// Sends the contents of `decided` to the apply thread.
    mutating func passDecidedToApply() {
        for input in decided { switchboard.deliver(input, to: switchboard.apply) }
        forgetDecided()
    }

    /// Whether a turn for one small request is likely to be short: this member decides alone, and the last
    /// syncs were fast. The next sync may still take long, and starting a new segment takes a few
    /// milliseconds.
    var isBrisk: Bool { journaler != nil && !isStopping && writeTime < briskWrite }

    /// The limit for `isBrisk` in nanoseconds: far above the time of an SSD, and far below what a client
    /// notices.
    var briskWrite: Int64 = 1_000_000

    /// Closes the log if this worker still owns it.
    mutating func end() {
        if let journaler = journaler.take() { journaler.close() }
    }

    /// The applied index if it has grown. The apply thread publishes it, but wakes this thread only now and
    /// then.
    private mutating func newlyApplied() -> LogIndex? {
        let index = status.appliedIndex
        guard index > applied else { return nil }
        applied = index
        return index
    }

    private mutating func take(_ input: ReplicaInput) {
        switch input {
        case .proposals(let entries): replica.handle(.propose(entries), into: &effects)
        case .event(let event):
            switch event {
            case .persisted(let sequence): if let last = writing, sequence >= last { writing = nil }
            case .advanceElection: leadership.lostConnection(at: MonotonicTime.now())
            default: break
            }
            replica.handle(event, into: &effects)
        case .messages(let messages):
            for message in messages {
                leadership.received(message)
                replica.handle(.message(message), into: &effects)
            }
        case .snapshotForPeer(let answer): take(answer)
        case .record(let metadata):
            if journaler != nil {
                journaler?.record(metadata)
            } else {
                switchboard.deliver(.snapshot(metadata), to: switchboard.journal)
            }
        case .stop: isStopping = true
        }
    }

    /// Sends every effect to its thread. The status is published first: no thread may see this member as the
    /// leader after the message that gave the leadership away has been sent.
    private mutating func act() {
        if let loss = effects.node.loss { end(for: loss) }
        publishNews()
        if !effects.refused.isEmpty {
            for refusal in effects.refused { answer(refusal) }
            effects.refused.removeAll(keepingCapacity: true)
        }
        sendMessages()
        handOn()
        write()
        if let index = effects.snapshotWanted {
            switchboard.deliver(.wanted(index), to: switchboard.snapshot)
            effects.snapshotWanted = nil
        }
    }

    /// Sends committed entries and readers to the apply thread.
    private mutating func handOn() {
        // The apply thread must see this member as the leader when it applies the first entry of the term.
        publishNews()
        if let metadata = effects.node.restore {
            tellApply(.restore(metadata))
            effects.node.restore = nil
        }
        if let last = effects.node.committed.last {
            handedOn = last.index
            tellApply(.committed(effects.node.committed, at: .now()))
            effects.node.committed.removeAll(keepingCapacity: true)
        }
        if !effects.readable.isEmpty {
            if keepsDecided {
                decided.append(.readable(effects.readable))
            } else if !switchboard.apply.push(.readable(effects.readable), below: Switchboard.readersMax) {
                effects.droppedReads += effects.readable.map(\.token)
            }
            effects.readable.removeAll(keepingCapacity: true)
        }
        if !effects.droppedReads.isEmpty {
            for token in effects.droppedReads { switchboard.tell(waiterOf: token, .readsDropped([token])) }
            effects.droppedReads.removeAll(keepingCapacity: true)
        }
        if !effects.node.configurations.isEmpty {
            moveLogIfNotAlone()
            publishStatus(replica.status)
            effects.node.configurations.removeAll(keepingCapacity: true)
        }
    }

    private mutating func tellApply(_ input: ApplyInput) {
        if keepsDecided { decided.append(input) } else { switchboard.deliver(input, to: switchboard.apply) }
    }

    /// Writes the log, or sends the write to the journal thread.
    private mutating func write() {
        if journaler == nil { return startWrite() }
        while !effects.node.write.isEmpty {
            let sequence = effects.node.write.sequence
            let began = MonotonicTime.now()
            journaler?.save(effects.node.write)
            if effects.node.write.mustSync {
                writeTime += (MonotonicTime.now().nanoseconds - began.nanoseconds - writeTime) / 8
            }
            effects.node.write.removeAll()
            replica.handle(.persisted(sequence), into: &effects)
            handOn()
        }
    }

    private mutating func moveLogIfNotAlone() {
        guard replica.configuration.members.contains(where: { $0 != localID }) else { return }
        guard let journaler = journaler.take() else { return }
        switchboard.deliver(.adopt(OwnershipTransfer(journaler)), to: switchboard.journal)
    }

    private mutating func startWrite() {
        guard writing == nil, !effects.node.write.isEmpty else { return }
        if let state = effects.node.write.hardState { leadership.saves(state) }
        if effects.node.write.mustSync { writing = effects.node.write.sequence }
        switchboard.deliver(.write(effects.node.write), to: switchboard.journal)
        effects.node.write.removeAll()
    }

    /// Sends messages at once, while the write goes on. The node holds back those that reveal something not
    /// yet durable. For a snapshot the snapshot thread is asked for a file first.
    private mutating func sendMessages() {
        if effects.node.messages.isEmpty { return }
        var messages = effects.node.messages
        effects.node.messages.removeAll(keepingCapacity: true)
        for message in messages {
            guard case .snapshot(let named) = message.payload else { continue }
            snapshotsAsked[message.to] = message
            let compacted = LogIndex(replica.status.first.rawValue - 1)
            let want = PeerSnapshots.Want(member: message.to, reaching: compacted, named: named.id.index)
            switchboard.deliver(.wantedForPeer(want), to: switchboard.snapshot)
        }
        messages.removeAll(where: \.isSnapshot)
        if messages.isEmpty || switchboard.peers.push(.send(messages)) { return }
        for member in Set(messages.map(\.to)).sorted() {
            replica.handle(.unreachable(member), into: &effects)
        }
    }

    private mutating func take(_ answer: PeerSnapshot) {
        switch answer {
        case .ready(let member, let path, let metadata):
            guard var message = snapshotsAsked.removeValue(forKey: member) else { return }
            // The receiver ignores messages of an earlier term. The present leader sends it what it needs.
            let now = replica.status
            guard now.role == .leader, now.term == message.term else { return snapshotFailed(for: member) }
            message.payload = .snapshot(metadata)
            if !switchboard.peers.push(.sendSnapshot(message, path: path)) { snapshotFailed(for: member) }
        case .failed(let member):
            snapshotsAsked[member] = nil
            snapshotFailed(for: member)
        }
    }

    private mutating func snapshotFailed(for member: MemberID) {
        replica.handle(.snapshotSent(to: member, hasArrived: false), into: &effects)
        switchboard.deliver(.sent(to: member), to: switchboard.snapshot)
    }

    private func end(for loss: LogLoss) -> Never {
        fatal(
            "member \(localID.hex) has acknowledged entries up to index \(loss.acknowledged.rawValue) to "
                + "the leader \(loss.leader.hex), but its log ends at \(loss.last.rawValue): its --data-dir "
                + "was emptied or is an old copy. It must not vote any more; \(replacement.text)")
    }

    private mutating func publishNews() {
        guard let status = effects.status else { return }
        publishStatus(status)
        effects.status = nil
    }

    private mutating func publishStatus(_ now: Node.Status) {
        report(now)
        if status.publish(now) { switchboard.tellLoops(.leaderChanged) }
        // This follows the status, because the apply thread makes the lessor primary and then reads the
        // status again.
        if isLeading, now.role != .leader { lessor.demote() }
        isLeading = now.role == .leader
    }

    /// Of a status that says nothing new of the leadership nothing is asked: one comes with every batch.
    private mutating func report(_ now: Node.Status) {
        guard leadership.isNews(now) else { return }
        let time = MonotonicTime.now()
        leadership.changed(to: now, stall: stalls.present(at: time), at: time)
    }

    private func answer(_ refusal: Refusal) {
        let reason: DropReason =
            switch refusal.reason {
            case .tooManyRequests: .tooManyRequests
            case .dropped: .dropped
            }
        switchboard.tell(waiterOf: refusal.tag, .dropped([refusal.tag], reason))
    }
}

extension Message {
    fileprivate var isSnapshot: Bool {
        if case .snapshot = payload { true } else { false }
    }
}
