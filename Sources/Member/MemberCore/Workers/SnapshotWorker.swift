import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Replication
import Store

/// Decides when a `.snap` file is written, which member gets which file, and which files are removed.
///
///     wanted ──▶ flushForSnapshot ──▶ flushed ──▶ file written ──▶ journal records it ──▶ recorded
///       ──▶ older files purged, replica told, peers that waited answered
///
/// The order matters (docs/architecture.md): the file is complete, synced and renamed before the log records
/// it, and recorded before older files are removed.
///
/// While `isFileDue` the driver writes a file (`SnapshotWriter.dump`, `SnapshotPace`), and reports it by
/// `saved` or `failed`. The worker takes inputs meanwhile.
package struct SnapshotWorker {
    /// The largest share of one processor core that snapshots may use while nothing waits for them.
    private static let processorShare = PacedWork.Urgency.routine.rawValue
    /// A new file may itself have an eighth of dead records, so with less every snapshot might begin one.
    private static let growthOnShortVolume = 1.25

    package private(set) var directory: SnapshotDirectory
    private let snapshotsMax: Int
    let logger: Logger
    private var peers: PeerSnapshots
    private var filesDue = 0
    /// When the present turn began to verify a whole file, and the earliest time at which one does so again.
    private var verificationBegan: Instant?
    private var verificationDue = Instant(nanoseconds: .min)
    package private(set) var isStopping = false
    /// Whether the log has recorded a snapshot. From then on it may lack its beginning, and the database can
    /// only be rebuilt from a file. That of an etcd, which a takeover finds, holds no keys.
    package var isFileNeeded = false
    /// That of the member's state.
    package var history: () -> History? = { nil }
    /// Without it, snapshots follow --snapshot-count whatever the load and the free space are.
    package var watch: VolumeWatch?
    /// True from the time a snapshot is asked for until it is recorded or has failed.
    private var isUnderWay = false

    /// `newest` is the newest file the log has recorded. `snapshotsMax` files are kept; 0 keeps all.
    package init(directory: SnapshotDirectory, newest: SnapshotMetadata?, snapshotsMax: Int, logger: Logger) {
        self.directory = directory
        self.directory.limitGrowth(maxSnapshots: snapshotsMax)
        self.snapshotsMax = snapshotsMax
        self.logger = logger
        peers = PeerSnapshots(newest: newest)
    }

    package var isFileDue: Bool { filesDue > 0 && !isStopping }

    /// The snapshot to whose file the next one may be appended.
    package var base: EntryID? { peers.newest?.id }

    /// Whether another member waits for the next file.
    package var isAwaited: Bool { peers.isAwaited }

    package mutating func take(_ input: SnapshotInput, at now: Instant, into outbox: inout Outbox) {
        switch input {
        case .wanted:
            isUnderWay = true
            outbox.send(.flushForSnapshot)
        case .flushed: filesDue += 1
        case .recorded(let metadata):
            isUnderWay = false
            // This is sent first, because it ends all earlier demands.
            outbox.send(.replica(.event(.snapshotted(metadata.id))))
            take(metadata, into: &outbox)
        case .received(let metadata): take(metadata, into: &outbox)
        case .wantedForPeer(let want): take(want, at: now, into: &outbox)
        case .damaged(let file): setAside(file, into: &outbox)
        case .sent(let member): peers.sent(to: member)
        case .stop: isStopping = true
        }
    }

    /// Has to be called after the inputs of a turn.
    package mutating func endTurn(at now: Instant) {
        guard let began = verificationBegan.take() else { return }
        let period = Double(now.nanoseconds - began.nanoseconds) / Self.processorShare
        verificationDue = Instant(nanoseconds: began.nanoseconds + Int64(period))
    }

    /// Makes room on the volume, and decides whether the next snapshot comes early or late. Has to be called
    /// after each `VolumeWatch.interval`, also while a file is written.
    package mutating func look(into outbox: inout Outbox) {
        let (base, held, isWriting) = (base, peers.held, isUnderWay)
        watch?.look(base: base, held: held, isWriting: isWriting)
        switch watch?.survey?.data.nextFile {
        case .new where snapshotsMax > 0: directory.growthMax = Self.growthOnShortVolume
        case .appended: directory.growthMax = nil
        default: directory.limitGrowth(maxSnapshots: snapshotsMax)
        }
        guard watch?.timing == .early, !isUnderWay else { return }
        isUnderWay = true
        logger.info("a snapshot is taken early, because the volume is short of space")
        outbox.send(.replica(.event(.snapshotDemanded)))
    }

    /// Undoes what others have done to the directory, and has a snapshot made if one is needed and there is
    /// none. Has to be called at the start, and then now and again. Returns the number of damaged snapshots
    /// that are kept.
    package mutating func inspect(into outbox: inout Outbox) -> Int {
        do throws(JournalError) {
            for path in try directory.takeBack() {
                logger.warning(
                    "another program has renamed a snapshot; it has its name again",
                    metadata: ["path": "\(path)"])
            }
            if let base, try !directory.snapshots().contains(base) {
                logger.warning(
                    "snapshot is missing; a new one is made",
                    metadata: ["path": "\(directory.path(of: base))"])
                peers.forgetNewest()
            }
            if base == nil, isFileNeeded { outbox.send(.replica(.event(.snapshotDemanded))) }
            return try directory.damaged().count
        } catch {
            logger.error("failed to inspect the snapshots", metadata: ["error": "\(describe(error))"])
            return 0
        }
    }

    /// The file that was due is complete on disk.
    package mutating func saved(_ summary: SnapshotSummary, cost: SnapshotCost, into outbox: inout Outbox) {
        filesDue -= 1
        if let damage = cost.damage {
            logger.warning(
                "the last snapshot cannot be used; a whole one was written",
                metadata: ["error": "\(describe(damage))"])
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

    /// The file that was due could not be written.
    package mutating func failed(_ error: any Error, into outbox: inout Outbox) {
        (filesDue, isUnderWay) = (filesDue - 1, false)
        logger.error("failed to save snapshot", metadata: ["error": "\(error)"])
        outbox.send(.replica(.event(.snapshotFailed)))
        for member in peers.failed() { outbox.send(.replica(.snapshotForPeer(.failed(member)))) }
    }

    /// Gives a recorded file to the members that wait for it, and removes older files.
    private mutating func take(_ metadata: SnapshotMetadata, into outbox: inout Outbox) {
        let verdict = peers.recorded(metadata)
        isFileNeeded = true
        purge()
        look(into: &outbox)
        if let newest = peers.newest {
            for member in verdict.served { give(newest, to: member, into: &outbox) }
        }
        for member in verdict.refused { outbox.send(.replica(.snapshotForPeer(.failed(member)))) }
        if peers.isAwaited { outbox.send(.replica(.event(.snapshotDemanded))) }
    }

    private mutating func take(_ want: PeerSnapshots.Want, at now: Instant, into outbox: inout Outbox) {
        if let newest = peers.newest, let fault = fault(of: newest.id, for: want.member, at: now) {
            logger.warning(
                "snapshot cannot be sent; a new one is made",
                metadata: ["path": "\(directory.path(of: newest.id))", "error": "\(fault)"])
            peers.forgetNewest()
        }
        // With the file before a deferred snapshot, the member would have to replay all of the long WAL.
        var want = want
        want.reaching = max(want.reaching, watch?.overdue ?? want.reaching)
        if let file = peers.take(want) { return give(file, to: want.member, into: &outbox) }
        outbox.send(.replica(.event(.snapshotDemanded)))
    }

    /// Has a new snapshot made if the damaged one is the newest or shares its file, so that the database can
    /// be rebuilt.
    private mutating func setAside(_ file: EntryID, into outbox: inout Outbox) {
        do throws(JournalError) { try directory.setAside(file) } catch {
            logger.error("failed to set a snapshot aside", metadata: ["error": "\(describe(error))"])
        }
        guard let base, base == file || !directory.isPrivate(directory.path(of: base)) else { return }
        peers.forgetNewest()
        outbox.send(.replica(.event(.snapshotDemanded)))
    }

    private func give(_ file: SnapshotMetadata, to member: MemberID, into outbox: inout Outbox) {
        outbox.send(.replica(.snapshotForPeer(.ready(member, path: directory.path(of: file.id), file))))
    }

    /// Returns why a file cannot be sent, or nil if no reason is found. A damaged file is set aside.
    ///
    /// The receiver verifies what it gets. So the whole file is read here only after a transfer has failed,
    /// and for no more than `processorShare` of the time, because transfers can fail many times a second.
    private mutating func fault(of file: EntryID, for member: MemberID, at now: Instant) -> String? {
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
            return choice.rejected.first.map { describe($0.reason) } ?? "it is missing"
        } catch {
            return describe(error)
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
            logger.error("failed to purge snapshots", metadata: ["error": "\(describe(error))"])
        }
    }
}
