import Logging
import Pacing
import Raft
import Replication
import Store
import Telemetry
import Time

/// The work of the replica thread: gives every event to the `Replica`, then carries out its effects or
/// addresses them to the workers that do.
///
/// It waits for no disk. One write of the WAL is in flight at the journal thread at a time, and the next one
/// gathers in `effects`, so the batches grow with the load and with the time of a sync. A write may also wait
/// for more entries (`GroupCommit`). After each call the driver delivers the outbox.
package struct ReplicaWorker: ~Copyable {
    package internal(set) var replica: Replica
    private let localID: MemberID
    private let heartbeatInterval: Duration
    private let lessor: Lessor
    private let status: MemberStatus
    private let logger: Logger
    var effects = Replica.Effects()
    /// The write that the journal thread is working on. Nil while there is none, or none that needs a sync.
    private var writing: WriteSequence?
    /// Whether the write that gathers in `effects` has waited for a whole tick.
    private var isWriteOverdue = false
    /// Whether a tick has passed since the journal thread was told the claims.
    private var areClaimsDue = false
    private var judge: HealthJudge
    private var pace: PaceExchange
    private var leadership: LeadershipLog
    /// The last entry sent to the apply thread.
    private var handedOn = LogIndex(0)
    private var applied = LogIndex(0)
    private var isLeading = false
    private var isAlone = false
    /// A member that waits for its first leader has no clients yet.
    private var hasHadLeader = false
    private var connected: Set<MemberID> = []
    /// Snapshot messages by their receiver, until the snapshot thread has a file for them.
    var snapshotsAsked: [MemberID: Message] = [:]
    package internal(set) var claims: SegmentClaims
    private(set) var etcdPeers: EtcdPeers
    private var notices = CommitNotices()
    private var groupCommit = GroupCommit()
    package private(set) var isStopping = false

    /// `lateHeartbeats` counts the heartbeats that were sent too late.
    package init(
        _ settings: MemberSettings, replica: Replica, lessor: Lessor, status: MemberStatus,
        pacer: Pacer, logger: Logger, lateHeartbeats: Counter, at now: MonotonicTime
    ) {
        self.replica = replica
        self.replica.remarks.priority = UInt64(settings.leaderPriority)
        heartbeatInterval = settings.heartbeatInterval
        localID = settings.localID
        self.lessor = lessor
        (self.status, self.logger) = (status, logger)
        let stalls = StallWatch(
            electionTicks: settings.replica.node.electionTicks, tick: settings.heartbeatInterval,
            logger: logger)
        judge = HealthJudge(settings, stalls: stalls)
        pace = PaceExchange(settings, pacer: pacer)
        claims = SegmentClaims(settings.replica)
        etcdPeers = EtcdPeers(logger: logger)
        let timing = LeadershipLog.Pace(
            heartbeatInterval: settings.heartbeatInterval, electionTimeout: settings.electionTimeout)
        leadership = LeadershipLog(
            localID: settings.localID, pace: timing, logger: logger, lateHeartbeats: lateHeartbeats, now: now)
    }

    /// Has to be called once, before the first turn.
    package mutating func begin(at now: MonotonicTime, into outbox: inout Outbox) throws(MemberFailure) {
        if replica.status.committed > replica.status.applied { status.replayEnd = replica.status.committed }
        followConfiguration(at: now, into: &outbox)
        // A member that decides alone disturbs no other by its election: it begins at once.
        if isAlone { replica.handle(.campaign, into: &effects) }
        try act(at: now, into: &outbox)
    }

    /// Tells the replica that a heartbeat interval has passed; `late`: how long ago the tick was due. `turn`
    /// carries out the effects.
    package mutating func tick(late: Duration, at now: MonotonicTime) {
        let isHealing = replica.status.healing != nil
        isWriteOverdue = !effects.node.write.isEmpty
        replica.handle(.tick, into: &effects)
        if isHealing { status.publish(replica.stalemate) }
        status.lacksReadIndex = replica.lacksReadIndex
        judgeHealth(at: now)
        let progress = isLeading ? replica.progress : []
        claims.tick(progress, first: replica.status.first)
        areClaimsDue = true
        // A member that is alone has no progress to publish, and its own backlog decides its pace.
        guard !isAlone else { return pace.follow(Remarks()) }
        leadership.tick(at: now)
        if isLeading {
            status.publish(progress)
            leadership.heartbeatsLeft(late: late, isDiskBusy: writing != nil, at: now)
        }
        pace.tick(&replica, progress, lag: judge.lag)
        replica.remarks.claim = claims.announced
        countReach()
        if judge.stalls.takeOverload() {
            // A leader that cannot keep up slows the clients of all members. etcd tells of no stalls.
            let heirs = progress.map(\.id).filter { !etcdPeers.contains($0) }
            replica.handle(.handOver(.overload, among: heirs), into: &effects)
        }
    }

    /// Tells Raft, the peers, the other threads and the operator what the judge decides.
    private mutating func judgeHealth(at now: MonotonicTime) {
        let before = judge.verdict
        hasHadLeader = hasHadLeader || replica.status.leader != nil
        judge.tick(observation, at: now)
        let health = status.publish(judge.verdict)
        if health.impediment != before.impediment {
            replica.handle(.impeded(health.impediment), into: &effects)
        }
        replica.remarks.isDiskStalled = !health.countsForQuorum
        replica.remarks.isLeftBehind = health.unavailability != nil
        replica.remarks.isUnfit = !health.mayLead
        replica.remarks.stallTicks = judge.stalls.recentTicks
        guard health.unavailability != before.unavailability else { return }
        guard let reason = health.unavailability else { return logger.info("serving all clients again") }
        logger.warning("sending clients on to other members", metadata: ["reason": "\(reason.rawValue)"])
    }

    private var observation: HealthJudge.Observation {
        let loops = status.loops.map(\.mark)
        let work = StallWatch.State(
            write: writing, decided: handedOn, applied: status.appliedIndex, expiryPasses: loops[0] ?? 0,
            isLeading: isLeading,
            isApplyPaused: status.isApplyPaused || isLeading && judge.verdict.unavailability != nil,
            isAlone: isAlone)
        var cluster = replica.observation
        (cluster.applied, cluster.backlogs) = (max(cluster.applied, work.applied), pace.backlogs)
        return HealthJudge.Observation(
            work: work, cluster: hasHadLeader ? cluster : nil, paging: status.paging.mark,
            flush: status.flush.mark, loops: loops)
    }

    /// The leader counts even if it cannot be dialled, because it is heard.
    private mutating func countReach() {
        let (own, leader, connected) = (localID, replica.status.leader, connected)
        let count = replica.configuration.voters.count { $0 == own || $0 == leader || connected.contains($0) }
        replica.remarks.reach = UInt64(count)
    }

    /// Gives every input to the replica, then carries out the effects.
    package mutating func turn(
        _ inputs: [ReplicaInput], at now: MonotonicTime, into outbox: inout Outbox
    ) throws(MemberFailure) {
        replica.pass(to: .nanoseconds(now.nanoseconds), into: &effects)
        if let newIndex = newlyApplied() { replica.handle(.applied(newIndex), into: &effects) }
        for input in inputs { try take(input, at: now, into: &outbox) }
        if areClaimsDue { sendClaims(into: &outbox) }
        try act(at: now, into: &outbox)
    }

    /// When the driver has to make a turn even without an input.
    package var turnDue: MonotonicTime? {
        let reads = replica.readsDue.map { MonotonicTime(nanoseconds: 0) + $0 }
        return earlier(reads, earlier(notices.due, groupCommit.due))
    }

    private func earlier(_ one: MonotonicTime?, _ other: MonotonicTime?) -> MonotonicTime? {
        guard let one, let other else { return one ?? other }
        return min(one, other)
    }

    /// A commit index alone waits a tick for entries, with which it needs no request of its own to the disk.
    private var hasWrite: Bool {
        !effects.node.write.isEmpty && (effects.node.write.mustSync || isWriteOverdue || isStopping)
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
        _ input: ReplicaInput, at now: MonotonicTime, into outbox: inout Outbox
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
        case .messages(let messages):
            for message in messages where !parks(message, at: now) {
                take(message)
                for proposal in etcdPeers.proposals(releasedBy: message, at: now) { take(proposal) }
            }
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
            sendClaims(into: &outbox)
            outbox.send(.journal(.snapshot(metadata)))
        case .archiveAdvanced:
            outbox.send(.journal(.claims(claims.indexes, followSnapshot: claims.followSnapshot)))
        case .logDamaged(let reason): throw .logDamaged(reason: reason, replica.promises)
        case .stop: isStopping = true
        }
    }

    private mutating func sendClaims(into outbox: inout Outbox) {
        areClaimsDue = false
        guard let indexes = claims.changed(by: isLeading ? replica.progress : []) else { return }
        outbox.send(.journal(.claims(indexes, followSnapshot: claims.followSnapshot)))
    }

    private mutating func parks(_ message: Message, at now: MonotonicTime) -> Bool {
        guard case .proposal = message.payload, isLeading, etcdPeers.contains(message.from),
            replica.progress.contains(where: { $0.id == message.from && $0.match == LogIndex(0) })
        else { return false }
        return etcdPeers.park(message, at: now)
    }

    private mutating func take(_ message: Message) {
        leadership.received(message)
        if let claim = message.remarks.claim { claims.inherit(claim) }
        if case .append(let append) = message.payload, append.commit > append.previous.index {
            status.replayEnd = max(status.replayEnd, append.commit)
        }
        if case .timeoutNow = message.payload { status.countHandover() }
        let place = effects.node.messages.count
        replica.handle(.message(message), into: &effects)
        if case .heartbeat = message.payload, message.from == replica.status.leader {
            pace.follow(message.remarks)
        }
        if case .proposal = message.payload {
            notices.proposed(by: message.from, through: replica.status.last)
        } else if notices.isNeedless(effects.node.messages.dropFirst(place).first, to: message),
            !etcdPeers.contains(message.from), replica.status.healing == nil
        {
            // A member that heals does answer, because it acknowledges an entry only once that is committed.
            effects.node.messages.remove(at: place)
        }
    }

    /// Addresses every effect to its worker. The status is published first: no thread may see this member as
    /// the leader after the message that gave the leadership away has been sent, and the apply thread must
    /// see it as the leader when it applies the first entry of the term.
    private mutating func act(at now: MonotonicTime, into outbox: inout Outbox) throws(MemberFailure) {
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
        startWrite(at: now, into: &outbox)
        if let index = effects.snapshotWanted {
            outbox.send(.snapshot(.wanted(index)))
            effects.snapshotWanted = nil
        }
    }

    /// Sends committed entries and readers to the apply thread.
    private mutating func handOn(at now: MonotonicTime, into outbox: inout Outbox) {
        if let metadata = effects.node.restore {
            outbox.send(.apply(.restore(metadata)))
            effects.node.restore = nil
        }
        if let last = effects.node.committed.last {
            handedOn = last.index
            outbox.send(.apply(.committed(effects.node.committed, at: now)))
            effects.node.committed.removeAll(keepingCapacity: true)
        }
        if !effects.readable.isEmpty {
            outbox.send(.apply(.readable(effects.readable)))
            effects.readable.removeAll(keepingCapacity: true)
        }
        if !effects.droppedReads.isEmpty {
            outbox.send(.readsDropped(effects.droppedReads))
            effects.droppedReads.removeAll(keepingCapacity: true)
        }
        if !effects.node.configurations.isEmpty {
            followConfiguration(at: now, into: &outbox)
            effects.node.configurations.removeAll(keepingCapacity: true)
        }
    }

    private mutating func followConfiguration(at now: MonotonicTime, into outbox: inout Outbox) {
        isAlone = replica.configuration.members.allSatisfy { $0 == localID }
        publish(replica.status, at: now, into: &outbox)
    }

    private mutating func startWrite(at now: MonotonicTime, into outbox: inout Outbox) {
        // The last write waits for no other, because its entries may be applied already.
        guard writing == nil || isStopping, hasWrite else { return }
        if effects.node.write.mustSync {
            let count = effects.node.write.entries.count
            guard groupCommit.mayBegin(entryCount: count, at: now) || isStopping else { return }
            writing = effects.node.write.sequence
        }
        if let snapshot = effects.node.write.snapshot { status.beginRestore(to: snapshot.id.index) }
        if let state = effects.node.write.hardState { leadership.saves(state) }
        outbox.send(.journal(.write(effects.node.write)))
        effects.node.write.removeAll()
    }

    /// Sends messages at once, while the write goes on. The node holds back those that reveal something not
    /// yet durable. For a snapshot the snapshot thread is asked for a file first.
    private mutating func sendMessages(at now: MonotonicTime, into outbox: inout Outbox) {
        if effects.node.messages.isEmpty, notices.due == nil { return }
        var messages = effects.node.messages
        effects.node.messages.removeAll(keepingCapacity: true)
        if let index = etcdPeers.withhold(from: &messages) { replica.forget(through: index) }
        if judge.verdict.isWALStalled { etcdPeers.withholdHeartbeatResponses(from: &messages) }
        for message in messages {
            if case .snapshot(let named) = message.payload { askForFile(of: message, named, into: &outbox) }
        }
        messages.removeAll { if case .snapshot = $0.payload { true } else { false } }
        notices.hold(from: &messages, at: now)
        if !messages.isEmpty { outbox.send(.messages(messages)) }
    }

    private mutating func publish(_ news: Node.Status, at now: MonotonicTime, into outbox: inout Outbox) {
        // Of a status that says nothing new of the leadership nothing is asked: one comes with every batch.
        if leadership.isNews(news) {
            leadership.changed(to: news, stall: judge.stalls.present(at: now), at: now)
        }
        if status.publish(news, isAlone: isAlone, at: now) { outbox.send(.leaderChanged) }
        // This follows the status, because the apply thread makes the lessor primary and then reads the
        // status again.
        if isLeading, news.role != .leader { lessor.demote() }
        isLeading = news.role == .leader
    }
}
