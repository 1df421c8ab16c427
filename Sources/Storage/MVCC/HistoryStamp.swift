/// A fingerprint of the last Raft entry with data that was applied to a database or a snapshot.
///
/// It shows whether that state and a WAL belong together: the WAL's entry at `index` must have the same term
/// and checksum (`StoredState.contradicts`). Ids, terms and indexes alone cannot show that, because they all
/// repeat when a cluster is bootstrapped again or restored from a backup. The data of an entry does not
/// repeat, because it has a request id that is made from the time.
///
/// It is stored as one value of the database, in big-endian numbers:
///
///     offset  size  field
///     0       8     the consistent index (the last applied entry) when the value was written
///     8       8     index
///     16      8     term
///     24      8     checksum
///     32      8     lineage; a missing one is read as unknown
///     40      8     origin; left out if it is 0
///
/// A release without stamps applies entries and leaves the value as it is. Its consistent index then differs
/// from that of the database, and the stamp is ignored.
package struct HistoryStamp: Equatable, Sendable {
    /// The index and the term of the entry.
    package let index: UInt64
    package let term: UInt64
    /// The CRC-32C of the entry's data.
    package let checksum: UInt32
    /// Identifies the cluster by the first request that it applied after its bootstrap or restore.
    package let lineage: Lineage
    /// Identifies a cluster that has no lineage yet, or was taken over from etcd. A restore derives it from
    /// the backup, and otherwise it is random. It is 0 if there is none.
    package let origin: UInt64

    package init(index: UInt64, term: UInt64, data: [UInt8], lineage: Lineage, origin: UInt64 = 0) {
        self.origin = origin
        (self.index, self.term, checksum, self.lineage) = (index, term, crc32c(0, data), lineage)
    }

    /// Decodes the stored value. It returns nil unless that was written at this consistent index.
    package init?(record: [UInt8], at consistentIndex: UInt64) {
        func number(_ field: Int) -> UInt64 {
            record[(8 * field)...].prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        }
        guard record.count >= 32, number(0) == consistentIndex else { return nil }
        (index, term, checksum) = (number(1), number(2), UInt32(truncatingIfNeeded: number(3)))
        lineage = Lineage(rawValue: number(4))
        origin = record.count >= 48 ? number(5) : 0
    }

    /// Encodes the value to store in a database with this consistent index.
    package func record(at consistentIndex: UInt64) -> [UInt8] {
        let numbers = [consistentIndex, index, term, UInt64(checksum), lineage.rawValue, origin]
        // The bytes are copied inside the closure.
        return unsafe numbers.map(\.bigEndian).withUnsafeBytes {
            unsafe Array($0.dropLast(origin == 0 ? 8 : 0))
        }
    }
}
