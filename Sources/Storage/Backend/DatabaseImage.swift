/// All buckets as of one commit.
package protocol DatabaseView: ~Copyable {
    /// A copy of the bytes stored under `key`, in a bucket other than `key`.
    borrowing func value(_ bucket: Bucket, _ key: [UInt8]) throws(BackendError) -> [UInt8]?

    /// Calls `body` with each record of the bucket, in the order of its keys, until it returns false.
    borrowing func forEach(
        _ bucket: Bucket, _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(BackendError)
}

extension ReadTransaction: DatabaseView {}

/// A view of a member's own database that may last for long, because it keeps no transaction open. It has
/// the records of bucket `key` as `HeldRecords`, and a copy of the other buckets in memory, which takes about
/// 40 bytes for each lease. One thread at a time may use it.
package final class DatabaseImage: DatabaseView {
    package private(set) var records: HeldRecords
    /// While this is true, a walk of bucket `key` gives zeros of the right size for each value, and can be
    /// repeated. Otherwise it releases what it has passed.
    package var isMeasuring = false
    package let environment: Environment
    private var copies: [Bucket: RecordCopies] = [:]

    /// The image of the newest commit.
    package init(of environment: Environment) throws(BackendError) {
        self.environment = environment
        records = HeldRecords(of: environment)
        try open()
    }

    /// Goes on to the newest commit, of which no record is released.
    package func renew() throws(BackendError) {
        records = HeldRecords(of: environment)
        try open()
    }

    package func value(_ bucket: Bucket, _ key: [UInt8]) -> [UInt8]? {
        var found: [UInt8]?
        _ = copies[bucket]?.forEach { own, value, _, _ in
            // The buffers do not leave the closures.
            guard unsafe own.withUnsafeBytes({ unsafe $0.elementsEqual(key) }) else { return true }
            found = unsafe value.withUnsafeBytes { unsafe [UInt8]($0) }
            return false
        }
        return found
    }

    package func forEach(
        _ bucket: Bucket, _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(BackendError) {
        if let copied = copies[bucket] {
            _ = copied.forEach { key, value, _, _ in body(key, value) }
        } else if isMeasuring {
            var zeros: [UInt8] = []
            try records.forEach(depth: .none, releasing: .nothing) { key, _, size, _ in
                if zeros.count < size { zeros = Array(repeating: 0, count: 2 * size) }
                return unsafe body(key, zeros.span.bytes.extracting(first: size))
            }
        } else {
            try records.forEach(releasing: .all) { key, value, _, _ in body(key, value) }
        }
    }

    private func open() throws(BackendError) {
        try records.open { (transaction) throws(BackendError) in try copyBuckets(of: transaction) }
    }

    private func copyBuckets(of transaction: borrowing ReadTransaction) throws(BackendError) {
        for bucket in Bucket.allCases where bucket != .key {
            var copied = RecordCopies()
            try transaction.forEach(bucket) { key, value in
                // The bytes are copied before the spans end.
                let (key, value) = unsafe (
                    key.withUnsafeBytes { unsafe $0 }, value.withUnsafeBytes { unsafe $0 }
                )
                unsafe copied.append(
                    StoredRecord(key: key, value: value, checksum: 0), valueSize: value.count)
                return true
            }
            copies[bucket] = copied
        }
    }
}
