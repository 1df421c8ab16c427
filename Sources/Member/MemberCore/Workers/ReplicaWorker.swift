import Invariants
import Logging
import Pacing
import Raft
import Replication
import Store
import Telemetry

/// The work of the replica thread: gives every event to the `Replica`, then carries out its effects or
/// addresses them to the workers that do.
///
/// A member that is alone in its cluster sends no heartbeats. This worker then owns the log and writes it
/// itself; what arrives during a write is the next batch. Handing each write to a second thread and back
/// would cost a lone client two more thread changes per request. As soon as there is another member, the log
/// moves to the journal thread and stays there. One write is then in flight at a time, and the next one
/// gathers in `effects`. Either way the batches grow with the load and with the time of a sync. A write
/// for the journal thread may also wait for more entries (`GroupCommit`).
///
/// After each call the driver delivers the outbox. Then, while `isWriteDue`, it calls `write` and `written`
/// and delivers again.
package struct ReplicaWorker: ~Copyable {
    package internal(set) var replica: Replica
    /// Nil after the log has moved to the journal thread.
    private var journaler: Journaler?
    private let localID: MemberID
    private let heartbeatInterval: Duration
    private let lessor: Lessor
    private let status: MemberStatus
    var effects = Replica.Effects()
    /// The write that the journal thread is working on. Nil while there is none, or none that needs a sync.
    private var writing: WriteSequence?
    /// Whether the write that gathers in `effects` has waited for a whole tick.
    private var isWriteOverdue = false
    /// Whether a tick has passed since the journal thread was told the claims.
    private var areClaimsDue = false
    private var stalls: StallWatch
    private var availability: AvailabilityWatch
    private var pace: PaceExchange
    private var leadership: LeadershipLog
    /// The last entry sent to the apply thread.
    private var handedOn = LogIndex(0)
    private var applied = LogIndex(0)
    private var isLeading = false
    private var isAlone = false
    private var connected: Set<MemberID> = []
    /// Snapshot messages by their receiver, until the snapshot thread has a file for them.
    var snapshotsAsked: [MemberID: Message] = [:]
    package internal(set) var claims: SegmentClaims
    private(set) var etcdPeers: EtcdPeers
    private var notices = CommitNotices()
    private var groupCommit = GroupCommit()
    package var shortPath = ShortPath()
    package private(set) var isStopping = false

    /// `lateHeartbeats` counts the heartbeats that were sent too late.
    package init(
        _ settings: MemberSettings, replica: Replica, journaler: consuming Journaler, lessor: Lessor,
        status: MemberStatus, pacer: Pacer, logger: Logger, lateHeartbeats: Counter, at now: Instant
    ) {
        self.replica = replica
        self.replica.remarks.priority = UInt64(settings.leaderPriority)
        heartbeatInterval = settings.heartbeatInterval
        self.journaler = consume journaler
        localID = settings.localID
        self.lessor = lessor
        self.status = status
        stalls = StallWatch(
            electionTicks: settings.replica.node.electionTicks, tick: settings.heartbeatInterval,
            logger: logger)
        availability = AvailabilityWatch(settings, status: status, logger: logger)
        pace = PaceExchange(settings, pacer: pacer)
        claims = SegmentClaims(settings.replica)
        etcdPeers = EtcdPeers(logger: logger)
        let timing = LeadershipLog.Pace(
            heartbeatInterval: settings.heartbeatInterval, electionTimeout: settings.electionTimeout)
        leadership = LeadershipLog(
            localID: settings.localID, pace: timing, logger: logger, lateHeartbeats: lateHeartbeats, now: now)
    }

    /// Has to be called once, before the first turn.
    package mutating func begin(at now: Instant, into outbox: inout Outbox) throws(MemberFailure) {
        if replica.status.committed > replica.status.applied { status.replayEnd = replica.status.committed }
        followConfiguration(into: &outbox)
        publish(replica.status, at: now, into: &outbox)
        // A member that decides alone disturbs no other by its election: it begins at once.
        if journaler != nil { replica.handle(.campaign, into: &effects) }
        try act(at: now, into: &outbox)
    }

    /// Tells the replica that a heartbeat interval has passed; `late`: how long ago the tick was due. `turn`
    /// carries out the effects.
    package mutating func tick(late: Duration, at now: Instant) {
        let isHealing = replica.status.healing != nil
        isWriteOverdue = !effects.node.write.isEmpty
        replica.handle(.tick, into: &effects)
        if isHealing { status.publish(replica.stalemate) }
        // A member that is alone has no progress to publish, and no other that could lead in its place.
        guard journaler == nil else { return }
        leadership.tick(at: now)
        let progress = isLeading ? replica.progress : []
        claims.tick(progress, first: replica.status.first)
        areClaimsDue = true
        if isLeading {
            status.publish(progress)
            leadership.heartbeatsLeft(late: late, isDiskBusy: writing != nil, at: now)
        }
        let state = StallWatch.State(
            write: writing, decided: handedOn, applied: status.appliedIndex,
            expiryPasses: status.expiryPasses, isLeading: isLeading,
            isApplyPaused: status.isApplyPaused || isLeading && availability.verdict != nil)
        if let impediment = stalls.look(state, at: now) {
            replica.handle(.impeded(impediment), into: &effects)
            status.isDiskStalled = impediment == .disk
        }
        availability.look(at: replica, backlogs: pace.backlogs)
        replica.remarks.isLeftBehind = availability.verdict != nil
        pace.tick(&replica, progress, lag: availability.lag)
        (replica.remarks.claim, replica.remarks.stallTicks) = (claims.announced, stalls.recentTicks)
        replica.remarks.isUnfit = stalls.told != nil || status.hasDiverged
        countReach()
        if stalls.takeOverload() {
            // A leader that cannot keep up slows the clients of all members. etcd tells of no stalls.
            let heirs = progress.map(\.id).filter { !etcdPeers.contains($0) }
            replica.handle(.handOver(.overload, among: heirs), into: &effects)
        }
    }

    /// The leader counts even if it cannot be dialled, because it is heard.
    private mutating func countReach() {
        let (own, leader, connected) = (localID, replica.status.leader, connected)
        let count = replica.configuration.voters.count { $0 == own || $0 == leader || connected.contains($0) }
        replica.remarks.reach = UInt64(count)
    }

    /// Gives every input to the replica, then carries out the effects.
    package mutating func turn(
        _ inputs: [ReplicaInput], at now: Instant, into outbox: inout Outbox
    ) throws(MemberFailure) {
        let newIndex = newlyApplied()
        replica.postponesSnapshots = status.postponesSnapshots
        if let newIndex { replica.handle(.applied(newIndex), into: &effects) }
        for input in inputs { try take(input, at: now, into: &outbox) }
        if areClaimsDue { sendClaims(into: &outbox) }
        try act(at: now, into: &outbox)
    }

    /// Proposes these entries directly, without the mailbox, if this member decides alone and the last syncs
    /// were fast. Otherwise it does nothing and returns false. `isMailWaiting`: this worker or the apply
    /// worker has inputs that it has not taken yet.
    package mutating func beginShortPath(
        _ proposals: [ProposedEntry], isMailWaiting: Bool, at now: Instant, into outbox: inout Outbox
    ) throws(MemberFailure) -> Bool {
        guard journaler != nil, !isStopping, shortPath.begin(isMailWaiting: isMailWaiting) else {
            return false
        }
        if let index = newlyApplied() { replica.applied(index) }
        replica.handle(.propose(proposals), into: &effects)
        try act(at: now, into: &outbox)
        return true
    }

    /// `isApplied`: the driver has given `shortPath.decided` to the apply worker. Otherwise it is sent there.
    package mutating func endShortPath(isApplied: Bool, into outbox: inout Outbox) {
        shortPath.end(isApplied: isApplied, into: &outbox)
    }

    /// When the driver has to make a turn even without an input.
    package var turnDue: Instant? {
        guard let notice = notices.due, let write = groupCommit.due else {
            return notices.due ?? groupCommit.due
        }
        return notice.nanoseconds < write.nanoseconds ? notice : write
    }

    /// Whether this worker leaves the log to the journal worker, so that no turn waits for a disk.
    package var hasJournal: Bool { journaler == nil }

    /// What kept this member from the work of a leader at its last tick.
    package var impediment: Impediment? { stalls.told }

    /// Whether this worker owns the log and has something to write. It takes no other call until it has.
    package var isWriteDue: Bool { journaler != nil && hasWrite }

    /// A commit index alone waits a tick for entries, with which it needs no request of its own to the disk.
    private var hasWrite: Bool {
        !effects.node.write.isEmpty && (effects.node.write.mustSync || isWriteOverdue || isStopping)
    }

    /// Makes the write that is due, and returns when it is durable. `written` has to follow.
    package mutating func write() throws(MemberFailure) {
        invariant(isWriteDue, "The replica worker was told to write the log, but no write is due.")
        try journaler?.save(effects.node.write)
    }

    /// Tells the replica of that write, and carries out the effects.
    package mutating func written(
        since began: Instant, at now: Instant, into outbox: inout Outbox
    ) throws(MemberFailure) {
        let sequence = effects.node.write.sequence
        if effects.node.write.mustSync {
            shortPath.synced(inNanoseconds: now.nanoseconds - began.nanoseconds)
        }
        effects.node.write.removeAll()
        replica.handle(.persisted(sequence), into: &effects)
        try act(at: now, into: &outbox)
    }

    /// Closes the log if this worker still owns it.
    package mutating func end() throws(MemberFailure) {
        if let journaler = journaler.take() { try journaler.close() }
    }

    /// The applied index if it has grown. The apply thread publishes it, but wakes this thread only now and
    /// then.
    private mutating func newlyApplied() -> LogIndex? {
        let index = status.appliedIndex
        guard index > applied else { return nil }
        applied = index
        return index
    }

    private mutating func take(
        _ input: ReplicaInput, at now: Instant, into outbox: inout Outbox
    ) throws(MemberFailure) {
        switch input {
        case .proposals(let entries): replica.handle(.propose(entries), into: &effects)
        case .event(let event):
            switch event {
            case .persisted(let sequence):
                guard let last = writing, sequence >= last else { break }
                writing = nil
                groupCommit.synced(waiting: effects.node.write.entries.count, at: now)
            case .advanceElection: leadership.lostConnection(at: now)
            case .snapshotSent(let member, hasArrived: false): claims.snapshotFailed(for: member)
            default: break
            }
            replica.handle(event, into: &effects)
        case .messages(let messages): for message in messages { take(message) }
        case .met(let member, let version):
            etcdPeers.met(member, etcd: version)
            replica.handle(.met(member, respectsTerms: version == nil), into: &effects)
        case .publishProgress: if isLeading { status.publish(replica.progress) }
        case .receiving(let index, let idle):
            replica.remarks.incomingSnapshot = index
            replica.remarks.snapshotIdleTicks = UInt64(idle / heartbeatInterval)
        case .connected(let members):
            connected = members
            countReach()
        case .snapshotForPeer(let answer): take(answer, into: &outbox)
        case .record(let metadata):
            claims.record(metadata.id.index)
            if journaler != nil {
                try journaler?.record(metadata, into: &outbox)
            } else {
                sendClaims(into: &outbox)
                outbox.send(.journal(.snapshot(metadata)))
            }
        case .archiveAdvanced:
            if hasJournal { outbox.send(.journal(.claims(claims.indexes))) } else { try journaler?.keep([]) }
        case .logDamaged(let reason): throw .logDamaged(reason: reason, replica.promises)
        case .stop: isStopping = true
        }
    }

    private mutating func sendClaims(into outbox: inout Outbox) {
        areClaimsDue = false
        guard let indexes = claims.changed(by: isLeading ? replica.progress : []) else { return }
        outbox.send(.journal(.claims(indexes)))
    }

    private mutating func take(_ message: Message) {
        leadership.received(message)
        if let claim = message.remarks.claim { claims.inherit(claim) }
        if case .append(let append) = message.payload, append.commit > append.previous.index {
            status.replayEnd = max(status.replayEnd, append.commit)
        }
        if case .timeoutNow = message.payload { status.countHandover() }
        let (committed, place) = (replica.status.committed, effects.node.messages.count)
        replica.handle(.message(message), into: &effects)
        if case .heartbeat = message.payload, message.from == replica.status.leader {
            pace.follow(message.remarks)
        }
        if case .proposal = message.payload {
            notices.proposed(by: message.from, through: replica.status.last)
        } else if place < effects.node.messages.count,
            CommitNotices.isNeedless(effects.node.messages[place], to: message, committed: committed),
            !etcdPeers.contains(message.from), replica.status.healing == nil
        {
            // A member that heals does answer, because it acknowledges an entry only once that is committed.
            effects.node.messages.remove(at: place)
        }
    }

    /// Addresses every effect to its worker. The status is published first: no thread may see this member as
    /// the leader after the message that gave the leadership away has been sent, and the apply thread must
    /// see it as the leader when it applies the first entry of the term.
    private mutating func act(at now: Instant, into outbox: inout Outbox) throws(MemberFailure) {
        if let loss = effects.node.loss { throw .logLost(loss) }
        if let news = effects.status {
            publish(news, at: now, into: &outbox)
            effects.status = nil
        }
        if !effects.refused.isEmpty {
            for refusal in effects.refused { outbox.send(.refused(refusal)) }
            effects.refused.removeAll(keepingCapacity: true)
        }
        sendMessages(at: now, into: &outbox)
        if !effects.node.logReads.isEmpty {
            for read in effects.node.logReads { outbox.send(.catchUp(read)) }
            effects.node.logReads.removeAll(keepingCapacity: true)
        }
        handOn(at: now, into: &outbox)
        if journaler == nil { startWrite(at: now, into: &outbox) }
        if let index = effects.snapshotWanted {
            outbox.send(.snapshot(.wanted(index)))
            effects.snapshotWanted = nil
        }
    }

    /// Sends committed entries and readers to the apply thread.
    private mutating func handOn(at now: Instant, into outbox: inout Outbox) {
        if let metadata = effects.node.restore {
            tellApply(.restore(metadata), into: &outbox)
            effects.node.restore = nil
        }
        if let last = effects.node.committed.last {
            handedOn = last.index
            tellApply(.committed(effects.node.committed, at: now), into: &outbox)
            effects.node.committed.removeAll(keepingCapacity: true)
        }
        if !effects.readable.isEmpty {
            tellApply(.readable(effects.readable), into: &outbox)
            effects.readable.removeAll(keepingCapacity: true)
        }
        if !effects.droppedReads.isEmpty {
            outbox.send(.readsDropped(effects.droppedReads))
            effects.droppedReads.removeAll(keepingCapacity: true)
        }
        if !effects.node.configurations.isEmpty {
            followConfiguration(into: &outbox)
            publish(replica.status, at: now, into: &outbox)
            effects.node.configurations.removeAll(keepingCapacity: true)
        }
    }

    private mutating func tellApply(_ input: consuming ApplyInput, into outbox: inout Outbox) {
        if shortPath.isUnderWay { shortPath.keep(input) } else { outbox.send(.apply(input)) }
    }

    /// Notes whether there are other members, and hands the log to the journal worker if there are.
    private mutating func followConfiguration(into outbox: inout Outbox) {
        isAlone = replica.configuration.members.allSatisfy { $0 == localID }
        guard !isAlone, let journaler = journaler.take() else { return }
        outbox.send(.journal(.adopt(OwnershipTransfer(journaler))))
    }

    private mutating func startWrite(at now: Instant, into outbox: inout Outbox) {
        // The last write waits for no other, because its entries may be applied already.
        guard writing == nil || isStopping, hasWrite else { return }
        if effects.node.write.mustSync {
            let count = effects.node.write.entries.count
            guard groupCommit.mayBegin(entryCount: count, at: now) || isStopping else { return }
            writing = effects.node.write.sequence
        }
        if let state = effects.node.write.hardState { leadership.saves(state) }
        outbox.send(.journal(.write(effects.node.write)))
        effects.node.write.removeAll()
    }

    /// Sends messages at once, while the write goes on. The node holds back those that reveal something not
    /// yet durable. For a snapshot the snapshot thread is asked for a file first.
    private mutating func sendMessages(at now: Instant, into outbox: inout Outbox) {
        if effects.node.messages.isEmpty, notices.due == nil { return }
        var messages = effects.node.messages
        effects.node.messages.removeAll(keepingCapacity: true)
        if let index = etcdPeers.withhold(from: &messages) { replica.forget(through: index) }
        if stalls.told == .disk { etcdPeers.withholdHeartbeatResponses(from: &messages) }
        for message in messages {
            if case .snapshot(let named) = message.payload { askForFile(of: message, named, into: &outbox) }
        }
        messages.removeAll { if case .snapshot = $0.payload { true } else { false } }
        notices.hold(from: &messages, at: now)
        if !messages.isEmpty { outbox.send(.messages(messages)) }
    }

    private mutating func publish(_ news: Node.Status, at now: Instant, into outbox: inout Outbox) {
        // Of a status that says nothing new of the leadership nothing is asked: one comes with every batch.
        if leadership.isNews(news) { leadership.changed(to: news, stall: stalls.present(at: now), at: now) }
        if status.publish(news, isAlone: isAlone, at: now) { outbox.send(.leaderChanged) }
        // This follows the status, because the apply thread makes the lessor primary and then reads the
        // status again.
        if isLeading, news.role != .leader { lessor.demote() }
        isLeading = news.role == .leader
    }
}
