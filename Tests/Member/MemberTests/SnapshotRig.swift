import Backend
import Journal
import Logging
import MVCC
import Raft
import Simulation
import TestSupport

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// A record of a database or a snapshot.
struct PlainRecord: Equatable {
    var bucket: String
    var key: [UInt8]
    var value: [UInt8]

    init(_ bucket: String, _ key: borrowing RawSpan, _ value: borrowing RawSpan) {
        self.bucket = bucket
        self.key = unsafe key.withUnsafeBytes { unsafe [UInt8]($0) }
        self.value = unsafe value.withUnsafeBytes { unsafe [UInt8]($0) }
    }
}

/// A database that is changed as a member changes it.
final class ChangingStore {
    private let scratch = Scratch()
    let keyspace: Keyspace
    private var flusher: Flusher
    private(set) var index: UInt64 = 0

    init() throws {
        var options = Environment.Options()
        (options.isSynced, options.mapSize) = (false, 1 << 30)
        let keyspace = try Keyspace(environment: Environment(path: scratch.database, options: options))
        self.keyspace = keyspace
        flusher = Flusher(keyspace, compactionBatch: 40)
    }

    func put(_ key: Int, _ value: [UInt8]) {
        var write = keyspace.beginWrite()
        write.put(key: Array("/registry/\(key)".utf8), value: value, lease: 0)
        write.commit()
    }

    func compact() throws { try keyspace.compact(at: keyspace.currentRevision) }

    /// Makes everything durable as the next entry of the log. A compaction gets at most `flushesMax` turns.
    func flush(_ changes: [BucketChange] = [], flushesMax: Int = .max) throws {
        index += 1
        keyspace.enqueueFlush(changes, position: index, term: 1)
        for _ in 0..<flushesMax { guard try flusher.flush().hasMore else { return } }
    }

    var records: [PlainRecord] {
        get throws {
            let transaction = try keyspace.environment.read()
            var records: [PlainRecord] = []
            for bucket in Bucket.allCases {
                try transaction.forEach(bucket) { key, value in
                    records.append(PlainRecord(bucket.name, key, value))
                    return true
                }
            }
            return records
        }
    }
}

/// Drives a `SnapshotWorker` on a simulated disk as the daemon does.
final class SnapshotRig {
    struct GivenUp: Error {}

    let disk: SimulatedDisk
    let lines = LoggedLines()
    var worker: SnapshotWorker
    private(set) var cost = SnapshotCost()
    var outbox = Outbox()

    /// Goes on from the snapshots that `disk` has.
    init(
        partSizes: ClosedRange<Int>, snapshotsMax: Int = 5, disk: SimulatedDisk = SimulatedDisk(),
        watch: VolumeWatch? = nil
    ) throws {
        for (parent, path) in [("/", "/member"), ("/member", "/member/snap")] where disk.list(path) == nil {
            try disk.createDirectory(path)
            try disk.syncDirectory(parent)
        }
        var directory = SnapshotDirectory("/member/snap", disk: disk)
        directory.partSizes = partSizes
        self.disk = disk
        try directory.removeTemporaries()
        let newest = try directory.newest(among: directory.snapshots(), scrutiny: .ends).snapshot?.metadata
        worker = SnapshotWorker(
            directory: directory, checkpoint: newest?.id.index ?? LogIndex(0), newest: newest,
            snapshotsMax: snapshotsMax, watch: watch, logger: lines.logger)
    }

    func tell(_ input: SnapshotInput) {
        worker.take(input, at: MonotonicTime(nanoseconds: 0), into: &outbox)
    }

    /// Writes a snapshot and has it recorded. `meanwhile` is called in each pause, and gives it up by false.
    @discardableResult
    func snapshot(of store: ChangingStore, meanwhile: () -> Bool = { true }) throws -> SnapshotSummary {
        tell(.flushed)
        let (directory, base) = (worker.directory, worker.base)
        do {
            let writer = try SnapshotWriter.dump(
                DatabaseImage(of: store.keyspace.environment), into: directory, base: base, cost: &cost
            ) { _ in meanwhile() }
            guard let writer else { throw GivenUp() }
            let summary = try writer.finish()
            worker.saved(summary, cost: cost, into: &outbox)
            tell(.recorded(summary.metadata))
            return summary
        } catch {
            worker.failed(error, into: &outbox)
            throw error
        }
    }

    func records(in path: String) throws -> [PlainRecord] {
        var reader = try SnapshotReader(path: path, disk: disk)
        var records: [PlainRecord] = []
        while try reader.next() {
            let bucket = reader.bucket
            reader.withRecord { key, value in records.append(PlainRecord(bucket, key, value)) }
        }
        return records
    }

    /// The number of files behind the names of the snapshots, and their bytes.
    var room: (fileCount: Int, size: Int) {
        get throws {
            var sizes: [UInt64: Int] = [:]
            for path in try worker.directory.snapshots().map(worker.directory.path(of:)) {
                let file = try disk.open(path, .read)
                defer { disk.close(file) }
                sizes[try disk.identity(path).node] = Int(disk.size(file))
            }
            return (sizes.count, sizes.values.reduce(0, +))
        }
    }

    func bytes(of path: String) throws -> [UInt8] {
        let file = try disk.open(path, .read)
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        disk.read(file, at: 0, count: Int(disk.size(file)), into: &bytes)
        return bytes
    }

    /// Writes a file, which keeps all its names if it exists.
    func replace(_ path: String, by bytes: [UInt8]) throws {
        let file = try disk.open(path, .create(permissions: 0o600))
        defer { disk.close(file) }
        try unsafe disk.write(file, at: 0, bytes.span.bytes)
    }
}

/// The change that grants a lease or, without a `ttl`, revokes it.
func lease(_ id: Int, ttl: UInt8?) -> BucketChange {
    let key = (0..<8).map { UInt8(truncatingIfNeeded: id >> (56 - 8 * $0)) }
    return BucketChange(.lease, key: key, value: ttl.map { [8] + key + [16, $0] })
}
