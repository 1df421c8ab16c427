import Raft
import Wire

/// The facts about a log that a start needs before it can decide from where to read it. They are read once,
/// in constant memory.
package struct LogOutline: Sendable {
    /// The folder of the log.
    package let directory: String
    /// The recorded snapshots at or below the commit index, the oldest first. The files of other snapshots
    /// are not valid.
    package private(set) var snapshots: [SnapshotRecord] = []
    /// The lowest index that the oldest segment can contain.
    private let firstIndex: LogIndex
    /// False if older segments may have been left out.
    package let isWhole: Bool
    /// The member whose log this is.
    package private(set) var metadata: LogMetadata?
    /// The oldest entry from which on the log has all.
    package private(set) var firstEntry: LogIndex?
    /// The entry at the index that the caller has asked for, if the log has one.
    package private(set) var noted: EntryPrint?
    package private(set) var state = HardState()
    /// The last entry or snapshot.
    package private(set) var last = EntryID.zero
    /// The highest index of an entry. It is above `last` if a new leader has replaced entries by fewer.
    package private(set) var highest = LogIndex(0)
    /// The changes of the configuration that no later entry has replaced, in the order of the log.
    package private(set) var changes: [Entry] = []
    /// Set if the log had more than was found.
    package private(set) var shortfall: LogShortfall?
    /// The first entry of each term.
    private var terms: [EntryID] = []
    /// The lowest index of an entry that is no change of the configuration.
    private var firstRequest: LogIndex?
    /// The snapshots that the leader has sent. They were not made from the entries of this log.
    private var received: [LogIndex] = []
    /// The log in pieces, each with its last entry and the plain bytes of its records. A piece ends with its
    /// segment, or at `pieceSize`.
    private var pieces: [(last: LogIndex, size: Int)] = []

    private static let pieceSize = 4 << 20

    /// Reads the segments from the one that has `start` on. The result is that of a log whose older segments
    /// were purged. The log ends at a record that a crash has torn, and `DurableLog.recover` cuts it off
    /// there.
    package init(
        of directory: String, from start: LogIndex = LogIndex(0), noting index: LogIndex? = nil,
        disk: any Disk = SystemDisk()
    ) throws(JournalError) {
        (self.directory, isWhole) = (directory, start == LogIndex(0))
        var audit = LogAudit()
        // The mark is read first, because that of a running member would get ahead.
        let mark = SyncMark.read(in: directory, disk: disk)
        var reader = try LogReader(in: directory, from: start, disk: disk)
        firstIndex = reader.segments[0].firstIndex
        var lastHead: Int?
        do throws(JournalError) {
            while let record = try reader.next() {
                if record.kind == .metadata { lastHead = record.segment }
                if record.kind == .metadata || pieces.last?.size ?? .max >= Self.pieceSize {
                    pieces.append((audit.last.index, 0))
                }
                defer {
                    pieces[pieces.count - 1] = (
                        audit.last.index, pieces[pieces.count - 1].size + record.dataSize
                    )
                }
                let path = reader.path
                try reader.withData { bytes throws(JournalError) in
                    let content: LogContent
                    do throws(MessageError) { content = try LogContent(record.kind, decoding: bytes) } catch {
                        throw .malformed(path: path, offset: record.offset, .encoding)
                    }
                    let before = audit.last
                    try audit.take(content, at: record, path: path)
                    if case .snapshot(let snapshot) = content, audit.last != before {
                        replace(by: snapshot.id)
                    } else if case .entry(let id, let kind, let data) = content {
                        note(id, kind, bytes.extracting(data))
                        if id.index == index { noted = EntryPrint(id, data: bytes.extracting(data)) }
                    }
                }
            }
        } catch .torn {
            // A torn record was never acknowledged, unless the mark says otherwise.
        }
        // A segment gets its name only when its head is synced.
        guard lastHead == reader.segment else { throw .malformed(path: reader.path, offset: 0, .structure) }
        shortfall = mark?.shortfall(of: reader)
        (metadata, state, firstEntry, last) = (audit.metadata, audit.state, audit.firstIndex, audit.last)
        snapshots = audit.snapshots.filter { $0.id.index <= audit.state.commit }
    }

    package var memberID: MemberID? { metadata?.memberID }

    private mutating func note(_ id: EntryID, _ kind: Entry.Kind, _ data: borrowing RawSpan) {
        drop(from: id.index)
        highest = max(highest, id.index)
        if terms.last?.term != id.term { terms.append(id) }
        if kind == .normal {
            firstRequest = min(firstRequest ?? id.index, id.index)
        } else {
            changes.append(Entry(id: id, kind: kind, data: data.copied()))
        }
    }

    private mutating func replace(by snapshot: EntryID) {
        drop(from: LogIndex(0))
        terms.append(snapshot)
        received.append(snapshot.index)
    }

    private mutating func drop(from index: LogIndex) {
        while let change = changes.last, change.index >= index { changes.removeLast() }
        while let term = terms.last, term.index >= index { terms.removeLast() }
        if let entry = noted, entry.id.index >= index { noted = nil }
    }

    /// An entry behind which the log has at least so many plain bytes, and not many more. Nil if it has
    /// fewer.
    package func index(followedBy size: Int) -> LogIndex? {
        var behind = 0
        return pieces.last { exchange(&behind, with: behind + $0.size) >= size }?.last
    }

    /// Returns the term of the entry at `index`, or nil if the log ends before it.
    package func term(at index: LogIndex) -> Term? {
        index > last.index ? nil : terms.last { $0.index <= index }?.term
    }

    /// Whether this log and a database at `index` together contain everything that the member ever had. With
    /// index 0, whether the log alone does.
    package func completes(_ index: LogIndex) -> Bool {
        // A log is read from a recorded snapshot on. In a new log that is {0, 0}.
        let span = LogSpan(first: firstIndex, foundation: foundation)
        return index <= last.index
            && snapshots.contains { $0.id.index <= index && span.continues($0.id.index) }
    }

    /// The newest snapshot that was not made from this log: the leader sent it, or a restore wrote it before
    /// the first request. Its contents are nowhere else.
    package var foundation: LogIndex {
        let foreign = snapshots.map(\.id.index).filter { index in
            received.contains(index) || firstRequest.map { index < $0 } ?? true
        }
        return foreign.max() ?? LogIndex(0)
    }
}

/// Where a log begins. A start and a running member both judge by it which states the log continues.
package struct LogSpan {
    private let first: LogIndex
    private let foundation: LogIndex

    /// `first` is in the name of the oldest segment. See `LogOutline.foundation` for the other.
    package init(first: LogIndex, foundation: LogIndex) {
        (self.first, self.foundation) = (first, foundation)
    }

    /// Whether the log has every entry behind a snapshot that it has recorded. Index 0 is the empty state.
    package func continues(_ snapshot: LogIndex) -> Bool { snapshot >= max(first, foundation) }
}
