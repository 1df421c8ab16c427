import Backend
import Journal
import MVCC
import Pacing
import Raft
import Recovery
import Replication
import Store
import Time
import Transfer

/// The work of the apply thread: applies committed entries to the state machine, and tells the event loops
/// the answers and the new revision.
///
/// Each event loop gets one message per turn, after the new state can be read. The applied index is published
/// in `MemberStatus`. Decisions on changes of the configuration are sent to the replica at once.
///
/// In a turn the driver calls `take` for each input and then `endTurn`, and delivers the outbox after each
/// call. After the turn it makes the pauses of `Backlogs.pauseOfApply`.
package struct ApplyWorker: ~Copyable {
    /// About the bytes that an entry takes in the WAL beside its data.
    private static let recordOverhead = 32

    package let machine: StateMachine
    private let localID: MemberID
    private let status: MemberStatus
    private let backlogs: Backlogs
    private let electionTimeout: Duration
    private let snapshots: SnapshotDirectory
    private let loaded: LoadedSnapshot
    /// The results of the last committed entries, for the driver's metrics and log.
    package private(set) var results = ApplyResults()
    private var batches: [AppliedBatch]
    /// A bit for each element of `batches` that is not empty.
    private var owed: UInt64 = 0
    private var waiting: [ReadState] = []
    /// The last index that was applied in the present turn, or nil if there is none yet.
    private var reached: LogIndex?
    private var told = LogIndex(0)
    private var bytesSinceTold = 0
    private let tellEntries: UInt64
    private let tellBytes: Int
    package private(set) var isStopping = false

    package init(
        _ settings: MemberSettings, machine: StateMachine, status: MemberStatus, backlogs: Backlogs,
        snapshots: SnapshotDirectory, loaded: LoadedSnapshot = LoadedSnapshot()
    ) {
        self.loaded = loaded
        self.machine = machine
        localID = settings.localID
        self.status = status
        self.backlogs = backlogs
        electionTimeout = settings.electionTimeout
        self.snapshots = snapshots
        tellEntries = settings.replica.limits.applyGapMax / 5
        tellBytes = settings.replica.node.limits.applyingBytesMax / 4
        batches = Array(repeating: AppliedBatch(), count: RequestIDs.loopsMax)
    }

    /// Applies one input. The answers wait for the end of the turn.
    package mutating func take(
        _ input: ApplyInput, at now: MonotonicTime, into outbox: inout Outbox
    ) throws(MemberFailure) {
        switch input {
        case .committed(let entries, let time):
            try apply(entries, committed: time, at: .nanoseconds(now.nanoseconds), into: &outbox)
            reached = entries.last?.index ?? reached
        case .restore(let metadata):
            try restore(metadata, into: &outbox)
            reached = metadata.id.index
        case .readable(let readers): waiting += readers
        case .stop: isStopping = true
        }
    }

    /// Sends the answers. `applied` is the time at which the last entries were applied.
    package mutating func endTurn(applied: MonotonicTime, into outbox: inout Outbox) {
        releaseReaders()
        answer(applied: applied, into: &outbox)
    }

    /// As above, but the answers for the event loop of this number are returned, not sent.
    package mutating func endTurn(
        applied: MonotonicTime, answering loop: Int, into outbox: inout Outbox
    ) -> AppliedBatch {
        releaseReaders()
        let batch = takeBatch(of: loop, applied: applied)
        answer(applied: applied, into: &outbox)
        return batch
    }

    /// The replica reads the published index at every turn and tick. It is woken only when it may wait for
    /// it: it sends at most `applyingBytesMax` of entries ahead of the applied index, and refuses proposals
    /// at `applyGapMax` entries.
    private mutating func tellReplica(_ applied: LogIndex, into outbox: inout Outbox) {
        let isNews = applied >= told + tellEntries
        guard isNews || bytesSinceTold >= tellBytes else { return }
        told = applied
        bytesSinceTold = 0
        outbox.send(.wakeReplica)
    }

    private mutating func apply(
        _ entries: [Entry], committed: MonotonicTime, at now: Duration, into outbox: inout Outbox
    ) throws(MemberFailure) {
        results.removeAll()
        let bytes = entries.reduce(0) { $0 + $1.data.count }
        bytesSinceTold += bytes
        backlogs.pacer.applied(bytes: bytes + entries.count * Self.recordOverhead)
        let (before, compacted) = (machine.keyspace.currentRevision, machine.keyspace.compactedRevision)
        do throws(ApplyError) { try machine.apply(entries, at: now, into: &results) } catch {
            guard case .keyspace(let error) = error else { throw .entryNotApplied(error) }
            throw .databaseNotRead(error)
        }
        if machine.keyspace.compactedRevision != compacted, backlogs.isReplaying {
            backlogs.compactionReplayed()
        }
        if let last = entries.last { status.publishApplied(last.index) }
        for place in results.replies.indices { results.replies[place].committed = committed.nanoseconds }
        for reply in results.replies {
            owe(RequestIDs.loop(of: reply.id)) { $0.replies.append(reply) }
        }
        for decision in results.configurations {
            outbox.send(.replica(.event(.configurationDecided(decision.index, decision.change))))
        }
        if results.configurations.contains(where: { $0.change != nil }) { outbox.send(.membershipChanged) }
        for entry in results.leaderEntries where status.reached(entry.term, localID: localID) {
            machine.lessor.promote(extending: electionTimeout, at: now)
            // 1. The term is reached. 2. The replica steps down and demotes. 3. The promotion above.
            if !status.leads(entry.term, localID: localID) { machine.lessor.demote() }
        }
        let revision = machine.keyspace.currentRevision
        if revision != before { show(revision) }
    }

    /// Replaces the state by that of a received snapshot and tells the replica at once, which holds back
    /// later entries until then.
    private mutating func restore(
        _ metadata: SnapshotMetadata, into outbox: inout Outbox
    ) throws(MemberFailure) {
        let path = snapshots.path(of: metadata.id)
        do throws(SnapshotLoadError) {
            let received = try ReceivedState.read(
                path, loaded: loaded.take(metadata.id), on: snapshots.disk, metadata,
                beside: machine.keyspace.environment)
            do throws(StoredState.LoadError) { try machine.restore(received) } catch { throw .state(error) }
        } catch {
            throw .snapshotNotInstalled(path: path, error)
        }
        backlogs.compactionReplayed()
        status.publishApplied(metadata.id.index)
        told = metadata.id.index
        bytesSinceTold = 0
        outbox.send(.wakeReplica)
        outbox.send(.snapshot(.received(metadata)))
        outbox.send(.membershipChanged)
        outbox.send(.restored)
        // Watchers have to switch to the new state even if no key has changed.
        show(machine.keyspace.currentRevision)
    }

    /// Tells the new revision to the event loops that have watchers; the others are not woken.
    private mutating func show(_ revision: Int64) {
        var hubs = machine.keyspace.hubsToTell
        while hubs != 0 {
            owe(hubs.trailingZeroBitCount) { $0.visible = revision }
            hubs &= hubs - 1
        }
    }

    /// Releases the readers whose index is applied. The index of a reader may be higher than that of the last
    /// entry received, because the replica sends committed entries in bounded portions.
    private mutating func releaseReaders() {
        if waiting.isEmpty { return }
        let applied = machine.consistentIndex
        waiting.removeAll { reader in
            guard reader.index <= applied else { return false }
            let loop = RequestIDs.loop(of: reader.token)
            batches[loop].readable.append(reader.token)
            owed |= 1 << loop
            return true
        }
    }

    private mutating func owe(_ loop: Int, _ add: (inout AppliedBatch) -> Void) {
        owed |= 1 << loop
        add(&batches[loop])
    }

    private mutating func takeBatch(of loop: Int, applied: MonotonicTime) -> AppliedBatch {
        owed &= ~(1 << loop)
        var batch = AppliedBatch()
        swap(&batch, &batches[loop])
        batch.applied = applied
        return batch
    }

    private mutating func answer(applied: MonotonicTime, into outbox: inout Outbox) {
        while owed != 0 {
            let loop = owed.trailingZeroBitCount
            outbox.send(.answers(takeBatch(of: loop, applied: applied), loop: loop))
        }
        guard let index = reached.take() else { return }
        backlogs.reportUnflushed()
        loaded.discard(through: index)
        tellReplica(index, into: &outbox)
        outbox.send(.flushLater)
    }
}
