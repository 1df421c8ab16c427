import Backend
import Bolt

/// Writes a state as a bbolt file of etcd's: all ten buckets, also the empty ones, keys of bucket `key` in
/// etcd's form. Records come as `StateSource.forEach` yields them.
package struct BoltExport: ~Copyable {
    private var writer: BoltWriter
    /// Buckets not begun yet, the next first.
    private var waiting = ArraySlice(Bucket.allCases)

    /// `path` is for errors.
    package init(to destination: BoltWriter.Destination, path: String) {
        writer = BoltWriter(to: destination, path: path)
    }

    package var size: UInt64 { writer.size }

    package mutating func add(
        _ bucket: Bucket, key: borrowing RawSpan, value: borrowing RawSpan
    ) throws(BoltError) {
        while let next = waiting.first, next.rawValue <= bucket.rawValue { try begin(next) }
        try writer.append(key: key, value: value)
    }

    /// Completes the file. Nothing is synced.
    package consuming func finish() throws(BoltError) -> BoltHead {
        while let next = waiting.first { try begin(next) }
        return try writer.finish()
    }

    private mutating func begin(_ bucket: Bucket) throws(BoltError) {
        waiting = waiting.dropFirst()
        try writer.begin(bucket: Array(bucket.name.utf8))
    }
}
