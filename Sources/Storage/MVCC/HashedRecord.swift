import Backend

/// A record of bucket `key` for a hash, of which maybe only the `ValueDepth.head` was read.
@unsafe struct HashedRecord {
    let key: RevisionKey
    /// The stored KeyValue, or its beginning.
    let start: UnsafeRawBufferPointer
    /// The bytes of the whole KeyValue.
    let size: Int
    /// `StoredRecord.checksum`. It is not used if `start` is the whole KeyValue.
    let checksum: UInt32

    var head: RecordHead? { unsafe RecordHead(start, size: size) }

    /// The CRC-32C of what had `previous` as its own, followed by key and value as etcd stores them.
    ///
    /// CRC-32C is linear. So the stored checksum, in which the same value follows other bytes, gives this
    /// one.
    func etcdChecksum(after previous: UInt32) -> UInt32 {
        let wanted = unsafe key.withEtcdBytes { unsafe crc32c(previous, $0) }
        if unsafe start.count == size { return unsafe crc32c(wanted, start) }
        let stored = unsafe key.withBytes {
            unsafe StoredRecord.checksum(.key, $0, .init(start: nil, count: 0))
        }
        return unsafe ChecksumJoining.join(wanted ^ stored, checksum, size: UInt32(size))
    }
}
