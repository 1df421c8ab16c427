import Raft

/// What tells an entry from one that has the same index and term in another history.
package struct EntryPrint: Equatable, Sendable {
    package let id: EntryID
    /// The CRC-32C of its data.
    package let checksum: UInt32

    package init(_ id: EntryID, checksum: UInt32) { (self.id, self.checksum) = (id, checksum) }

    init(_ id: EntryID, data: borrowing RawSpan) { self.init(id, checksum: crc32c(0, data)) }
}
