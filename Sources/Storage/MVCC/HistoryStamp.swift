/// Ties a state to the log from which it was made: the last request that was applied, by its place and the
/// CRC-32C of its data.
///
/// Ids of clusters and members, terms and indexes all repeat when a cluster is founded anew or restored. The
/// data of a request does not, because it has an id that is made from the time.
///
/// The record has big-endian numbers of 8 bytes: the consistent index; index, term, checksum and lineage;
/// and the origin, if there is one.
/// Earlier releases leave it as it is while they go on. The first number then shows that it is out of date.
package struct HistoryStamp: Equatable, Sendable {
    package let index: UInt64
    package let term: UInt64
    package let checksum: UInt32
    package let lineage: Lineage
    /// The second name of the history (`History` in Store), or 0.
    package let origin: UInt64

    package init(index: UInt64, term: UInt64, data: [UInt8], lineage: Lineage, origin: UInt64 = 0) {
        self.origin = origin
        (self.index, self.term, checksum, self.lineage) = (index, term, crc32c(0, data), lineage)
    }

    /// Nil unless the record was written at that consistent index.
    package init?(record: [UInt8], at position: UInt64) {
        func number(_ place: Int) -> UInt64 {
            record[(8 * place)...].prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        }
        guard record.count >= 32, number(0) == position else { return nil }
        (index, term, checksum) = (number(1), number(2), UInt32(truncatingIfNeeded: number(3)))
        lineage = Lineage(rawValue: number(4))
        origin = record.count >= 48 ? number(5) : 0
    }

    package func record(at position: UInt64) -> [UInt8] {
        let numbers = [position, index, term, UInt64(checksum), lineage.rawValue, origin].map(\.bigEndian)
        // The bytes are copied inside the closure.
        return unsafe numbers.withUnsafeBytes { unsafe Array($0.dropLast(origin == 0 ? 8 : 0)) }
    }
}
