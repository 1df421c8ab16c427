import Backend
import Bolt
import MVCC
import Store

/// Writes a state as a bbolt file of etcd's: all ten buckets, also the empty ones, keys of bucket `key` in
/// etcd's form. Records come as `StateSource.forEach` yields them.
///
/// The file is that of an etcd of the cluster's version, which the state itself tells:
///
///     cluster version   storageVersion                                  term, confState, downgrade
///     3.1 to 3.4        none                                            none
///     3.5               none                                            as they are
///     3.6 and later     that version, or the target of a downgrade      as they are
///
/// What only this server stores is left out. etcd would keep it unchanged, and send it back out of date.
package struct BoltExport: ~Copyable {
    /// Calls its argument with each record of a state, until that answers false.
    typealias Walk = (_ add: Add) throws(TransferError) -> Void
    typealias Add = (Bucket, borrowing RawSpan, borrowing RawSpan) -> Bool

    private var writer: BoltWriter
    /// Buckets not begun yet, the next first.
    private var waiting = ArraySlice(Bucket.allCases)
    private var clusterVersion: ClusterVersion?
    private var downgradeTarget: ClusterVersion?
    /// The records of bucket `meta`, the last one. They are written at the end.
    private var meta: [[UInt8]: [UInt8]] = [:]

    /// `path` is for errors.
    package init(to destination: BoltWriter.Destination, path: String) {
        writer = BoltWriter(to: destination, path: path)
    }

    /// Writes a whole file.
    static func run(
        to destination: BoltWriter.Destination, path: String, _ walk: Walk
    ) throws(TransferError) -> BoltHead {
        var export = BoltExport(to: destination, path: path)
        var failure: BoltError?
        try walk { bucket, key, value in
            do throws(BoltError) { try export.add(bucket, key: key, value: value) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw .bolt(failure) }
        do throws(BoltError) { return try export.finish() } catch { throw .bolt(error) }
    }

    package var size: UInt64 { writer.size }

    package mutating func add(
        _ bucket: Bucket, key: borrowing RawSpan, value: borrowing RawSpan
    ) throws(BoltError) {
        try begin(through: bucket)
        switch bucket {
        case .cluster: try addToCluster(key: copy(of: key), value: copy(of: value))
        case .members:
            guard var member = ClusterMember(json: copy(of: value)), member.becomesVoter else {
                return try writer.append(key: key, value: value)
            }
            member.becomesVoter = false
            try append(key: copy(of: key), value: Array(member.json.utf8))
        case .lease:
            guard var lease = try? LeaseRecord(decoding: value), lease.isRetired else { fallthrough }
            lease.isRetired = false
            try append(key: copy(of: key), value: lease.encoded)
        case .alarm, .auth, .authRoles, .authUsers, .key, .membersRemoved:
            try writer.append(key: key, value: value)
        case .meta: meta[copy(of: key)] = copy(of: value)
        }
    }

    /// Completes the file. Nothing is synced.
    package consuming func finish() throws(BoltError) -> BoltHead {
        try begin(through: .meta)
        if let clusterVersion {
            let version = min(clusterVersion, downgradeTarget ?? clusterVersion)
            let text = ClusterVersion(major: version.major, minor: version.minor).text
            meta[RecordName.storageVersion] = (version.major, version.minor) < (3, 6) ? nil : Array(text.utf8)
        }
        if isBefore(.v3_5) { (meta[MetaKey.term], meta[RecordName.configuration]) = (nil, nil) }
        for (key, value) in meta.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            try append(key: key, value: value)
        }
        let needsFreeList = isBefore(.v3_4)
        return try writer.finish(needsFreeList: needsFreeList)
    }

    private func isBefore(_ version: ClusterVersion) -> Bool {
        clusterVersion.map { $0 >= .v3_1 && $0 < version } ?? false
    }

    private mutating func addToCluster(key: [UInt8], value: [UInt8]) throws(BoltError) {
        switch key {
        case RecordName.clusterVersion:
            clusterVersion = ClusterVersion(String(decoding: value, as: UTF8.self))
        case RecordName.downgrade where !isBefore(.v3_5):
            downgradeTarget = DowngradeTarget(json: value).flatMap { ClusterVersion($0.version) }
        default: return
        }
        try append(key: key, value: value)
    }

    private mutating func append(key: [UInt8], value: [UInt8]) throws(BoltError) {
        // The spans end with the call.
        try unsafe writer.append(key: key.span.bytes, value: value.span.bytes)
    }

    private mutating func begin(through bucket: Bucket) throws(BoltError) {
        while let next = waiting.first, next.rawValue <= bucket.rawValue {
            waiting = waiting.dropFirst()
            try writer.begin(bucket: Array(next.name.utf8))
        }
    }
}

/// Keys of the buckets `cluster` and `meta` that differ between versions of etcd.
enum RecordName {
    static let clusterVersion = Array("clusterVersion".utf8)
    static let downgrade = Array("downgrade".utf8)
    static let configuration = Array("confState".utf8)
    static let storageVersion = Array("storageVersion".utf8)
}
