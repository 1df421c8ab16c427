import Backend
import Journal
import MVCC
import Raft
import Store
import Terminal
import Transfer
import Wire

/// `etcd-dump-snap`: what is in a snapshot. Ours in every detail, etcd's own `.snap` files as far as they go.
package struct SnapshotDump {
    private let path: String
    private let output: Output
    private let isQuiet: Bool

    /// `path`: a file, or a data directory, whose newest `.snap` file is meant.
    package init(_ path: String, to output: Output, isQuiet: Bool) throws(Failure) {
        self.output = output
        self.isQuiet = isQuiet
        self.path = try Self.file(path)
    }

    private static func file(_ path: String) throws(Failure) -> String {
        let disk = SystemDisk()
        do throws(DiskError) {
            guard try disk.list(path) != nil else { throw DiskError(.list, path: path, errno: 0) }
        } catch {
            return path  // no directory
        }
        let directory = SnapshotDirectory(path + "/member/snap")
        guard let newest = try journal({ () throws(JournalError) in try directory.snapshots() }).first else {
            throw Failure("no .snap file in \(directory.path)")
        }
        return directory.path(of: newest)
    }

    /// Header, raft metadata, counts by bucket; everything is read and the digest compared.
    package func describe() throws(Failure) {
        let kind = try? StateSource.kind(of: path)
        if kind == .bbolt || kind == .database { return try describeDatabase() }
        let summary: SnapshotSummary
        do throws(JournalError) {
            var reader = try SnapshotReader(path: path)
            summary = reader.summary
            show(summary)
            for id in reader.earlier { output.line("also holds: \(SnapshotDirectory.name(of: id))") }
            output.flush()
            try reader.verify()
        } catch .etcdSnapshot(_, let metadata) {
            output.line("path: \(path)")
            output.line("kind: etcd's own (a v2 store: members and cluster version, no keys); checksum right")
            show(metadata)
            return
        } catch .snapshotCorrupt where kind == nil {
            throw Failure("\(path) is no snapshot, backup or database, or it is damaged at offset 0")
        } catch {
            throw Failure("\(error)")
        }
        output.line("digest: \(hexText(summary.digest)) (right)")
        try showBuckets()
    }

    /// etcd calls a backup a snapshot too, so people bring these files here.
    private func describeDatabase() throws(Failure) {
        try transfer { () throws(TransferError) in
            let source = try StateSource(path: path)
            let isBackup = source.kind == .bbolt && SnapshotTrailer.isPresent(fileSize: source.size)
            let format = source.kind == .bbolt ? "bbolt" : "LMDB"
            output.line("path: \(path)")
            output.line("kind: \(isBackup ? "backup" : "database") (\(format)); etcd-dump-db shows more")
            output.flush()
            try source.verify { _ in }
            if isBackup { output.line("digest: right") }
        }
        try showBuckets()
    }

    private func showBuckets() throws(Failure) {
        let status = try read()
        output.line("revision: \(status.revision)")
        output.line("bucket\trecords\tbytes")
        for bucket in Bucket.allCases {
            let count = status.buckets[bucket] ?? StateStatus.Count()
            output.line("\(bucket.name)\t\(count.records)\t\(count.bytes)")
        }
    }

    private func show(_ summary: SnapshotSummary) {
        output.line("path: \(path)")
        output.line("kind: swift-etcd snapshot")
        output.line("size: \(summary.fileSize) bytes, \(summary.rawSize) before compression")
        output.line("records: \(summary.recordCount)")
        show(summary.metadata)
    }

    private func show(_ metadata: SnapshotMetadata) {
        output.line("term: \(metadata.id.term.rawValue)")
        output.line("index: \(metadata.id.index.rawValue)")
        output.line("configuration: \(metadata.configuration.json)")
    }

    private func read() throws(Failure) -> StateStatus {
        try transfer { () throws(TransferError) in
            let source = try StateSource(path: path)
            let bar = ProgressBar("reading", total: 0, isQuiet: isQuiet)
            defer { bar.finish() }
            return try StateStatus(of: source, progress: bar.update)
        }
    }

    /// What is known of a live key while its records go by.
    private struct Live {
        var record: StoredKeyValue
    }

    /// The keys with this prefix that live at the snapshot's revision, in order; memory for those keys.
    package func listKeys(prefix: [UInt8]) throws(Failure) {
        var live: [[UInt8]: Live] = [:]
        try forEachChange { revision, record in
            guard record.key.starts(with: prefix) else { return }
            if revision.isTombstone {
                live[record.key] = nil
            } else {
                live[record.key] = Live(record: record)
            }
        }
        output.line("key\tmod\tcreated\tversion\tlease\tvalue bytes")
        for key in live.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            guard let record = live[key]?.record else { continue }
            output.line(
                "\(goQuoted(key))\t\(record.modRevision)\t\(record.createRevision)\t\(record.version)\t"
                    + "\(hexText(record.lease))\t\(record.value.count)")
        }
    }

    /// Every change of one key that the snapshot holds, the oldest first. Answers false when there is none.
    package func showKey(_ key: [UInt8]) throws(Failure) -> Bool {
        var count = 0
        try forEachChange { revision, record in
            guard record.key == key else { return }
            count += 1
            if revision.isTombstone {
                output.line("rev=\(revision.main)/\(revision.sub) deleted")
            } else {
                let lease =
                    record.lease == 0 ? "" : " lease=\(hexText(record.lease))"
                output.line(
                    "rev=\(revision.main)/\(revision.sub) created=\(record.createRevision) "
                        + "ver=\(record.version)\(lease) val=\(goQuoted(record.value))")
            }
        }
        return count > 0
    }

    /// Every record as a JSON object, one a line; keys and values in base64.
    package func export() throws(Failure) {
        try transfer { () throws(TransferError) in
            try StateSource(path: path).forEach { bucket, key, value in
                output.jsonLine { Self.writeRecord(bucket, key, value, &$0) }
                return true
            }
        }
    }

    private static func writeRecord(
        _ bucket: Bucket, _ key: borrowing RawSpan, _ value: borrowing RawSpan, _ json: inout JSONWriter
    ) {
        json.text("bucket", bucket.name)
        guard bucket == .key, let revision = EtcdRevisionKey(etcd: key), let record = StoredKeyValue(value)
        else {
            json.base64("key", key.copied())
            return json.base64("value", value.copied())
        }
        json.number("main", revision.main)
        json.number("sub", revision.sub)
        json.flag("tombstone", revision.isTombstone)
        json.base64("key", record.key)
        if revision.isTombstone { return }
        json.number("create_revision", record.createRevision)
        json.number("mod_revision", record.modRevision)
        json.number("version", record.version)
        json.base64("value", record.value)
        json.number("lease", omitEmpty: record.lease)
    }

    private func forEachChange(_ body: (EtcdRevisionKey, StoredKeyValue) -> Void) throws(Failure) {
        var damage: String?
        try transfer { () throws(TransferError) in
            try StateSource(path: path).forEach { bucket, key, value in
                guard bucket == .key else { return true }
                guard let revision = EtcdRevisionKey(etcd: key), let record = StoredKeyValue(value) else {
                    damage =
                        "\(path): a record of bucket key does not decode: \(BucketDecoder.plain(key, value))"
                    return false
                }
                body(revision, record)
                return true
            }
        }
        if let damage { throw Failure(damage) }
    }
}
