import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Recovery
import Replication
import Store
import Time

/// Makes checkpoints, and decides which of them get a `.snap` file, which member gets which file, and which
/// files are removed.
///
///     wanted ──▶ flushForSnapshot ──▶ flushed ──▶ file written, or left out ──▶ journal records it
///       ──▶ recorded ──▶ older files purged, replica told, peers that waited answered
///
/// The order matters (docs/architecture.md): the database is synced, and a file is complete, before the log
/// records the checkpoint, and that comes before older files are removed. A file that was left out is made up
/// when the `VolumeWatch` allows it.
///
/// While `isDue` the driver calls `leaveOut` unless the worker `wantsFile`. Otherwise it writes one
/// (`SnapshotWriter.dump`, `SnapshotPace`), and reports it by `saved`, `gaveUp` or `failed`. The worker takes
/// inputs meanwhile.
package struct SnapshotWorker {
    /// The largest share of one processor core that snapshots may use while nothing waits for them.
    private static let processorShare = PacedWork.Urgency.routine.rawValue

    package private(set) var directory: SnapshotDirectory
    private let snapshotsMax: Int
    let logger: Logger
    private var peers: PeerSnapshots
    private var dueCount = 0
    /// The last position that the WAL has recorded and the database has reached.
    package private(set) var checkpoint: LogIndex
    /// The snapshot whose file is complete, and waits for its record.
    private var unrecorded: EntryID?
    /// When the present turn began to verify a whole file, and the earliest time at which one does so again.
    private var verificationBegan: MonotonicTime?
    private var verificationDue = MonotonicTime(nanoseconds: .min)
    package private(set) var isStopping = false
    /// That of the member's state.
    package var history: () -> History? = { nil }
    /// Without it, each checkpoint gets a file whatever the load and the free space are.
    package private(set) var watch: VolumeWatch?
    /// True from the time a snapshot is asked for until it is recorded or has failed.
    private var isUnderWay = false

    /// `newest` is the newest file the log has recorded. `snapshotsMax` files are kept; 0 keeps all.
    package init(
        directory: SnapshotDirectory, checkpoint: LogIndex, newest: SnapshotMetadata?, snapshotsMax: Int,
        watch: VolumeWatch?, logger: Logger
    ) {
        (self.checkpoint, self.watch) = (checkpoint, watch)
        watch?.backlogs.status.publish(checkpoint: checkpoint)
        self.directory = directory
        self.directory.limitGrowth(maxSnapshots: snapshotsMax)
        self.snapshotsMax = snapshotsMax
        self.logger = logger
        peers = PeerSnapshots(newest: newest)
    }

    package var isDue: Bool { dueCount > 0 && !isStopping }

    package var wantsFile: Bool { peers.isAwaited || watch?.allowsFile != false }

    /// Whether the file that is being written has to be given up.
    package var mustGiveUp: Bool { !peers.isAwaited && watch?.isFileInTheWay == true }

    /// The snapshot to whose file the next one may be appended. Inlined into the driver, it crashes Swift
    /// 6.3.1.
    @inline(never) package var base: EntryID? { peers.newest?.id }

    /// Whether another member waits for the next file.
    package var isAwaited: Bool { peers.isAwaited }

    package mutating func take(_ input: SnapshotInput, at now: MonotonicTime, into outbox: inout Outbox) {
        switch input {
        case .wanted:
            isUnderWay = true
            outbox.send(.flushForSnapshot)
        case .flushed: dueCount += 1
        case .recorded(let metadata):
            isUnderWay = false
            // This is sent first, because it ends all earlier demands.
            outbox.send(.replica(.event(.snapshotted(metadata.id))))
            take(metadata, hasFile: unrecorded.take() == metadata.id, into: &outbox)
        case .received(let metadata): take(metadata, hasFile: true, into: &outbox)
        case .wantedForPeer(let want): take(want, at: now, into: &outbox)
        case .damaged(let file): setAside(file, into: &outbox)
        case .sent(let member): peers.sent(to: member)
        case .stop: isStopping = true
        }
    }

    /// Has to be called after the inputs of a turn.
    package mutating func endTurn(at now: MonotonicTime) {
        guard let began = verificationBegan.take() else { return }
        let period = Double(now.nanoseconds - began.nanoseconds) / Self.processorShare
        verificationDue = MonotonicTime(nanoseconds: began.nanoseconds + Int64(period))
    }

    /// Makes room on the volume, and asks for a checkpoint if one is needed before --snapshot-count brings
    /// it. Has to be called after each `VolumeWatch.interval`, also while a file is written.
    package mutating func look(into outbox: inout Outbox) {
        let (base, held) = (base, peers.held)
        watch?.look(base: base, held: held)
        if let base, watch?.hasLost(base) == true { forget(missing: base) }
        directory.limitGrowth(maxSnapshots: snapshotsMax)
        if let growth = watch?.growthMax { directory.growthMax = min(directory.growthMax, growth) }
        guard !isUnderWay else { return }
        if watch?.wantsCheckpoint == true {
            logger.info("a snapshot is taken early, because the volume is short of space")
        } else if watch?.isResting == true || !(peers.isAwaited || mayMakeUpFile) {
            return
        }
        isUnderWay = true
        outbox.send(.replica(.event(.snapshotDemanded)))
    }

    /// The state of a member that heals is not proved yet.
    private var mayMakeUpFile: Bool {
        guard let watch, base?.index ?? LogIndex(0) < checkpoint else { return false }
        return watch.allowsFile && watch.backlogs.status.checkpoint != nil
    }

    /// Undoes what others have done to the directory. Has to be called at the start, and then now and again.
    /// Returns the number of damaged snapshots that are kept.
    package mutating func inspect() -> Int {
        do throws(JournalError) {
            for path in try directory.takeBack() {
                logger.warning(
                    "another program has renamed a snapshot; it has its name again",
                    metadata: ["path": "\(path)"])
            }
            if let base, try !directory.snapshots().contains(base) { forget(missing: base) }
            return try directory.damaged().count
        } catch {
            logger.error("failed to inspect the snapshots", metadata: ["error": "\(error)"])
            return 0
        }
    }

    /// Somebody has deleted the newest file, or the member has purged it for its space.
    private mutating func forget(missing base: EntryID) {
        logger.warning(
            "snapshot is missing; a new one is made", metadata: ["path": "\(directory.path(of: base))"])
        peers.forgetNewest()
    }

    /// The file that was due is complete on disk.
    package mutating func saved(_ summary: SnapshotSummary, cost: SnapshotCost, into outbox: inout Outbox) {
        (dueCount, unrecorded) = (dueCount - 1, summary.metadata.id)
        if let damage = cost.damage {
            logger.warning(
                "the last snapshot cannot be used; a whole one was written",
                metadata: ["error": "\(damage)"])
        }
        logger.info(
            "saved snapshot",
            metadata: [
                "snapshot-index": .stringConvertible(summary.metadata.id.index.rawValue),
                "records": .stringConvertible(summary.recordCount),
                "bytes": .stringConvertible(summary.fileSize), "path": "\(summary.path)",
                "written-bytes": .stringConvertible(cost.writtenSize),
            ])
        outbox.send(.replica(.record(summary.metadata)))
    }

    /// Makes the checkpoint that is due without a file.
    package mutating func leaveOut(into outbox: inout Outbox) {
        dueCount -= 1
        guard let environment = watch?.backlogs.keyspace.environment,
            let metadata = try? StoredState.position(in: environment.read())
        else { return fail(into: &outbox) }
        if base?.index == checkpoint {
            logger.info(
                "snapshot files are left out while the load is heavy or the volume is short of space",
                metadata: ["snapshot-index": .stringConvertible(metadata.id.index.rawValue)])
        }
        outbox.send(.replica(.record(metadata)))
    }

    /// The file that was due is removed, because of `mustGiveUp`.
    package mutating func gaveUp(into outbox: inout Outbox) {
        watch?.rest()
        leaveOut(into: &outbox)
    }

    /// The file that was due could not be written. The WAL does not wait for it, unless the database
    /// fails in a way that may pass. Damage stays, and the WAL would fill the volume meanwhile.
    package mutating func failed(_ error: any Error, into outbox: inout Outbox) {
        logger.error("failed to save snapshot", metadata: ["error": "\(error)"])
        for member in peers.failed() { outbox.send(.replica(.snapshotForPeer(.failed(member)))) }
        if error is DiskError || error is JournalError || watch?.isDamaged == true {
            return gaveUp(into: &outbox)
        }
        dueCount -= 1
        fail(into: &outbox)
    }

    private mutating func fail(into outbox: inout Outbox) {
        isUnderWay = false
        outbox.send(.replica(.event(.snapshotFailed)))
    }

    /// Gives a recorded file to the members that wait for it, and removes older files.
    private mutating func take(_ metadata: SnapshotMetadata, hasFile: Bool, into outbox: inout Outbox) {
        checkpoint = max(checkpoint, metadata.id.index)
        watch?.backlogs.status.publish(checkpoint: checkpoint)
        if hasFile {
            let verdict = peers.recorded(metadata)
            purge()
            if let newest = peers.newest {
                for member in verdict.served { give(newest, to: member, into: &outbox) }
            }
            for member in verdict.refused { outbox.send(.replica(.snapshotForPeer(.failed(member)))) }
        }
        look(into: &outbox)
    }

    private mutating func take(_ want: PeerSnapshots.Want, at now: MonotonicTime, into outbox: inout Outbox) {
        if let newest = peers.newest, let fault = fault(of: newest.id, for: want.member, at: now) {
            logger.warning(
                "snapshot cannot be sent; a new one is made",
                metadata: ["path": "\(directory.path(of: newest.id))", "error": "\(fault)"])
            peers.forgetNewest()
        }
        if let file = peers.take(want) { return give(file, to: want.member, into: &outbox) }
        look(into: &outbox)
    }

    /// Has a new snapshot made if the damaged one is the newest or shares its file, so that the database can
    /// be rebuilt.
    private mutating func setAside(_ file: EntryID, into outbox: inout Outbox) {
        do throws(JournalError) { try directory.setAside(file) } catch {
            logger.error("failed to set a snapshot aside", metadata: ["error": "\(error)"])
        }
        guard let base, base == file || !directory.isPrivate(directory.path(of: base)) else { return }
        peers.forgetNewest()
        look(into: &outbox)
    }

    private func give(_ file: SnapshotMetadata, to member: MemberID, into outbox: inout Outbox) {
        outbox.send(.replica(.snapshotForPeer(.ready(member, path: directory.path(of: file.id), file))))
    }

    /// Returns why a file cannot be sent, or nil if no reason is found. A damaged file is set aside.
    ///
    /// The receiver verifies what it gets. So the whole file is read here only after a transfer has failed,
    /// and for no more than `processorShare` of the time, because transfers can fail many times a second.
    private mutating func fault(of file: EntryID, for member: MemberID, at now: MonotonicTime) -> String? {
        let isThorough =
            peers.wasNewestGiven(to: member) && verificationBegan == nil
            && now.nanoseconds >= verificationDue.nanoseconds
        if isThorough { verificationBegan = now }
        do throws(JournalError) {
            let choice = try directory.newest(among: [file], scrutiny: isThorough ? .everything : .ends)
            if choice.snapshot != nil {
                if peers.wasNewestGiven(to: member), !isThorough { return nil }
                return try isOwn(file) ? nil : "it does not show that it is of this cluster"
            }
            return choice.rejected.first.map { "\($0.reason)" } ?? "it is missing"
        } catch {
            return "\(error)"
        }
    }

    /// The name proves nothing, because an earlier cluster may have made a snapshot at the same position.
    private func isOwn(_ file: EntryID) throws(JournalError) -> Bool {
        guard let own = history(), own.isNamed else { return true }
        let contents = try SnapshotContents(path: directory.path(of: file), disk: directory.disk)
        let record = try contents.value(of: MetaKey.stamp, in: Bucket.meta.name)
        guard let stamp = record.flatMap({ HistoryStamp(record: $0, at: file.index.rawValue) }) else {
            return false
        }
        if own.lineage.isKnown { return stamp.lineage == own.lineage }
        return History(lineage: stamp.lineage, origin: stamp.origin).name == own.name
    }

    private func purge() {
        do throws(JournalError) {
            let old = try directory.purge(maxSnapshots: snapshotsMax, held: peers.held)
            for path in try old + directory.purgeDamaged() {
                logger.info("purged", metadata: ["path": "\(path)"])
            }
        } catch {
            logger.error("failed to purge snapshots", metadata: ["error": "\(error)"])
        }
    }
}
