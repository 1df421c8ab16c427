import Journal
import Logging
import MVCC
import Net
import Raft
import Replication
import Services
import Store

/// The work of the apply thread: applies committed entries to the state machine, and tells the event loops
/// the answers and the new revision.
///
/// Each event loop gets one message per turn, after the new state can be read. The applied index is published
/// in `MemberStatus`. Decisions on changes of the configuration are sent to the replica at once.
struct ApplyWorker: ~Copyable {
    private let machine: StateMachine
    private let lessor: Lessor
    private let localID: MemberID
    private let switchboard: Switchboard
    private let status: MemberStatus
    private let flushing: FlushDemand
    private let electionTimeout: Duration
    private let fatal: FatalError
    private let snapshots: SnapshotDirectory
    private var metrics: ApplyMetrics
    private let log: StateLog
    private var results = ApplyResults()
    private var batches: [AppliedBatch]
    /// A bit for each element of `batches` that is not empty.
    private var owed: UInt64 = 0
    private var waiting: [ReadState] = []
    /// When the last entries were applied.
    private var lastApplied = MonotonicTime(nanoseconds: 0)
    private var told = LogIndex(0)
    private var bytesSinceTold = 0
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var inputs: [ApplyInput] = []
    private(set) var isStopping = false

    private static let tellEntries: UInt64 = 1000
    private static let tellBytes = 1 << 20

    init(
        machine: StateMachine, lessor: Lessor, localID: MemberID, switchboard: Switchboard,
        status: MemberStatus, flushing: FlushDemand, electionTimeout: Duration,
        fatal: FatalError, snapshots: SnapshotDirectory, metrics: ApplyMetrics,
        log: StateLog
    ) {
        self.machine = machine
        self.lessor = lessor
        self.localID = localID
        self.switchboard = switchboard
        self.status = status
        self.flushing = flushing
        self.electionTimeout = electionTimeout
        self.fatal = fatal
        self.snapshots = snapshots
        self.metrics = metrics
        self.log = log
        batches = Array(repeating: AppliedBatch(), count: RequestIDs.loopsMax)
    }

    /// Drains the mailbox, applies every input, then sends the answers.
    mutating func turn() {
        var inputs: [ApplyInput] = []
        swap(&inputs, &self.inputs)
        switchboard.apply.drain(into: &inputs)
        let applied = apply(inputs)
        inputs.removeAll(keepingCapacity: true)
        swap(&inputs, &self.inputs)
        answer()
        tell(applied)
    }

    /// Applies these inputs directly, without the mailbox. The message for the given event loop is returned;
    /// those for other loops are sent to their mailboxes.
    mutating func turn(for inputs: [ApplyInput], answering loop: Int) -> AppliedBatch {
        let applied = apply(inputs)
        var batch = AppliedBatch()
        swap(&batch, &batches[loop])
        batch.applied = lastApplied
        owed &= ~(1 << loop)
        answer()
        tell(applied)
        return batch
    }

    /// Applies the inputs and returns the last applied index, or nil if no entry was among them.
    private mutating func apply(_ inputs: [ApplyInput]) -> LogIndex? {
        var applied: LogIndex?
        for input in inputs {
            switch input {
            case .committed(let entries, let time):
                apply(entries, committed: time)
                applied = entries.last?.index ?? applied
            case .restore(let metadata):
                restore(metadata)
                applied = metadata.id.index
            case .readable(let readers): waiting += readers
            case .stop: isStopping = true
            }
        }
        releaseReaders()
        return applied
    }

    private mutating func tell(_ applied: LogIndex?) {
        guard let applied else { return }
        tellReplica(applied)
        flushing.applied()
    }

    /// The replica reads the published index at every turn and tick. It is woken only when it may wait for
    /// it: it sends at most 4 MiB of entries ahead of the applied index, and refuses proposals at 5000
    /// entries.
    private mutating func tellReplica(_ applied: LogIndex) {
        let isNews = applied >= told + Self.tellEntries
        guard isNews || bytesSinceTold >= Self.tellBytes else { return }
        told = applied
        bytesSinceTold = 0
        switchboard.replicaBell.ring()
    }

    private mutating func apply(_ entries: [Entry], committed: MonotonicTime) {
        let now = MonotonicTime.now()
        results.removeAll()
        for entry in entries { bytesSinceTold += entry.data.count }
        let before = machine.keyspace.currentRevision
        do throws(ApplyError) {
            try machine.apply(entries, at: .nanoseconds(now.nanoseconds), into: &results)
        } catch {
            guard case .keyspace(let error) = error else { fatal("\(error)") }
            // No request and no number of readers causes this error: the disk has failed, or a record is
            // damaged.
            fatal(
                "the database could not be read: \(describe(error)). Check the disk and start the member "
                    + "again; if the database is damaged, replace the member")
        }
        if let last = entries.last { status.publishApplied(last.index) }
        for place in results.replies.indices { results.replies[place].committed = committed.nanoseconds }
        for reply in results.replies {
            owe(RequestIDs.loop(of: reply.id)) { $0.replies.append(reply) }
        }
        for decision in results.configurations {
            let event = Replica.Event.configurationDecided(decision.index, decision.change)
            switchboard.deliver(.event(event), to: switchboard.replica)
        }
        if results.configurations.contains(where: { $0.change != nil }) {
            switchboard.deliver(.membershipChanged, to: switchboard.peers)
        }
        for entry in results.leaderEntries where status.reached(entry.term, localID: localID) {
            lessor.promote(extending: electionTimeout, at: .nanoseconds(now.nanoseconds))
            // 1. The term is reached. 2. The replica steps down and demotes. 3. The promotion above.
            if !status.leads(entry.term, localID: localID) { lessor.demote() }
        }
        let revision = machine.keyspace.currentRevision
        if revision != before { show(revision) }
        let machine = machine  // the metrics are changed meanwhile, and are a part of self as it is
        lastApplied = .now()
        let nanoseconds = lastApplied.nanoseconds - now.nanoseconds
        metrics.applied(entries, nanoseconds: nanoseconds, results.replies, &machine.counts)
        if !results.events.isEmpty { for event in results.events { log.report(event) } }
    }

    /// Replaces the state by that of a received snapshot and tells the replica at once, which holds back
    /// later entries until then.
    private mutating func restore(_ metadata: SnapshotMetadata) {
        let path = snapshots.path(of: metadata.id)
        let began = MonotonicTime.now()
        metrics.restores(true)
        log.logger.info(
            "applying snapshot",
            metadata: [
                "current-applied-index": .stringConvertible(status.appliedIndex.rawValue),
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "incoming-leader-snapshot-term": .stringConvertible(metadata.id.term.rawValue),
            ])
        do throws(SnapshotLoadError) {
            let received = try ReceivedState.read(path, metadata, beside: machine.keyspace.environment)
            do throws(StoredState.LoadError) { try machine.restore(received) } catch { throw .state(error) }
        } catch {
            fatal(
                "snapshot \(path) could not be installed: \(describe(error)). Check the disk and its "
                    + "free space, and start the member again")
        }
        let time = MonotonicTime.now() - began
        metrics.restores(false, after: time)
        log.logger.info(
            "applied snapshot",
            metadata: [
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "took": .stringConvertible(time),
            ])
        status.publishApplied(metadata.id.index)
        told = metadata.id.index
        bytesSinceTold = 0
        switchboard.replicaBell.ring()
        switchboard.deliver(.received(metadata), to: switchboard.snapshot)
        switchboard.deliver(.restored, to: switchboard.housekeeper)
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
        let reached = machine.consistentIndex
        waiting.removeAll { reader in
            guard reader.index <= reached else { return false }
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

    private mutating func answer() {
        while owed != 0 {
            let loop = owed.trailingZeroBitCount
            owed &= owed - 1
            var batch = AppliedBatch()
            swap(&batch, &batches[loop])
            batch.applied = lastApplied
            if let mailbox = switchboard.mailbox(loop: loop) {
                switchboard.deliver(.applied(batch), to: mailbox)
            }
        }
    }
}
