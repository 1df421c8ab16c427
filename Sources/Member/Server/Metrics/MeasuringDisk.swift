import Journal
import Logging
import Net
import Pacing
import Synchronization
import Telemetry

/// Measures the writes and syncs of a file system for the metrics, and those of the log for the pacer.
///
/// The module Journal does not know of it. Only the segments of the log that are in use are measured; those
/// prepared in advance have other names. Writes to the log bypass the page cache. So their time belongs to
/// what etcd's metric of syncs shows, whose alert is to find slow disks, and it is added to it.
final class MeasuringDisk: Disk {
    private let disk: any Disk
    private let writes: Histogram?
    private let syncs: Histogram
    /// The nanoseconds of writes to the log since its last sync.
    private let unsynced = Atomic<Int64>(0)
    private let unsyncedBytes = Atomic(0)
    /// Files whose name ends with this are measured.
    private let suffix: [UInt8]
    private let now: @Sendable () -> MonotonicTime
    /// Logs syncs that take longer than `warningTime`.
    private let logger: Logger?

    /// As in etcd (server/storage/wal/wal.go, warnSyncDuration).
    private static let warningTime: Duration = .seconds(1)

    /// Measures the log: files whose name ends in `.wal`.
    init(
        log metrics: DiskMetrics, over disk: any Disk = SystemDisk(), logger: Logger? = nil,
        now: @escaping @Sendable () -> MonotonicTime = MonotonicTime.now
    ) {
        self.logger = logger
        self.disk = disk
        self.now = now
        writes = metrics.walWriteDuration
        syncs = metrics.walFsyncDuration
        suffix = Array(".wal".utf8)
    }

    /// Measures snapshot files of any name. `areReceived`: they come from another member.
    init(snapshots metrics: SnapshotMetrics, areReceived: Bool = false, over disk: any Disk = SystemDisk()) {
        self.disk = disk
        logger = nil
        now = MonotonicTime.now
        writes = nil
        syncs = areReceived ? metrics.databaseFsyncDuration : metrics.fsyncDuration
        suffix = []
    }

    /// Every Put calls this twice. So it compares bytes, because `hasSuffix` also handles Unicode.
    private func isMeasured(_ file: OpenFile) -> Bool {
        let path = file.path.utf8.span
        let start = path.count - suffix.count
        return start >= 0 && suffix.indices.allSatisfy { path[start + $0] == suffix[$0] }
    }

    func write(_ file: OpenFile, at offset: UInt64, _ bytes: borrowing RawSpan) throws(DiskError) {
        guard let writes, isMeasured(file) else { return try disk.write(file, at: offset, bytes) }
        let began = now()
        try disk.write(file, at: offset, bytes)
        let nanoseconds = now().nanoseconds - began.nanoseconds
        writes.observe(nanoseconds: UInt64(nanoseconds))
        unsynced.add(nanoseconds, ordering: .relaxed)
        unsyncedBytes.add(bytes.byteCount, ordering: .relaxed)
    }

    func sync(_ file: OpenFile) throws(DiskError) {
        guard isMeasured(file) else { return try disk.sync(file) }
        let began = now()
        try disk.sync(file)
        let nanoseconds = now().nanoseconds - began.nanoseconds + unsynced.exchange(0, ordering: .relaxed)
        syncs.observe(nanoseconds: UInt64(nanoseconds))
        if writes != nil {
            let bytes = unsyncedBytes.exchange(0, ordering: .relaxed)
            pacer?.walSynced(bytes: bytes, in: .nanoseconds(nanoseconds))
        }
        guard let logger, nanoseconds > Self.warningTime.saturatedNanoseconds else { return }
        logger.warning(
            "slow fdatasync",
            metadata: [
                "took": .stringConvertible(Duration.nanoseconds(nanoseconds)),
                "expected-duration": .stringConvertible(Self.warningTime),
            ])
    }

    // Not measured.

    func open(_ path: String, _ access: FileAccess) throws(DiskError) -> OpenFile {
        try disk.open(path, access)
    }

    func close(_ file: OpenFile) { disk.close(file) }

    func size(_ file: OpenFile) throws(DiskError) -> UInt64 { try disk.size(file) }

    func read(
        _ file: OpenFile, at offset: UInt64, count: Int, into buffer: inout [UInt8]
    ) throws(DiskError) {
        try disk.read(file, at: offset, count: count, into: &buffer)
    }

    func allocate(_ file: OpenFile, size: UInt64) throws(DiskError) { try disk.allocate(file, size: size) }

    func truncate(_ file: OpenFile, size: UInt64) throws(DiskError) { try disk.truncate(file, size: size) }

    func bypassCache(_ file: OpenFile) { disk.bypassCache(file) }

    func evictBehind(_ file: OpenFile, offset: UInt64, size: UInt64) {
        disk.evictBehind(file, offset: offset, size: size)
    }

    func startWriteback(_ file: OpenFile, offset: UInt64, size: UInt64) {
        disk.startWriteback(file, offset: offset, size: size)
    }

    var pacer: Pacer? { disk.pacer }

    func writeUnit(of file: OpenFile) -> Int { disk.writeUnit(of: file) }

    func freeBytes(at path: String) -> UInt64? { disk.freeBytes(at: path) }

    func lock(_ file: OpenFile) throws(DiskError) -> Bool { try disk.lock(file) }

    func list(_ directory: String) throws(DiskError) -> [String]? { try disk.list(directory) }

    func createDirectory(_ path: String) throws(DiskError) { try disk.createDirectory(path) }

    func rename(_ from: String, to: String) throws(DiskError) { try disk.rename(from, to: to) }

    func link(_ from: String, to: String) throws(DiskError) { try disk.link(from, to: to) }

    func identity(_ path: String) throws(DiskError) -> FileIdentity { try disk.identity(path) }

    func remove(_ path: String) throws(DiskError) { try disk.remove(path) }

    func removeDirectory(_ path: String) throws(DiskError) { try disk.removeDirectory(path) }

    func syncDirectory(_ path: String) throws(DiskError) { try disk.syncDirectory(path) }
}
