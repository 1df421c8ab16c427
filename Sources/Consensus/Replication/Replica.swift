import Invariants
import Raft

/// Decides for one member: a Raft node with what a server adds to it. Proposals wait for a leader, lost
/// ones and read rounds are repeated, too many proposals are refused, snapshots are taken, and old entries
/// are forgotten.
///
/// It is pure: events come in by `handle`, and `Effects` come out. The time is counted in ticks. Every effect
/// that takes time is answered by exactly one event: a write by `persisted`, a configuration change by
/// `configurationDecided`, committed entries and restores by `applied`, `snapshotWanted` by `snapshotted` or
/// `snapshotFailed`, a snapshot message by `snapshotSent`, a read of the WAL by `logRead`.
///
/// Invariants:
/// 1. A proposal is committed at most once, and never after it was refused. One that is proved to be lost
///    with its leader goes to the next (`OpenProposals`).
/// 2. Each read token is returned once, as readable or as dropped.
/// 3. Each committed entry is returned once per start and in order.
package struct Replica: Sendable {
    private var node: Node
    private let settings: Settings
    private var backlog: ProposalBacklog
    private var open: OpenProposals
    /// The members that may send a proposal on to the leader of another term than it names.
    private var unbound: Set<MemberID> = []
    private var reading: ReadBatches
    private var snapshots: SnapshotPolicy
    private var lastStatus: Node.Status?
    private var ticks: UInt64 = 0
    /// It only spaces the read rounds out.
    private var time = Duration.zero
    /// What the last heartbeat has told. etcd and releases up to 1.4.0 tell only their commit index.
    private var leaderApplied: LogIndex?
    private var leaderCommit = LogIndex(0)

    package init(_ settings: Settings, start: Node.Start) throws(Node.StartError) {
        node = try Node(settings.node, start: start)
        node.assumeEarlierEntries()
        self.settings = settings
        backlog = ProposalBacklog(limits: settings.limits)
        open = OpenProposals(
            after: node.status.applied, limits: settings.limits, requestID: settings.requestID)
        // The ids of read rounds must differ between starts, because an old answer would name an old index.
        reading = ReadBatches(seed: ~settings.node.seed, limits: settings.limits)
        snapshots = SnapshotPolicy(
            limits: settings.limits, last: settings.lastSnapshot, snapshotCount: settings.snapshotCount)
    }

    /// Handles one event. Its effects are added to `effects`.
    package mutating func handle(_ event: consuming Event, into effects: inout Effects) {
        switch consume event {
        case .tick: tick(into: &effects)
        case .campaign: node.campaign(into: &effects.node)
        case .propose(let entries): propose(entries, into: &effects)
        case .proposeWhileLeading(let term, let entries):
            proposeWhileLeading(term, entries, into: &effects)
        case .proposeConfigurationChange(let tag, let proposal): propose(proposal, tag: tag, into: &effects)
        case .readIndex(let token, let subject, let asker):
            read(token, of: subject, for: asker, into: &effects)
        case .message(let message): step(message, into: &effects)
        case .persisted(let sequence): node.persisted(sequence, into: &effects.node)
        case .applied(let index): node.applied(index, into: &effects.node)
        case .configurationDecided(let index, let change):
            node.configurationDecided(index, change, into: &effects.node)
        case .logRead(let read, let result): node.logRead(read, result, into: &effects.node)
        case .transferLeadership(let member): node.transferLeadership(to: member, into: &effects.node)
        case .handOver(let motive, let heirs): node.handOver(for: motive, among: heirs, into: &effects.node)
        case .unreachable(let member): node.unreachable(member, into: &effects.node)
        case .met(let member, let respectsTerms):
            if respectsTerms { unbound.remove(member) } else { unbound.insert(member) }
        case .snapshotSent(let member, let hasArrived):
            node.snapshotSent(to: member, hasArrived: hasArrived, into: &effects.node)
        case .snapshotted(let id): snapshots.taken(id.index)
        case .snapshotFailed: snapshots.failed(at: ticks)
        case .snapshotDemanded: snapshots.demand()
        case .impeded(let impediment): node.impede(impediment, into: &effects.node)
        case .advanceElection(let ticks): node.advanceElection(by: ticks)
        case .lossSettled: node.settleLoss()
        }
        settle(into: &effects)
    }

    /// As the event `applied`, for callers that handle another event at once: the effects of both are those
    /// of the next one.
    package mutating func applied(_ index: LogIndex) { node.applied(index) }

    /// When `pass` has to be called for a read round. Nil if it need not.
    package var readsDue: Duration? { node.status.leader == nil ? nil : reading.due }

    /// Whether the leader has given this follower a read index that it has not committed yet.
    package var lacksReadIndex: Bool { reading.awaitsCommit && node.status.role != .leader }

    /// Tells the time of a monotonic clock. Without it, one read round follows the other.
    package mutating func pass(to time: Duration, into effects: inout Effects) {
        self.time = time
        if let due = readsDue, due <= time { settle(into: &effects) }
    }

    /// Forgets the entries up to `index` if they are applied. A member that lacks one then gets a snapshot.
    package mutating func forget(through index: LogIndex) {
        if index <= node.status.applied { node.compact(through: index) }
    }

    /// The status of the Raft node.
    package var status: Node.Status { node.status }
    package var configuration: ConfigurationState { node.configuration }
    /// No entry up to this index can be sent to another member any more.
    package var forgotten: LogIndex { node.forgotten }
    package var promises: Promises? { node.promises }
    package var stalemate: Stalemate { node.stalemate }
    /// How far the log of each member is, as this leader knows it.
    package var progress: [Node.MemberProgress] { node.progress }

    /// What `Availability` judges by.
    package var observation: Availability.Observation {
        let status = node.status
        let told = max(leaderApplied ?? leaderCommit, remarks.incomingSnapshot ?? LogIndex(0))
        return Availability.Observation(
            ticksWithoutCluster: node.ticksWithoutCluster,
            leaderApplied: status.role == .leader ? status.applied : told,
            applied: status.applied, bytesAheadOfDisk: node.bytesAheadOfDisk, isSoleVoter: status.isSoleVoter)
    }

    package var remarks: Remarks {
        get { node.remarks }
        set { node.remarks = newValue }
    }

    package var afterLoss: AfterLoss {
        get { node.afterLoss }
        set { node.afterLoss = newValue }
    }

    package func checkInvariants() { node.checkInvariants() }

    private mutating func tick(into effects: inout Effects) {
        ticks += 1
        node.tick(into: &effects.node)
        backlog.expire(at: ticks, refused: &effects.refused)
        open.expire(at: ticks)
        reading.expire(at: ticks, dropped: &effects.droppedReads)
    }

    private mutating func read(
        _ token: UInt64, of subject: ReadSubject, for asker: Asker?, into effects: inout Effects
    ) {
        let committed = node.status.committed
        if let index = asker.flatMap({ node.readIndex(confirmedBy: $0) }),
            subject == .leases || index <= committed
        {
            effects.readable.append(ReadState(token: token, index: committed))
        } else {
            reading.ask(token, of: subject, refused: &effects.droppedReads)
        }
    }

    private mutating func propose(_ entries: [ProposedEntry], into effects: inout Effects) {
        invariant(!entries.isEmpty, "A proposal without entries was made.")
        if isApplyingTooSlowly { return effects.refuse(entries, .tooManyRequests) }
        offer(entries, arrival: ticks, into: &effects)
    }

    /// A member that keeps up has as many entries under way as the clients of all members have proposed.
    private var isApplyingTooSlowly: Bool {
        guard remarks.isLeftBehind || remarks.isUnfit else { return false }
        let status = node.status
        return status.committed - status.applied > settings.limits.applyGapMax
    }

    /// Whether proposals have to wait although a leader is known.
    private var isHoldingBack: Bool { node.status.transferee != nil || node.isLeaderFull }

    /// Keeps proposals of another member when this one no longer leads or holds proposals back. The other
    /// member is not told of refused proposals, and its client would wait for the whole timeout.
    private mutating func step(_ message: Message, into effects: inout Effects) {
        let status = node.status
        if case .proposal(let data) = message.payload, status.role != .leader || isHoldingBack {
            let bound = message.term == Term(0) ? nil : message.term
            return backlog.add(forwarded: data, term: bound, at: ticks)
        }
        if case .append(let append) = message.payload { leaderCommit = max(leaderCommit, append.commit) }
        if case .heartbeat = message.payload { leaderApplied = message.remarks.applied }
        node.step(message, into: &effects.node)
    }

    /// 1. A leader's clock finds a lease expired, and its revoke is on the way here.
    /// 2. Meanwhile another member is elected, and the holder renews the lease there.
    /// 3. If the revocation were forwarded like other proposals, it would end a lease that was just renewed.
    ///
    /// For the same reason it does not wait while the leadership is handed over.
    private mutating func proposeWhileLeading(
        _ term: Term, _ entries: [ProposedEntry], into effects: inout Effects
    ) {
        let status = node.status
        guard status.role == .leader, status.term == term, status.transferee == nil else {
            return effects.refuse(entries, .dropped(.noLeader))
        }
        if !settings.limits.isLeaderFirst, isApplyingTooSlowly {
            return effects.refuse(entries, .tooManyRequests)
        }
        let outcome = node.propose(count: entries.count, data: { entries[$0].data }, into: &effects.node)
        if case .dropped(let drop) = outcome { effects.refuse(entries, .dropped(drop)) }
    }

    /// Gives proposals of this member to the leader, or keeps them until there is one.
    private mutating func offer(_ entries: [ProposedEntry], arrival: UInt64, into effects: inout Effects) {
        let status = node.status
        guard let leader = status.leader, !isHoldingBack else {
            return backlog.add(entries, at: arrival, refused: &effects.refused)
        }
        let isBound = unbound.isEmpty || !unbound.contains(leader)
        let outcome = node.propose(
            count: entries.count, data: { entries[$0].data }, boundTo: isBound ? .presentTerm : .anyTerm,
            into: &effects.node)
        if case .dropped(let drop) = outcome { return effects.refuse(entries, .dropped(drop)) }
        // A sole voter has no leader to lose.
        if isBound, !status.isSoleVoter { open.add(entries, term: status.term, arrival: arrival) }
    }

    /// Gives the leader what has waited for one. A proposal of another member that is bound to a term which
    /// this member does not lead is dropped: that member finds it lost, and makes it again.
    private mutating func offerBacklog(_ status: Node.Status, into effects: inout Effects) {
        for batch in backlog.take() {
            switch batch.origin {
            case .local: offer(batch.entries, arrival: batch.arrival, into: &effects)
            case .forwarded(let term?) where term != status.term || status.role != .leader: continue
            case .forwarded:
                _ = node.propose(
                    count: batch.entries.count, data: { batch.entries[$0].data }, into: &effects.node)
            }
        }
    }

    private mutating func propose(_ change: ConfigurationProposal, tag: UInt64, into effects: inout Effects) {
        if case .dropped(let drop) = node.propose(change, into: &effects.node) {
            effects.refused.append(Refusal(tag: tag, reason: .dropped(drop)))
        }
    }

    /// Does what any event may have made possible: proposes waiting and lost entries, begins read rounds,
    /// asks for a snapshot, forgets old entries, and reports a new status.
    private mutating func settle(into effects: inout Effects) {
        if let restore = effects.node.restore { snapshots.received(restore.id.index) }
        let status = node.status
        if !backlog.isEmpty, status.leader != nil, !isHoldingBack {
            offerBacklog(status, into: &effects)
        }
        readOn(status, into: &effects)
        for lost in open.lost(by: effects.node.committed) {
            offer(lost.entries, arrival: lost.arrival, into: &effects)
        }
        if snapshots.isDue(applied: status.applied, at: ticks) {
            effects.snapshotWanted = status.applied
        }
        evictOldEntries(status)
        let newest = node.status
        if let lastStatus, lastStatus == newest { return }
        lastStatus = newest
        effects.status = newest
    }

    /// Begins the read round that is due, and repeats one that was lost.
    private mutating func readOn(_ status: Node.Status, into effects: inout Effects) {
        takeReads(into: &effects)
        guard let leader = status.leader,
            let token = reading.nextRound(leader: .init(leader: leader, term: status.term), at: ticks, time)
        else { return }
        node.readIndex(token, into: &effects.node)
        takeReads(into: &effects)
    }

    private mutating func takeReads(into effects: inout Effects) {
        reading.receive(
            &effects.node.readable, dropped: &effects.node.droppedReads, node.status, into: &effects.readable)
    }

    private mutating func evictOldEntries(_ status: Node.Status) {
        let limits = settings.limits
        let held = status.applied.rawValue - min(status.applied.rawValue, status.first.rawValue)
        if node.logBytes > limits.spareBytesMax {
            node.evict(through: LogIndex(status.applied.rawValue - held / 2))
        } else if held >= limits.catchUpEntries + limits.compactionStride {
            node.evict(through: LogIndex(status.applied.rawValue - limits.catchUpEntries))
        }
    }
}
