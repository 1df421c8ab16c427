import Backend
import Journal
import MVCC
import Raft
import Replication
import Store

/// One record of the database as a snapshot file has it.
struct SnapshotRecord {
    var bucket: Bucket
    var key: [UInt8]
    var value: [UInt8]
}

/// The state at one commit of the database, which is being written into a file.
final class SnapshotDraft {
    let metadata: SnapshotMetadata
    let records: [SnapshotRecord]

    init(metadata: SnapshotMetadata, records: [SnapshotRecord]) {
        self.metadata = metadata
        self.records = records
    }
}

/// Does the work of the daemon's snapshot thread: it writes one file at a time, for this member and for those
/// that lag behind.
///
///     wanted ──▶ flush, draft ──▶ written ──▶ recorded in the log ──▶ older ones purged, sent to who waits
extension Member {
    /// The work for the snapshot thread.
    enum SnapshotInput {
        case wanted
        case recorded(SnapshotMetadata)
        case received(SnapshotMetadata)
        case wantedForPeer(PeerSnapshots.Want)
        case sent(to: MemberID)
    }

    func tell(_ input: SnapshotInput, _ running: Running) {
        running.snapshotting.append(input)
        if running.isSnapshotPlanned { return }
        running.isSnapshotPlanned = true
        plan(.snapshot(running.boot), in: chance.skewed(0, cluster.scenario.snapshotTime / 10))
    }

    /// A turn of the snapshot thread.
    func minister(_ running: Running) {
        running.isSnapshotPlanned = false
        let inputs = running.snapshotting
        running.snapshotting.removeAll(keepingCapacity: true)
        for input in inputs {
            switch input {
            case .wanted: draft(running)
            case .recorded(let metadata):
                // This comes first, because it answers earlier requests.
                tell(.snapshotted(metadata.id), in: running)
                take(metadata, running)
            case .received(let metadata): take(metadata, running)
            case .wantedForPeer(let want): take(want, running)
            case .sent(let member): running.peers.sent(to: member)
            }
        }
    }

    private var snapshots: SnapshotDirectory { SnapshotDirectory(Member.snapshotDirectory, disk: disk) }

    private func draft(_ running: Running) {
        flush(running)
        do {
            let transaction = try running.environment.read()
            guard let metadata = try StoredState.position(in: transaction) else {
                return snapshotFailed(running)
            }
            var records: [SnapshotRecord] = []
            for bucket in Bucket.allCases {
                try transaction.forEach(bucket) { key, value in
                    // The spans are copied before they end.
                    let (key, value) = (copy(of: key), copy(of: value))
                    records.append(SnapshotRecord(bucket: bucket, key: key, value: value))
                    return true
                }
            }
            let draft = SnapshotDraft(metadata: metadata, records: records)
            plan(.snapshotDrafted(running.boot, draft), in: chance.skewed(100, cluster.scenario.snapshotTime))
        } catch {
            cluster.referee.fail("member \(place) cannot read its database: \(error)")
        }
    }

    /// The file is written, and has to be recorded in the log.
    func finish(_ draft: SnapshotDraft, _ running: Running) {
        do { try write(draft.metadata, draft.records) } catch { return snapshotFailed(running) }
        // The journal thread does one thing at a time.
        if running.writing != nil { return running.recording = draft.metadata }
        record(draft.metadata, running)
    }

    private func snapshotFailed(_ running: Running) {
        tell(.snapshotFailed, in: running)
        for member in running.peers.failed() { giveUp(member, running) }
    }

    /// The journal thread records a file, and removes what is no longer needed after that.
    func record(_ metadata: SnapshotMetadata, _ running: Running) {
        do throws(JournalError) {
            // A snapshot received meanwhile has a later state, so this file is not recorded.
            if let recorded = running.log?.snapshotted, metadata.id.index >= recorded {
                try running.log?.saveSnapshot(metadata)
                try release(metadata, running)
            }
        } catch {
            return stop(running, "its log cannot be written")
        }
        tell(.recorded(metadata), running)
    }

    /// Removes what is no longer needed after a recorded snapshot.
    func release(_ metadata: SnapshotMetadata, _ running: Running) throws(JournalError) {
        running.log?.release(upTo: metadata.id.index)
        _ = try running.log?.purge(maxWALs: cluster.scenario.walsMax)
    }

    // For others.

    /// Sends the message with the newest file, or with the next one.
    func ask(forSnapshotOf message: Message, _ running: Running) {
        guard case .snapshot(let named) = message.payload else {
            fatalError("A snapshot was asked for with a message that is no snapshot message.")
        }
        running.snapshotsAsked[message.to] = message
        let compacted = LogIndex(running.replica.status.first.rawValue - 1)
        let want = PeerSnapshots.Want(member: message.to, reaching: compacted, named: named.id.index)
        tell(.wantedForPeer(want), running)
    }

    private func take(_ want: PeerSnapshots.Want, _ running: Running) {
        if let newest = running.peers.newest, !isThere(newest.id) { running.peers.forgetNewest() }
        if let file = running.peers.take(want) { return give(file, to: want.member, running) }
        tell(.snapshotDemanded, in: running)
    }

    private func isThere(_ id: EntryID) -> Bool {
        do { return try snapshots.snapshots().contains(id) } catch { return false }
    }

    /// A file was recorded. Members that waited get it, and older files may be removed.
    private func take(_ metadata: SnapshotMetadata, _ running: Running) {
        let verdict = running.peers.recorded(metadata)
        // A file that cannot be removed now is removed later.
        _ = try? snapshots.purge(maxSnapshots: cluster.scenario.snapshotsMax, held: running.peers.held)
        if let newest = running.peers.newest {
            for member in verdict.served { give(newest, to: member, running) }
        }
        for member in verdict.refused { giveUp(member, running) }
        if running.peers.isAwaited { tell(.snapshotDemanded, in: running) }
    }

    private func give(_ file: SnapshotMetadata, to member: MemberID, _ running: Running) {
        guard var message = running.snapshotsAsked.removeValue(forKey: member) else { return }
        // The receiver refuses messages of an earlier term. The present leader sends it what it needs.
        let now = running.replica.status
        guard now.role == .leader, now.term == message.term else { return giveUp(member, running) }
        message.payload = .snapshot(file)
        do throws(JournalError) {
            let stream = SnapshotStream(
                sender: running.boot, message: message, metadata: file, records: try records(of: file.id))
            cluster.note("member \(place) sends \(member.hex) the snapshot at \(file.id.index.rawValue)")
            plan(.snapshotArrives(stream), in: chance.skewed(1_000, cluster.scenario.streamTime))
        } catch {
            giveUp(member, running)
        }
    }

    private func giveUp(_ member: MemberID, _ running: Running) {
        running.snapshotsAsked[member] = nil
        snapshotSent(to: member, hasArrived: false, running)
    }

    /// Reports how a transfer has ended.
    func snapshotSent(to member: MemberID, hasArrived: Bool, _ running: Running) {
        tell(.snapshotSent(to: member, hasArrived: hasArrived), in: running)
        tell(.sent(to: member), running)
    }

    // Files.

    private func write(_ metadata: SnapshotMetadata, _ records: [SnapshotRecord]) throws(JournalError) {
        var writer = try SnapshotWriter(in: snapshots, metadata: metadata)
        for record in records {
            // The spans do not outlive the record.
            try unsafe writer.append(
                bucket: record.bucket.name, key: record.key.span.bytes, value: record.value.span.bytes)
        }
        _ = try writer.finish()
    }

    private func records(of id: EntryID) throws(JournalError) -> [SnapshotRecord] {
        var reader = try SnapshotReader(path: snapshots.path(of: id), disk: disk)
        var records: [SnapshotRecord] = []
        while try reader.next() {
            guard let bucket = Bucket(name: reader.bucket) else {
                fatalError("A snapshot has a bucket that the database does not know.")
            }
            let (key, value) = reader.withRecord { (copy(of: $0), copy(of: $1)) }
            records.append(SnapshotRecord(bucket: bucket, key: key, value: value))
        }
        return records
    }

    /// Creates a database from a snapshot file, beside the present one.
    func load(_ id: EntryID, into database: String) throws -> BulkLoad {
        var load = try BulkLoad(replacing: database)
        for record in try records(of: id) {
            try load.add(record.bucket, key: record.key, value: record.value)
        }
        return load
    }

    /// Receives a whole transfer. The file is complete, verified and durable before Raft gets the message.
    func receive(_ stream: SnapshotStream, _ running: Running) -> Bool {
        guard stream.metadata.configuration.members.contains(id) else { return false }
        do throws(JournalError) {
            try write(stream.metadata, stream.records)
            var reader = try SnapshotReader(path: snapshots.path(of: stream.metadata.id), disk: disk)
            try reader.verify()
        } catch {
            return false
        }
        tell(.message(stream.message), in: running)
        if cluster.phase == .wild, !cluster.scenario.isOrderly, chance.happens(150) {
            plan(.crash(running.boot), in: chance.between(0, 20_000))
        }
        return true
    }
}

/// A snapshot file on its way to another member.
final class SnapshotStream {
    let sender: BootID
    /// The message of the snapshot, which names the state that is really sent.
    let message: Message
    let metadata: SnapshotMetadata
    let records: [SnapshotRecord]

    init(sender: BootID, message: Message, metadata: SnapshotMetadata, records: [SnapshotRecord]) {
        self.sender = sender
        self.message = message
        self.metadata = metadata
        self.records = records
    }
}

private func copy(of bytes: borrowing RawSpan) -> [UInt8] {
    // The buffer does not leave the closure; Array copies it.
    unsafe bytes.withUnsafeBytes { unsafe [UInt8]($0) }
}
