import Journal
import Raft
import Wire

/// What the WAL does not say of a batch of entries: the revision that it led to, and when it was applied.
struct Mark: Sendable {
    enum Kind: Equatable, Sendable {
        /// The checksum is that of the last entry, and ties the mark to its WAL.
        case entries(checksum: UInt32)
        /// The member has started with this database.
        case start
        /// A snapshot has taken the place of the entries.
        case snapshot
    }

    let kind: Kind
    /// The entries behind this index were applied at the time of `end`. If no mark ends there, or only this
    /// one, the times of the entries up to it are unknown.
    let after: LogIndex
    let end: Moment
    let term: Term
    /// `Batch.size` of the entries since the mark before, or 0 if that is unknown.
    var size: Int

    init(_ kind: Kind, after: LogIndex, end: Moment, term: Term, size: Int = 0) {
        (self.kind, self.after, self.end, self.term, self.size) = (kind, after, end, term, size)
    }

    var id: EntryID { EntryID(term: term, index: end.index) }
    var knowsEntries: Bool { kind != .start && kind != .snapshot }

    func ends(with entry: Entry) -> Bool {
        entry.id == id && (kind == .start || kind == .entries(checksum: entry.checksum))
    }
}

extension Entry {
    var checksum: UInt32 { crc32c(0, data[...]) }
}

extension ArraySlice<Mark> {
    var size: Int { reduce(0) { $0 + $1.size } }

    /// Joins neighbours, so that at most half of the marks are left. No revision is lost by that, but a time
    /// within a joined batch is uncertain. The oldest marks go if too few can be joined.
    func thinned() -> Self {
        let sizeMax = Swift.min(4 * size / count, Limits.unsavedSize)
        var kept: [Mark] = []
        for var mark in self {
            if let last = kept.last, last.knowsEntries, mark.knowsEntries, last.size + mark.size <= sizeMax {
                mark.size += kept.removeLast().size
            }
            kept.append(mark)
        }
        return kept.suffix(count * 3 / 4)
    }
}

/// The file `member/archive-times`, which takes the marks over a restart. It has the form of a base, with one
/// record for each mark. A start can do without it.
struct MarkFile {
    private let path: String
    private let disk: any Disk
    private var exists = false

    /// The numbers that stand in place of a checksum.
    private static let start: Int64 = -1
    private static let snapshot: Int64 = -2

    init(path: String, disk: any Disk) { (self.path, self.disk) = (path, disk) }

    /// The marks up to the first damage.
    mutating func read() -> ArraySlice<Mark> {
        var marks: [Mark] = []
        exists = (try? disk.identity(path)) != nil
        try? FileReader(path, on: disk).forEachRecord { _, _, value in
            guard let mark = Self.mark(value.copied()), marks.last?.end.index ?? mark.after <= mark.after
            else { return false }
            marks.append(mark)
            return true
        }
        return marks[...]
    }

    /// Removes the file if there are no marks.
    mutating func write(_ marks: ArraySlice<Mark>) throws(DiskError) {
        guard let last = marks.last else {
            if exchange(&exists, with: false) { try disk.remove(path) }
            return
        }
        let (writer, key) = (try FileWriter(path + ".tmp", on: disk), [UInt8]())
        for mark in marks {
            let value = Self.bytes(of: mark)
            // The spans end with the call.
            _ = try unsafe writer.append(bucket: "marks", key: key.span.bytes, value: value.span.bytes)
        }
        _ = try writer.finish(baseAt: last.end)
        try writer.sync()
        try disk.rename(path + ".tmp", to: path)
        exists = true
        try disk.syncDirectory(parent(of: path))
    }

    private static func bytes(of mark: Mark) -> [UInt8] {
        let kind =
            switch mark.kind {
            case .entries(let checksum): Int64(checksum)
            case .start: start
            case .snapshot: snapshot
            }
        let end = mark.end
        var bytes: [UInt8] = []
        for number in [mark.after.rawValue, mark.term.rawValue, end.index.rawValue] {
            bytes.append(fixed: number)
        }
        for number in [end.revision, end.compacted, end.time.microseconds, Int64(mark.size), kind] {
            bytes.append(fixed: number)
        }
        return bytes
    }

    private static func mark(_ bytes: [UInt8]) -> Mark? {
        guard bytes.count == 64 else { return nil }
        let kind: Mark.Kind =
            switch bytes.fixed(at: 56) as Int64 {
            case start: .start
            case snapshot: .snapshot
            default: .entries(checksum: bytes.fixed(at: 56))
            }
        let end = Moment(
            index: LogIndex(bytes.fixed(at: 16)), revision: bytes.fixed(at: 24),
            compacted: bytes.fixed(at: 32), time: Timestamp(microseconds: bytes.fixed(at: 40)))
        return Mark(
            kind, after: LogIndex(bytes.fixed(at: 0)), end: end, term: Term(bytes.fixed(at: 8)),
            size: bytes.fixed(at: 48))
    }
}
