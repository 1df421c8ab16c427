import Pacing
import Raft
import Wire

/// The state that results from the records of a log after a snapshot.
///
/// Rules: an entry above the snapshot is placed at its index and removes the earlier ones from there on,
/// which must not be committed. The last hard state counts. The metadata is the same in every segment. The
/// snapshot itself must be recorded.
///
/// The checksum of a record does not cover its kind. So records that no log can contain are refused, because
/// a flipped bit in the kind produces them: entries below the commit index, terms that go back, and votes
/// that change.
struct Replay {
    let start: EntryID
    /// Entries up to here are in the database.
    private let applied: LogIndex
    /// The data of the entries up to here is not kept, because the database has them and no other member will
    /// need them.
    private let forgotten: LogIndex
    /// The size of the data of applied entries in `entries`, and its limit.
    private var appliedData = 0
    private let appliedDataMax: Int
    /// The number of the oldest entries whose data was not kept, because of `forgotten` or of
    /// `appliedDataMax`.
    private(set) var emptied = 0
    private(set) var metadata: LogMetadata?
    private(set) var state: HardState?
    private(set) var entries: [Entry] = []
    private(set) var snapshots: [SnapshotRecord] = []
    private(set) var knowsStart = false
    /// The term of the entry at the index of the start, if the log has that entry.
    private var termAtStart: Term?
    /// The index of the last entry or snapshot, which is a part of the name of the next segment.
    private(set) var lastIndex = LogIndex(0)
    private(set) var recordCount = 0
    private var ordinal = 0
    /// The data of the records of the present segment.
    private(set) var segmentSize: PlainSize = 0

    /// `appliedMax` is the number of entries up to `applied` whose data is kept.
    init(
        start: EntryID, applied: LogIndex = LogIndex(0), appliedMax: UInt64 = .max, appliedDataMax: Int = .max
    ) {
        self.start = start
        self.applied = applied
        forgotten = LogIndex(applied.rawValue - min(applied.rawValue, appliedMax))
        self.appliedDataMax = appliedDataMax
    }

    mutating func beginSegment() { (ordinal, segmentSize) = (0, 0) }

    /// Called at the end of each segment, which has at least its checksum and metadata records.
    func endSegment(path: String) throws(JournalError) {
        guard ordinal >= 2 else { throw .malformed(path: path, offset: 0, .structure) }
    }

    mutating func take(
        _ record: Record, _ data: borrowing RawSpan, path: String
    ) throws(JournalError) {
        let place = Place(path: path, offset: record.offset)
        // Every segment begins with its checksum and metadata records, and has no others.
        guard (ordinal == 0) == (record.kind == .checksum), (ordinal == 1) == (record.kind == .metadata)
        else {
            throw place.malformed(.structure)
        }
        switch record.kind {
        case .checksum: break
        case .metadata: try take(place.decode(data, LogMetadata.init(decoding:)), at: place)
        case .entry: try take(entry: data, at: place)
        case .state: try take(place.decode(data, HardState.init(decoding:)), at: place)
        case .snapshot: try take(place.decode(data, SnapshotRecord.init(decoding:)), at: place)
        }
        ordinal += 1
        recordCount += 1
        segmentSize += PlainSize(data.byteCount)
    }

    private mutating func take(_ new: LogMetadata, at place: Place) throws(JournalError) {
        guard metadata == nil || metadata == new else {
            throw .metadataConflict(path: place.path, offset: place.offset)
        }
        metadata = new
    }

    private mutating func take(entry bytes: borrowing RawSpan, at place: Place) throws(JournalError) {
        let (id, kind, data) = try place.decode(bytes, Entry.head(of:))
        guard id.index > state?.commit ?? LogIndex(0), (1..<Limits.termEnd).contains(id.term.rawValue),
            kind != .configurationChange || !data.isEmpty
        else { throw place.malformed(.implausible) }
        lastIndex = id.index
        if id.index == start.index { termAtStart = id.term }
        guard id.index > start.index else {
            // It cuts off what was there, like any other:
            // 1. Entries 126 to 130 of term 30 were saved and never committed; 126 of term 33 replaced them.
            // 2. A snapshot was taken at 126, and read from there 127 of term 30 would follow 126 of term 33.
            cut(to: 0)
            return
        }
        let position = id.index - start.index - 1
        guard position <= UInt64(entries.count) else {
            throw .gap(
                path: place.path, offset: place.offset,
                expected: start.index + UInt64(entries.count) + 1, found: id.index)
        }
        cut(to: Int(position))
        guard entries.last?.term ?? Term(0) <= id.term else { throw place.malformed(.implausible) }
        if id.index <= forgotten {
            entries.append(Entry(id: id, kind: kind, data: []))
            emptied = entries.count
            return
        }
        entries.append(Entry(id: id, kind: kind, data: bytes.extracting(data).copied()))
        guard id.index <= applied else { return }
        appliedData += data.count
        while appliedData > appliedDataMax, emptied < entries.count {
            appliedData -= entries[emptied].data.count
            entries[emptied].data = []
            emptied += 1
        }
    }

    private mutating func cut(to count: Int) {
        for entry in entries[count...] where entry.index <= applied { appliedData -= entry.data.count }
        entries.removeLast(entries.count - count)
        emptied = min(emptied, count)
    }

    private mutating func take(_ new: HardState, at place: Place) throws(JournalError) {
        guard new.mayFollow(state ?? HardState()) else { throw place.malformed(.implausible) }
        state = new
    }

    /// The newest committed snapshot that does not match the entries of the log. It was received from the
    /// leader and has replaced the earlier entries, so the log cannot be read across it.
    var breach: EntryID? {
        let commit = state?.commit ?? LogIndex(0)
        return snapshots.map(\.id).filter { id in
            guard id.index > start.index, id.index <= commit else { return false }
            let position = id.index - start.index - 1
            return position >= UInt64(entries.count) || entries[Int(position)].term != id.term
        }.max()
    }

    private mutating func take(_ snapshot: SnapshotRecord, at place: Place) throws(JournalError) {
        snapshots.append(snapshot)
        lastIndex = max(lastIndex, snapshot.id.index)
        guard snapshot.id.index == start.index else { return }
        guard snapshot.id.term == start.term else {
            throw .snapshotMismatch(
                path: place.path, offset: place.offset, expected: start, found: snapshot.id)
        }
        // The entries after a snapshot of this member continue the log. A snapshot received from the leader
        // has replaced the whole log, so the entries saved before it are removed. If the entry at its index
        // has the same term, the snapshot is this member's own, or was recorded a second time, and has
        // replaced nothing.
        if !knowsStart, termAtStart != start.term { cut(to: 0) }
        knowsStart = true
    }
}

extension HardState {
    /// True if this state can follow `old`: terms and commit indexes never go back, and the vote of a term
    /// does not change.
    func mayFollow(_ old: HardState) -> Bool {
        (max(old.term.rawValue, 1)..<Limits.termEnd).contains(term.rawValue) && old.commit <= commit
            && (old.term < term || old.vote == nil || old.vote == vote)
    }
}

/// The place of a record, for error messages.
private struct Place {
    var path: String
    var offset: UInt64

    func malformed(_ fault: RecordFault) -> JournalError {
        .malformed(path: path, offset: offset, fault)
    }

    func decode<R>(
        _ data: borrowing RawSpan, _ body: (borrowing RawSpan) throws(MessageError) -> R
    ) throws(JournalError) -> R {
        do throws(MessageError) { return try body(data) } catch { throw malformed(.encoding) }
    }
}
