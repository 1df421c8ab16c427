/// One member of a Raft group as a value. Every call returns effects and does nothing else.
///
/// Order of reading: this file (state, time, settling), `Node+Receiving` (the term rules), `Node+Elections`,
/// `Node+Following`, `Node+Leading`, `Node+Replicating`, `Node+CatchUp`, `Node+Reading`, `Node+Membership`,
/// `Node+Receipts`, `Node+DurableIndex`, `Node+Healing`, `Node+LostEntries`.
///
/// Invariants:
/// 1. No message leaves before the term, vote or entries it promises are durable (`Outbox`).
/// 2. A member's own vote and a leader's own entries count only when they are durable.
/// 3. `log` positions as stated there; commit only moves over an entry of the leader's own term by counting.
/// 4. The same calls with the same seed give the same effects: nothing depends on an unordered collection, on
///    a clock or on another generator than `clock.generator`.
///
/// Source: Ongaro, "Consensus: Bridging Theory and Practice" (2014), cited as thesis; docs/protocol/raft.md.
package struct Node: Sendable {
    package enum Role: Sendable {
        case follower, preCandidate, candidate, leader
    }

    package let settings: Settings
    var log: Log
    var term: Term
    var vote: MemberID?
    var role = Role.follower
    var leader: MemberID?
    var clock: ElectionClock
    var roster: Roster
    var outbox = Outbox()
    var leading = LeaderState()
    var receipt = Receipt()
    var reads: ReadRequests
    var applying = Applying()
    /// Once this is set, all messages are ignored.
    var loss: LogLoss?
    /// Set while this member may lack something that it has promised.
    var healing: Healing?
    /// See `Stalemate`.
    var abandonedAfter: LogIndex?
    /// Set while logs that end in this term or before may lack entries which this member has acknowledged.
    var lossThrough: Term?
    /// The driver keeps it up to date while there is no leader.
    package var afterLoss = AfterLoss()
    /// What keeps this member from the work of a leader.
    var impediment: Impediment?
    /// What the driver wants the other members to know.
    package var remarks = Remarks()
    /// The index of a snapshot from an earlier leader, until the present one knows that this member has it.
    var adoptedSnapshot: LogIndex?
    /// The hard state in the newest write that the driver was given.
    var saved: HardState
    /// The status at the end of the last call.
    package internal(set) var status: Status

    package init(_ settings: Settings, start: Start) throws(StartError) {
        let origin = try Origin(start)
        self.settings = settings
        log = origin.log
        term = origin.term
        vote = origin.vote
        saved = origin.saved
        reads = ReadRequests(waitingMax: settings.limits.waitingReadsMax)
        let window = Inflights(
            countMax: settings.limits.inflightMessagesMax, bytesMax: settings.limits.inflightBytesMax)
        roster = Roster(origin.configuration, window: window, next: origin.log.last + 1)
        clock = ElectionClock(seed: settings.seed)
        status = Status(
            term: origin.term, role: .follower, leader: nil, committed: origin.log.committed,
            applied: origin.log.applied, transferee: nil, hasOfferedLeadership: false,
            isSoleVoter: origin.configuration.isSoleVoter(settings.id), first: origin.log.first,
            last: origin.log.last, durable: min(origin.log.committed, origin.log.persisted))
        if case .restart(let restart) = start {
            (clock.quietTicks, lossThrough) = (settings.quietTicks, restart.lossThrough)
            healing = restart.amnesia.map { Healing($0, restart.remains, term: origin.term) }
            status.healing = healingStage
        }
        clock.redraw(electionTicks: settings.electionTicks, isAlone: isSoleVoter)
        // A member that is the only voter disturbs nobody, so it does not wait before its election.
        if isSoleVoter { clock.sinceContact = settings.electionTicks - 1 }
    }

    /// One tick of the driver's clock has passed.
    package mutating func tick(into effects: inout Effects) {
        clock.sinceContact += 1
        clock.sinceCluster += 1
        if clock.quietTicks > 0 { clock.quietTicks -= 1 }
        if healing != nil { tickHealing() }
        if role == .leader {
            tickLeader()
        } else if clock.sinceContact >= clock.timeout, canCampaign {
            clock.sinceContact = 0
            campaign(settings.isPreVoting ? .preElection : .election)
        }
        // A new commit index alone causes no write. It is written with the next one, or at a tick.
        applying.isCommitWriteDue = true
        settle(into: &effects)
    }

    /// Starts an election now, if this member may.
    package mutating func campaign(into effects: inout Effects) {
        if role != .leader, canCampaign { campaign(settings.isPreVoting ? .preElection : .election) }
        settle(into: &effects)
    }

    /// Counts `ticks` as passed without a leader, for a member that starts beside live ones
    /// (initial-election-tick-advance); at most one less than begins an election.
    package mutating func advanceElection(by ticks: UInt64) {
        invariant(
            ticks < settings.electionTicks,
            "\(ticks) ticks were skipped, but an election begins after \(settings.electionTicks).")
        clock.sinceContact = max(clock.sinceContact, ticks)
    }

    /// The write numbered `sequence`, and all before it, are durable.
    package mutating func persisted(_ sequence: WriteSequence, into effects: inout Effects) {
        if let last = outbox.persisted(sequence) {
            log.markPersisted(through: last)
            receipt.waitingCount = 0
            if role == .leader { acknowledgeOwn() } else { commitWithLeader() }
        }
        if let metadata = applying.takeRestore(durable: outbox.durable) {
            // Entries that were given out before and that nobody has taken yet are part of the snapshot.
            effects.committed.removeAll(keepingCapacity: true)
            effects.restore = metadata
        }
        for message in outbox.release(into: &effects.messages) { receive(message) }
        if let snapshot = applying.postponedSnapshot.take(), loss == nil { receive(snapshot) }
        settle(into: &effects)
    }

    /// The state machine has applied everything up to `index`.
    package mutating func applied(_ index: LogIndex, into effects: inout Effects) {
        applied(index)
        settle(into: &effects)
    }

    /// The same for a driver that makes another call at once. The effects of that call include those of this
    /// one.
    package mutating func applied(_ index: LogIndex) {
        // A configuration change is applied once it is decided, and that call may come later than this one.
        if let undecided = applying.undecided, index >= undecided {
            markApplied(LogIndex(undecided.rawValue - 1))
        } else {
            markApplied(index)
        }
    }

    /// Drops the entries up to `index`, as far as they are applied and durable. Followers that need one of
    /// them get a snapshot.
    package mutating func compact(through index: LogIndex) {
        evict(through: index)
        log.forget(through: index)
    }

    /// Turns what the call has changed into effects. Every call ends with this.
    mutating func settle(into effects: inout Effects) {
        if let loss { effects.loss = loss }
        if healing != nil { endHealingIfWhole() }
        if role == .leader { startReadRound() }
        stageWrite(into: &effects.write)
        outbox.flush(into: &effects.messages)
        emitCommitted(into: &effects.committed)
        reads.drain(readable: &effects.readable, dropped: &effects.droppedReads)
        if !leading.logReads.isEmpty {
            effects.logReads += leading.logReads
            leading.logReads.removeAll(keepingCapacity: true)
        }
        if !applying.taken.isEmpty {
            effects.configurations.append(contentsOf: applying.taken)
            applying.taken.removeAll(keepingCapacity: true)
        }
        refreshStatus()
    }

    private mutating func stageWrite(into write: inout Write) {
        let hardState = HardState(term: term, vote: vote, commit: log.committed)
        let hasBallot = hardState.term != saved.term || hardState.vote != saved.vote
        let hasLog = log.written < log.last || applying.isRestoreUnwritten
        let hasCommit = applying.isCommitWriteDue && hardState.commit != saved.commit
        applying.isCommitWriteDue = false
        guard hasBallot || hasLog || hasCommit else { return }
        write.sequence = outbox.issue(hasBallot: hasBallot, hasLog: hasLog, last: log.last)
        if let metadata = applying.markRestoreWritten(in: write.sequence) { write.restart(at: metadata) }
        write.append(log.entries(log.written + 1, through: log.last))
        log.markWritten()
        if hardState != saved { write.hardState = hardState }
        saved = hardState
        write.mustSync = write.mustSync || hasBallot || hasLog
    }

    /// A committed entry is durable on a majority, so it need not be so here. But a snapshot has to take its
    /// place in the order of the WAL, and a healing ends by what is applied.
    var mayApplyAheadOfDisk: Bool {
        applying.restore == nil && applying.postponedSnapshot == nil && healing == nil
    }

    private mutating func emitCommitted(into committed: inout [Entry]) {
        let upper = log.committed <= log.persisted || mayApplyAheadOfDisk ? log.committed : log.persisted
        guard log.emitted < upper, applying.undecided == nil else { return }
        let room = settings.limits.applyingBytesMax - applying.bytes
        let run = log.emittable(through: upper, bytesMax: room, atLeastOne: applying.bytes == 0)
        guard run.last > log.emitted else { return }
        committed.append(contentsOf: log.entries(log.emitted + 1, through: run.last))
        log.markEmitted(through: run.last)
        applying.bytes += run.bytes
        if run.endsAtChange { applying.undecided = run.last }
    }

    mutating func markApplied(_ index: LogIndex) {
        if let restore = applying.restore {
            // The effects from before the snapshot no longer matter.
            if index < restore.id.index { return }
            applying.restore = nil
        }
        if index <= log.applied { return }
        let size = log.markApplied(through: index)
        applying.bytes = max(0, applying.bytes - size)
        if role == .leader { leaveJointByItself() }
    }
}

/// The time for elections, in ticks, and the generator for their timeouts.
struct ElectionClock {
    /// The ticks since the last message of the leader; on a leader, since it last checked for a quorum.
    var sinceContact: UInt64 = 0
    var sinceHeartbeat: UInt64 = 0
    /// The ticks since this member has heard a leader, or has led a quorum that responds. No election resets
    /// them.
    var sinceCluster: UInt64 = 0
    /// What is left of `Node.Settings.quietTicks`.
    var quietTicks: UInt64 = 0
    /// A new election begins at this; in `electionTicks..<2 * electionTicks`.
    private(set) var timeout: UInt64 = 0
    private var generator: SeededGenerator

    init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    /// Draws another timeout, so that two candidates do not split the votes for ever (Raft §5.2).
    mutating func redraw(electionTicks: UInt64, isAlone: Bool) {
        timeout = isAlone ? electionTicks : electionTicks + generator.below(electionTicks)
    }
}

/// The state that only a leader has. It is new in every term.
struct LeaderState {
    var transferee: MemberID?
    /// True when another member was asked to take over. The message may arrive long after the transfer was
    /// given up.
    var hasOfferedLeadership = false
    /// No configuration change is appended while one up to here may be unapplied.
    var pendingConfigurationIndex = LogIndex(0)
    /// The ticks for which entries have waited and none was committed.
    var uncommittedTicks: UInt64 = 0
    /// A follower may have committed the entries up to here (`Remarks.durable`).
    var toldDurable = LogIndex(0)
    var search = SuccessorSearch()
    /// The reads that the present call has asked for.
    var logReads: [LogRead] = []
}

/// What the state machine was given and has not answered yet.
struct Applying {
    /// The bytes of entries handed out and not applied.
    var bytes = 0
    /// The configuration change that must be decided before the entries behind it are given out.
    var undecided: LogIndex?
    /// A received snapshot until it is installed.
    var restore: SnapshotMetadata?
    /// A snapshot message that waits until the entries that were given out are durable.
    var postponedSnapshot: Message?
    var isCommitWriteDue = false
    /// True while a follower takes no entries, because too many are not applied or not durable.
    var isFull = false
    var taken: [ConfigurationTaken] = []
    private(set) var isRestoreUnwritten = false
    private var restoreWrite: WriteSequence?

    mutating func begin(restore metadata: SnapshotMetadata) {
        restore = metadata
        isRestoreUnwritten = true
        restoreWrite = nil
        bytes = 0
        undecided = nil
    }

    /// The snapshot that this write must carry, once.
    mutating func markRestoreWritten(in sequence: WriteSequence) -> SnapshotMetadata? {
        if !isRestoreUnwritten { return nil }
        isRestoreUnwritten = false
        restoreWrite = sequence
        return restore
    }

    /// The snapshot to install, once, as soon as its write is durable.
    mutating func takeRestore(durable: WriteSequence) -> SnapshotMetadata? {
        guard let write = restoreWrite, write <= durable else { return nil }
        restoreWrite = nil
        return restore
    }
}
