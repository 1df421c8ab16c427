import Backend
import Bolt
import CPlatform
import MVCC
import Store
import Wire

/// What `snapshot status` says of a state.
package struct StateStatus: Equatable, Sendable {
    /// CRC-32C over every bucket's name, keys and values in order, nothing left out.
    package var hash: UInt32 = 0
    /// Main revision of the newest record; 0 when there is none.
    package var revision: Int64 = 0
    /// As the tools of its release count: the keys that exist if it has a `version`, else the records of all
    /// buckets.
    package var totalKeys = 0
    /// Bytes of the database, without a digest behind it.
    package var totalSize: UInt64 = 0
    /// The storage version, from 3.6 on. In a file of this server it is the version of the cluster.
    package var version: String?
    /// Records and their bytes of each bucket that has any.
    package var buckets: [Bucket: Count] = [:]

    /// What one bucket holds.
    package struct Count: Equatable, Sendable {
        package var records = 0
        package var bytes: UInt64 = 0

        package init() {}

        fileprivate mutating func add(_ size: UInt64) { (records, bytes) = (records + 1, bytes + size) }
    }

    /// Reads all of `source`; `progress` gets the bytes of the records so far.
    package init(of source: StateSource, progress: (UInt64) -> Void = { _ in }) throws(TransferError) {
        var names = ArraySlice(try source.bucketNames())
        var (status, done) = (StateStatus(), 0 as UInt64)
        var live = LiveKeys()
        func hash(_ name: String) {
            status.hash = name.utf8.reduce(into: status.hash) { hash, byte in
                var byte = byte
                hash = unsafe platform_crc32c(hash, &byte, 1)
            }
        }
        try source.forEach { bucket, key, value in
            while let name = names.first, name <= bucket.name {
                hash(name)
                names.removeFirst()
            }
            // The buffers do not leave the closures.
            status.hash = unsafe key.withUnsafeBytes {
                unsafe platform_crc32c(status.hash, $0.baseAddress, $0.count)
            }
            status.hash = unsafe value.withUnsafeBytes {
                unsafe platform_crc32c(status.hash, $0.baseAddress, $0.count)
            }
            status.totalKeys += 1
            let bytes = UInt64(key.byteCount + value.byteCount)
            status.buckets[bucket, default: Count()].add(bytes)
            if bucket == .key, let revision = EtcdRevisionKey(etcd: key) {
                status.revision = revision.main
                live.apply(value, isDeletion: revision.isTombstone)
            }
            if source.kind == .bbolt, bucket == .meta, copy(of: key) == RecordName.storageVersion {
                status.version = String(decoding: copy(of: value), as: UTF8.self)
            } else if source.kind != .bbolt, bucket == .cluster, copy(of: key) == RecordName.clusterVersion {
                let version = ClusterVersion(String(decoding: copy(of: value), as: UTF8.self))
                if let version, version >= .v3_6 { status.version = version.text }
            }
            // Telling it reads the clock.
            if (done + bytes) >> 16 != done >> 16 { progress(done + bytes) }
            done += bytes
            return true
        }
        progress(done)
        for name in names { hash(name) }
        if status.version != nil { status.totalKeys = live.count }
        status.totalSize = source.boltFile.map { $0.meta.highWater * UInt64($0.meta.pageSize) } ?? source.size
        self = status
    }

    private init() {}
}

/// Counts the keys that exist after a series of records. It keeps only a hash of 64 bits for each.
private struct LiveKeys {
    private var hashes: Set<Int> = []

    var count: Int { hashes.count }

    /// A record begins with its key.
    mutating func apply(_ record: borrowing RawSpan, isDeletion: Bool) {
        var cursor = WireCursor()
        guard let field = try? cursor.next(in: record), case .bytes(let key) = field.value else { return }
        var hasher = Hasher()
        // The buffer does not leave the closure.
        unsafe record.extracting(key).withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        let hash = hasher.finalize()
        if isDeletion { hashes.remove(hash) } else { hashes.insert(hash) }
    }
}

extension StateSource {
    /// The buckets there are, also the empty ones, in order.
    package func bucketNames() throws(TransferError) -> [String] {
        guard let file = boltFile else { return Bucket.allCases.map(\.name) }
        return try bolt { () throws(BoltError) in try file.buckets() }
            .map { String(decoding: $0.name, as: UTF8.self) }
    }
}
