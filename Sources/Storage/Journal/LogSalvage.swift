import Pacing
import Raft
import Wire

/// What a log still tells that cannot be recovered, because records are damaged or missing.
///
/// The reading goes on behind every hole, where a record proves by its checksum that it follows the one
/// before it. The last hard state and the last entry count, so a hole does not matter if one of each follows
/// it, and if the state at `base` has the entries that were in it.
package struct LogSalvage {
    /// Nil if the beginning of every segment is damaged.
    package private(set) var metadata: LogMetadata?
    /// The changes of the members among the entries up to `kept`.
    package private(set) var changes: [Entry] = []
    /// The last hard state that could be read.
    package private(set) var state = HardState()
    /// The last entry or received snapshot that could be read.
    package private(set) var last = EntryID.zero
    /// The entry that was written last at the index that the caller has asked for.
    package private(set) var noted: EntryPrint?
    /// The last entry that the log had synced, if its `SyncMark` tells that.
    package let synced: LogIndex?
    /// Whether that mark proves that the log has lost its end.
    package private(set) var isCut = false

    private let base: EntryID
    private let notedIndex: LogIndex?
    private var linkedCommit = LogIndex(0)
    private var certainty = Certainty()
    /// The entries that follow `base` without a gap. The log once ended with them, or went on from them.
    private var runs: [Run] = []
    /// The records of entries that were read so far.
    private var entryCount = 0

    /// Entries of one term whose records follow each other.
    private struct Run {
        let first: EntryID
        /// The `entryCount` before the first.
        let number: Int
        var count = 1

        var last: EntryID { EntryID(term: first.term, index: first.index + UInt64(count - 1)) }
    }

    private typealias Visit = (_ number: Int, EntryID, Entry.Kind, borrowing RawSpan) -> Void

    /// What the records since the last hole have shown.
    private struct Certainty {
        var hasState = false
        var hasLast = false
        /// The log ends with `kept` at this point.
        var isLinked = false
        var hasEnd = false
        /// The hole has bytes that are no zeros.
        var isGarbled = false
    }

    /// `base` is the position of a state that is whole.
    package init(
        of directory: String, after base: EntryID = .zero, noting index: LogIndex? = nil,
        disk: any Disk = SystemDisk()
    ) {
        self.init(of: directory, after: base, noting: index, disk: disk) { _, _, _, _ in }
    }

    private init(
        of directory: String, after base: EntryID, noting index: LogIndex?, disk: any Disk, _ visit: Visit
    ) {
        self.base = base
        notedIndex = index
        let names = (try? DurableLog.segmentNames(in: directory, disk: disk)) ?? []
        let mark = SyncMark.read(in: directory, disk: disk)
        synced = mark?.last
        certainty.hasLast = names.first?.sequence == 0
        certainty.isGarbled = names.isEmpty
        var checksum: UInt32 = 0
        for name in names {
            do {
                let file = try disk.open(joined(directory, name.text), .read)
                defer { disk.close(file) }
                var reader = try SegmentReader(
                    disk: disk, file: file, isLast: name == names.last, checksum: checksum)
                try read(&reader, name, mark, visit)
                checksum = reader.checksum
            } catch {
                noteHole(isGarbled: true)
            }
        }
    }

    /// Nil if the end of the log is not certain.
    package var promises: Promises? {
        guard certainty.hasEnd, certainty.hasState, certainty.hasLast else { return nil }
        return promises(through: last)
    }

    /// What the log would have promised if it had ended with this entry.
    package func promises(through last: EntryID) -> Promises {
        // A crash may have come between entries and the hard state of their term (`Origin`).
        let term = max(state.term, last.term)
        return Promises(term: term, vote: term == state.term ? state.vote : nil, last: last)
    }

    /// The last entry that follows `base` without a gap, or else `base`.
    package var kept: EntryID { runs.last?.last ?? base }

    /// Reads the entries behind `base` up to `kept` again, from the same files in `directory`, and holds only
    /// a portion at a time. Returns false if the files no longer give them all.
    package func forEachPortion<Failure>(
        in directory: String, disk: any Disk = SystemDisk(), _ body: ([Entry]) throws(Failure) -> Void
    ) throws(Failure) -> Bool {
        if runs.isEmpty { return true }
        var (rest, next, portion, size) = (runs[...], base.index + 1, [Entry](), 0)
        var failure: Failure?
        _ = LogSalvage(of: directory, after: base, noting: nil, disk: disk) { number, id, kind, data in
            guard failure == nil, let run = rest.first, id == EntryID(term: run.first.term, index: next),
                number == run.number + Int(next - run.first.index)
            else { return }
            portion.append(Entry(id: id, kind: kind, data: data.copied()))
            (next, size) = (next + 1, size + data.byteCount + MemoryLayout<Entry>.stride)
            if id == run.last { rest.removeFirst() }
            guard size >= MemoryBudget.own[.filePart] || rest.isEmpty else { return }
            do throws(Failure) { try body(portion) } catch { failure = error }
            (portion, size) = ([], 0)
        }
        if let failure { throw failure }
        return rest.isEmpty
    }

    /// Calls `body` with every entry that can be read, also behind holes and if a later one has replaced it.
    package static func forEachEntry(in directory: String, _ body: (Entry) -> Void) {
        _ = LogSalvage(of: directory, after: .zero, noting: nil, disk: SystemDisk()) { _, id, kind, data in
            body(Entry(id: id, kind: kind, data: data.copied()))
        }
    }

    /// How far those entries are known to be committed.
    package var commit: LogIndex { max(base.index, min(linkedCommit, kept.index)) }

    /// Whether the files have no trace of an entry behind `kept`. False if there are no files.
    package var isExhaustive: Bool { last.index <= kept.index && !certainty.isGarbled }

    private mutating func read(
        _ reader: inout SegmentReader, _ name: SegmentName, _ mark: SyncMark?, _ visit: Visit
    ) throws(JournalError) {
        var previous: RecordKind?
        while true {
            do throws(JournalError) {
                while let record = try reader.next() {
                    let isInPlace = previous != .checksum || record.kind == .metadata
                    if !isInPlace || !reader.withData(of: record, { add(record.kind, $0, visit) }) {
                        noteHole(isGarbled: true)
                    }
                    previous = record.kind
                }
                if !reader.isLast { return }
            } catch .torn {
                // It is judged like an end.
            } catch {
                noteHole(isGarbled: true)
                previous = nil
                if try reader.resume() { continue } else { return }
            }
            // Sound records behind the end of all that was synced are the rest of a torn write.
            let shortfall = mark?.evidence(sequence: name.sequence, offset: reader.offset, size: reader.size)
            isCut = shortfall != nil
            if shortfall == nil, last.index >= base.index, previous != nil, previous != .checksum {
                return certainty.hasEnd = true
            }
            noteHole(isGarbled: certainty.isGarbled)
            previous = nil
            guard try reader.resume() else { return }
        }
    }

    private mutating func noteHole(isGarbled: Bool) { certainty = Certainty(isGarbled: isGarbled) }

    /// Returns false for a record that no log has there. No checksum covers its kind or its place.
    private mutating func add(_ kind: RecordKind, _ data: borrowing RawSpan, _ visit: Visit) -> Bool {
        guard let content = try? LogContent(kind, decoding: data) else { return false }
        switch content {
        case .checksum: break
        case .metadata(let found):
            metadata = metadata ?? found
            return metadata == found
        case .state(let found):
            guard found.mayFollow(state) else { return false }
            (state, certainty.hasState) = (found, true)
            if certainty.isLinked { linkedCommit = found.commit }
        case .entry(let id, let kind, let range):
            guard id.index > state.commit, (1..<Limits.termEnd).contains(id.term.rawValue),
                kind == .normal || !range.isEmpty, certainty.hasLast ? id.index <= last.index + 1 : id > last
            else { return false }
            (last, certainty.hasLast, certainty.isGarbled) = (id, true, false)
            if id.index == notedIndex { noted = EntryPrint(id, data: data.extracting(range)) }
            link(id, kind, data.extracting(range))
            visit(entryCount, id, kind, data.extracting(range))
            entryCount += 1
        case .snapshot(let snapshot):
            // One that the leader has sent replaces all entries. One of this member says nothing of the end.
            let id = snapshot.id
            // The log of a restore begins like any other, but its keys are only in this snapshot.
            if base == .zero, id == kept, changes.count == id.index.rawValue { (runs, changes) = ([], []) }
            if id == base, runs.isEmpty { certainty.isLinked = true }
            if id.index > base.index, id.index > kept.index || term(at: id.index) != id.term {
                certainty.isLinked = false
            }
            if id > last || id.index > last.index { last = id }
        }
        return true
    }

    private mutating func link(_ id: EntryID, _ kind: Entry.Kind, _ data: borrowing RawSpan) {
        guard id.index > base.index else { return (runs, changes, certainty.isLinked) = ([], [], id == base) }
        guard id.index <= kept.index + 1 else { return certainty.isLinked = false }
        let before = LogIndex(id.index.rawValue - 1)
        // Neighbours of one term are of one leader, whatever a hole between their records has held.
        guard certainty.isLinked || term(at: before) == id.term || before == LogIndex(0) else { return }
        if id.index <= kept.index { dropEntries(from: id.index) }
        if let run = runs.last, run.first.term == id.term, run.number + run.count == entryCount {
            runs[runs.count - 1].count += 1
        } else {
            runs.append(Run(first: id, number: entryCount))
        }
        if kind != .normal { changes.append(Entry(id: id, kind: kind, data: data.copied())) }
        certainty.isLinked = true
    }

    private func term(at index: LogIndex) -> Term {
        (runs.last { $0.first.index <= index }?.first ?? base).term
    }

    private mutating func dropEntries(from index: LogIndex) {
        runs.removeAll { $0.first.index >= index }
        changes.removeAll { $0.index >= index }
        if let run = runs.last { runs[runs.count - 1].count = Int(index - run.first.index) }
    }
}
