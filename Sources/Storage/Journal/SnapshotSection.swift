import Raft
import Wire

/// One snapshot in a `.snap` file of version 2 or 3. Such a file grows by a section for each snapshot, and
/// has a name for each that is kept: they are hard links.
///
///     offset  size  field
///     0       8     magic, as in version 1 (`SnapshotFormat`)
///     8       4     version
///     12      36    a copy of the label of the newest complete section
///     48            sections: a label, the new parts (`SnapshotPart`), and a list
///
///     label
///     0       16    term, index
///     16      16    where the list begins, and where it ends
///     32      4     checksum of bytes 0 ..< 32
///
/// A list has the form of a whole file of version 1, in which blocks name parts in place of most records.
/// The parts may lie in any section up to this one.
///
/// 1. A section is written and synced. 2. Its label is copied to offset 12, and synced. 3. It gets its name.
/// Nothing else of a complete section ever changes, so a copy that is made meanwhile is valid, and what
/// follows the newest section means nothing. Without step 2 a copy that was cut short would pass for an
/// earlier snapshot.
struct SnapshotSection {
    static let labelSize = 36
    static let newestLabelOffset: UInt64 = 12
    static let firstOffset = newestLabelOffset + UInt64(labelSize)

    var id: EntryID
    var list: Range<UInt64>

    /// The bytes with which a file begins, until its first section is complete.
    static var beginning: [UInt8] {
        SnapshotFormat.beginning(of: .parts) + [UInt8](repeating: 0, count: labelSize)
    }

    var label: [UInt8] {
        var bytes: [UInt8] = []
        for number in [id.term.rawValue, id.index.rawValue, list.lowerBound, list.upperBound] {
            bytes.appendLittleEndian(number)
        }
        bytes.appendLittleEndian(unsafe crc32c(0, bytes.span.bytes))
        return bytes
    }

    /// The section of `wanted`, or else the newest one, given which that is.
    func find(_ wanted: EntryID?, in file: OpenFile, on disk: any Disk) throws(JournalError) -> Self {
        var offset = Self.firstOffset
        while let wanted, wanted != id, offset < list.upperBound {
            let section = try Self(labelAt: offset, in: file, on: disk)
            if section.id == wanted { return section }
            offset = section.list.upperBound
        }
        return self
    }
}

extension SnapshotSection {
    init(labelAt offset: UInt64, in file: OpenFile, on disk: any Disk) throws(JournalError) {
        func corrupt(_ fault: SnapshotFault) -> JournalError {
            .snapshotCorrupt(path: file.path, offset: offset, fault)
        }
        let bytes = try disk.bytes(of: file, at: offset, count: Self.labelSize)
        guard bytes.count == Self.labelSize else { throw corrupt(.length) }
        let stored = unsafe bytes.span.bytes.littleEndianHalf(at: 32)
        let computed = unsafe crc32c(0, bytes.span.bytes.extracting(first: 32))
        guard stored == computed else { throw corrupt(.checksum(stored: stored, computed: computed)) }
        let words = (0..<4).map { unsafe bytes.span.bytes.littleEndianWord(at: 8 * $0) }
        guard offset < words[2], words[2] < words[3], words[3] < 1 << 62 else { throw corrupt(.length) }
        self.init(id: EntryID(term: Term(words[0]), index: LogIndex(words[1])), list: words[2]..<words[3])
    }
}
