import Backend
import CPlatform
import Journal
import Logging
import MVCC
import MemberCore
import Net
import Raft
import Replication
import Store
import Telemetry

/// The thread that writes `.snap` files: the whole state as of one commit of the database, at most a tenth
/// of one core's time, one file at a time.
///
///     wanted ──▶ forSnapshot (flush) ──▶ flushed ──▶ file written ──▶ journal records it ──▶ recorded
///       ──▶ older files purged, replica told, peers that waited answered
///
/// The order matters (docs/architecture.md): the file is complete, synced and renamed before the log records
/// it, and recorded before older files are removed.
struct SnapshotThread {
    private let environment: Environment
    private let keyspace: Keyspace
    private let directory: SnapshotDirectory
    private let switchboard: Switchboard
    /// The number of files that are kept; 0 keeps all.
    private let snapshotsMax: Int
    private let logger: Logger
    private let metrics: SnapshotMetrics
    private let answerPeer: @Sendable (PeerSnapshot) -> Void
    private var peers: PeerSnapshots
    private var isStopping = false
    /// The time for which the thread has paused while writing the present file.
    private var rested = Duration.zero
    /// The earliest time at which a whole file is verified again.
    private var verificationDue = MonotonicTime.now()

    /// The largest share of one processor core that a snapshot may use.
    private static let processorShare = 0.1
    /// The same while another member waits for the file, because the cluster may need that member for its
    /// majority, or while a compaction waits. Beside busy threads its low priority leaves it less.
    private static let urgentShare = 0.5
    /// The steps by which the priority of the thread is lower than that of the others.
    private static let niceness: Int32 = 5

    /// `newest` is the newest file the log has recorded. `answerPeer` is called on this thread.
    init(
        environment: Environment, keyspace: Keyspace, directory: SnapshotDirectory,
        newest: SnapshotMetadata?, switchboard: Switchboard, snapshotsMax: Int, logger: Logger,
        metrics: SnapshotMetrics, answerPeer: @escaping @Sendable (PeerSnapshot) -> Void
    ) {
        self.environment = environment
        self.keyspace = keyspace
        self.directory = directory
        self.switchboard = switchboard
        self.snapshotsMax = snapshotsMax
        self.logger = logger
        self.metrics = metrics
        self.answerPeer = answerPeer
        peers = PeerSnapshots(newest: newest)
    }

    /// Runs until `stop` arrives, and then abandons an unfinished snapshot.
    mutating func run() {
        platform_thread_stand_back(Self.niceness)
        while !isStopping {
            switchboard.snapshotBell.wait()
            takeInputs()
        }
    }

    private mutating func takeInputs() {
        var batch: [SnapshotInput] = []
        switchboard.snapshot.drain(into: &batch)
        for input in batch {
            switch input {
            case .wanted: switchboard.deliver(.forSnapshot, to: switchboard.flush)
            case .flushed: write()
            case .recorded(let metadata):
                // This is sent first, because it ends all earlier demands.
                switchboard.deliver(.event(.snapshotted(metadata.id)), to: switchboard.replica)
                take(metadata)
            case .received(let metadata): take(metadata)
            case .wantedForPeer(let want): take(want)
            case .sent(let member): peers.sent(to: member)
            case .stop: isStopping = true
            }
        }
    }

    private mutating func write() {
        keyspace.beginDump()
        defer { keyspace.endDump() }
        do {
            let began = MonotonicTime.now()
            guard let summary = try writeFile() else { return }
            let time = MonotonicTime.now() - began
            metrics.saveDuration.observe(time)
            metrics.marshalDuration.observe(time - rested)
            logger.info(
                "saved snapshot",
                metadata: [
                    "snapshot-index": .stringConvertible(summary.metadata.id.index.rawValue),
                    "records": .stringConvertible(summary.recordCount),
                    "bytes": .stringConvertible(summary.fileSize), "path": "\(summary.path)",
                ])
            switchboard.deliver(.record(summary.metadata), to: switchboard.replica)
        } catch {
            logger.error("failed to save snapshot", metadata: ["error": "\(Self.text(of: error))"])
            switchboard.deliver(.event(.snapshotFailed), to: switchboard.replica)
            for member in peers.failed() { answerPeer(.failed(member)) }
        }
    }

    private static func text(of error: any Error) -> String {
        switch error {
        case let error as JournalError: describe(error)
        case let error as BackendError: describe(error)
        default: "\(error)"
        }
    }

    /// Returns nil when the member stops before the file is complete.
    private mutating func writeFile() throws -> SnapshotSummary? {
        rested = .zero
        let transaction = try environment.read()
        guard let metadata = try StoredState.position(in: transaction) else {
            throw BootError("the database has no consistent index yet")
        }
        var writer = try SnapshotWriter(in: directory, metadata: metadata)
        var throttle = Throttle(share: Self.processorShare)
        _ = throttle.pause()
        var failure: JournalError?
        for bucket in Bucket.allCases where !isStopping && failure == nil {
            try transaction.forEach(bucket) { key, value in
                do throws(JournalError) {
                    if try writer.append(bucket: bucket.name, key: key, value: value) {
                        try writer.limitBacklog()
                        let isUrgent = peers.isAwaited || keyspace.isWaitingForDumps
                        throttle.share = isUrgent ? Self.urgentShare : Self.processorShare
                        rest(throttle.pause())
                    }
                } catch {
                    failure = error
                }
                return failure == nil && !isStopping
            }
        }
        if let failure { throw failure }
        return isStopping ? nil : try writer.finish()
    }

    /// Pauses, but ends at once when `stop` arrives.
    private mutating func rest(_ pause: Duration) {
        let end = MonotonicTime.now() + pause
        rested += pause
        while !isStopping, MonotonicTime.now() < end {
            if switchboard.snapshotBell.wait(timeout: end - MonotonicTime.now()) { takeInputs() }
        }
    }

    /// Gives a recorded file to the members that wait for it, and removes older files.
    private mutating func take(_ metadata: SnapshotMetadata) {
        let verdict = peers.recorded(metadata)
        purge()
        if let newest = peers.newest { for member in verdict.served { give(newest, to: member) } }
        for member in verdict.refused { answerPeer(.failed(member)) }
        if peers.isAwaited { switchboard.deliver(.event(.snapshotDemanded), to: switchboard.replica) }
    }

    private mutating func take(_ want: PeerSnapshots.Want) {
        if let newest = peers.newest, let fault = fault(of: newest.id, for: want.member) {
            logger.warning(
                "snapshot cannot be sent; a new one is made",
                metadata: ["path": "\(directory.path(of: newest.id))", "error": "\(fault)"])
            peers.forgetNewest()
        }
        if let file = peers.take(want) { return give(file, to: want.member) }
        switchboard.deliver(.event(.snapshotDemanded), to: switchboard.replica)
    }

    private func give(_ file: SnapshotMetadata, to member: MemberID) {
        answerPeer(.ready(member, path: directory.path(of: file.id), file))
    }

    /// Returns why a file cannot be sent, or nil if no reason is found. A damaged file is set aside.
    ///
    /// The receiver verifies what it gets. So the whole file is read here only after a transfer has failed,
    /// and for no more than `processorShare` of the time, because transfers can fail many times a second.
    private mutating func fault(of file: EntryID, for member: MemberID) -> String? {
        let began = MonotonicTime.now()
        let isThorough = peers.wasNewestGiven(to: member) && began >= verificationDue
        defer {
            if isThorough { verificationDue = began + (MonotonicTime.now() - began) / Self.processorShare }
        }
        do throws(JournalError) {
            let choice = try directory.newest(among: [file], scrutiny: isThorough ? .everything : .ends)
            if choice.snapshot != nil { return nil }
            return choice.rejected.first.map { describe($0.reason) } ?? "it is missing"
        } catch {
            return describe(error)
        }
    }

    private func purge() {
        do throws(JournalError) {
            for path in try directory.purge(maxSnapshots: snapshotsMax, held: peers.held) {
                logger.info("purged", metadata: ["path": "\(path)"])
            }
        } catch {
            logger.error("failed to purge snapshots", metadata: ["error": "\(describe(error))"])
        }
    }
}
