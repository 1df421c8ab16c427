import Raft
import Wire

/// Reads committed entries in their order from a WAL that is being written.
///
/// The WAL also has entries that a later leader has replaced. So an entry is returned only after a later
/// record has shown that it is committed: a hard state, or the entry that the caller knows to be committed.
/// The reader never goes beyond that entry, and so never depends on a write that is under way.
package struct CommittedEntries: ~Copyable {
    private var reader: LogReader
    /// The checksum of a record does not cover its kind, so a flipped bit there is found only by this.
    private var audit = LogAudit()
    private let metadata: LogMetadata
    /// The entries before `next` that were not returned yet, behind the one that was returned last.
    private var committed: [Entry] = []
    private var committedBytes = 0
    /// The entries from `next` on, which a later record may still replace.
    private var pending: [Entry] = []
    private var next: LogIndex

    /// Begins at `index`, which must be above 0. Throws `.noSegment` if its segment is gone.
    package init(
        in directory: String, of metadata: LogMetadata, from index: LogIndex, disk: any Disk
    ) throws(JournalError) {
        let reader = try LogReader(in: directory, from: index, disk: disk)
        self.init(reader, of: metadata, from: index)
    }

    private init(_ reader: consuming LogReader, of metadata: LogMetadata, from index: LogIndex) {
        self.reader = reader
        self.metadata = metadata
        next = index
    }

    /// The lowest `LogRead.after` that this reader can still answer.
    package var position: LogIndex { committed.first?.index ?? next }

    /// Requires `position <= request.after`. The reader cannot be used again unless it has returned entries.
    package mutating func read(_ request: LogRead) throws(JournalError) -> LogRead.Result {
        skip(to: request.after)
        // What was read ahead at the end of the WAL may have been written since.
        _ = try reader.lookAgain()
        while next <= request.through.index, committed.count < 2 || committedBytes < request.bytesMax {
            guard let record = try reader.next() else { return .missing(before: request.through.index) }
            if let gap = try take(record, through: request.through) { return .missing(before: gap) }
        }
        var (end, bytes) = (2, committed[1].size)
        while end < committed.count, committed[end].index <= request.through.index {
            bytes += committed[end].size
            if bytes > request.bytesMax { break }
            end += 1
        }
        defer { skip(to: committed[end - 1].index) }
        return .entries(Array(committed[1..<end]), previous: committed[0].id)
    }

    private mutating func skip(to index: LogIndex) {
        let passed = committed.prefix { $0.index < index }.count
        for place in 0..<passed { committedBytes -= committed[place].size }
        committed.removeFirst(passed)
        guard next < index else { return }
        pending.removeAll { $0.index < index }
        next = index
    }

    /// Returns the index at which the WAL goes on if it lacks the next entry.
    private mutating func take(_ record: LogRecord, through last: EntryID) throws(JournalError) -> LogIndex? {
        var data: [UInt8] = []
        let content = try? reader.withData { [next] bytes throws(MessageError) in
            let content = try LogContent(record.kind, decoding: bytes)
            if case .entry(let id, _, let range) = content, id.index >= next {
                data = bytes.extracting(range).copied()
            }
            return content
        }
        guard let content else { throw .malformed(path: reader.path, offset: record.offset, .encoding) }
        try audit.take(content, at: record, path: reader.path)
        switch content {
        case .checksum, .state: break
        case .metadata(let found):
            guard found == metadata else { throw .metadataConflict(path: reader.path, offset: record.offset) }
        case .snapshot(let snapshot): return take(snapshot: snapshot.id)
        case .entry(let id, let kind, _):
            // A hard state counts only from here, because etcd before 3.4 writes that of a received
            // snapshot before the record which shows that the earlier entries are replaced.
            confirm(through: audit.state.commit)
            guard id.index <= next + UInt64(pending.count) else { return LogIndex(id.index.rawValue - 1) }
            pending.removeLast(pending.count - Int(max(id.index, next) - next))
            if id.index >= next { pending.append(Entry(id: id, kind: kind, data: data)) }
            if id == last { confirm(through: id.index) }
        }
        return nil
    }

    /// A snapshot of this member names one of its entries. A received one replaces them all.
    private mutating func take(snapshot id: EntryID) -> LogIndex? {
        guard id.index >= next, !pending.contains(where: { $0.id == id }) else { return nil }
        guard id.index == next, committed.isEmpty else { return id.index }
        pending = [Entry(id: id, data: [])]
        return nil
    }

    private mutating func confirm(through index: LogIndex) {
        guard index >= next else { return }
        let count = Int(min(index - next + 1, UInt64(pending.count)))
        for place in 0..<count { committedBytes += pending[place].size }
        committed += pending[..<count]
        pending.removeFirst(count)
        next = next + UInt64(count)
    }
}
