/// A record where it lies in the database; valid until its transaction ends (read) or writes (write).
/// `Cursor` says when a value is valid for less long.
@unsafe package struct StoredRecord {
    package let key: UnsafeRawBufferPointer
    package let value: UnsafeRawBufferPointer
    /// As it is stored; 0 in format 1.
    let checksum: UInt32

    /// The bytes of the checksum, which follows the value in every bucket but `key`.
    @safe static let trailerSize = 4

    /// The CRC-32C of key and value. It begins with a number for the bucket and the length of the key, so a
    /// record is not sound in another bucket, or with a byte of its key counted to its value.
    @inline(__always) static func checksum(
        _ bucket: Bucket, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) -> UInt32 {
        let start = UInt32(bucket.rawValue) << 16 | UInt32(truncatingIfNeeded: key.count)
        return unsafe value.checksum(after: key.checksum(after: start))
    }

    @inline(__always) func isSound(in bucket: Bucket) -> Bool {
        unsafe checksum == Self.checksum(bucket, key, value)
    }
}

extension StoredRecord {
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
