/// A record where it lies in the database; valid until its transaction ends (read) or writes (write).
/// `Cursor` says when a value is valid for less long.
@unsafe package struct StoredRecord {
    package let key: UnsafeRawBufferPointer
    package let value: UnsafeRawBufferPointer
    /// As it is stored; 0 in format 1.
    package let checksum: UInt32

    /// The bytes of the checksum, which follows the value in every bucket but `key`.
    @safe static let trailerSize = 4

    /// The CRC-32C of key and value. It begins with a number for the bucket and the length of the key, so a
    /// record is not sound in another bucket, or with a byte of its key counted to its value.
    @inline(__always) package static func checksum(
        _ bucket: Bucket, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) -> UInt32 {
        let start = UInt32(bucket.rawValue) << 16 | UInt32(truncatingIfNeeded: key.count)
        return unsafe value.checksum(after: key.checksum(after: start))
    }

    @inline(__always) func isSound(in bucket: Bucket) -> Bool {
        unsafe checksum == Self.checksum(bucket, key, value)
    }
}

/// How much of each value of bucket `key` a walk reads.
package enum ValueDepth {
    /// Nothing, so the values are not verified. Their blocks vouch for keys, checksums and sizes.
    case none
    /// The stored bytes are verified, but a long KeyValue may be cut behind its key and its revisions. So
    /// little of a compressed one has to be expanded.
    case head
    case whole
}

extension StoredRecord {
    /// The bytes of a KeyValue that have all fields before its value, if its key is below 128 bytes.
    @safe static let headSize = 192

    /// The record with only the head of its value. Nil if that is not much shorter, or the key is too long.
    func head(ofPlainSize size: Int) -> StoredRecord? {
        // The second byte of a KeyValue begins the length of its key.
        guard size >= 4 * Self.headSize, unsafe value.count >= Self.headSize, unsafe value[1] < 0x80 else {
            return nil
        }
        return unsafe StoredRecord(
            key: key, value: .init(rebasing: value[..<Self.headSize]), checksum: checksum)
    }

    /// Nil unless `stored` is a value that its checksum follows.
    init?(in bucket: Bucket, key: UnsafeRawBufferPointer, stored: UnsafeRawBufferPointer) {
        let size = stored.count - Self.trailerSize
        guard size >= 0 else { return nil }
        unsafe self.init(
            key: key, value: UnsafeRawBufferPointer(rebasing: stored[..<size]),
            checksum: stored.number(at: size, UInt32.self))
        guard unsafe isSound(in: bucket) else { return nil }
    }
}
