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
    /// The entries that follow `base` without a gap. The log once ended with them, or went on from them.
    package private(set) var entries: [Entry] = []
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

    /// What the records since the last hole have shown.
    private struct Certainty {
        var hasState = false
        var hasLast = false
        /// The log ends with `entries` at this point.
        var isLinked = false
        var hasEnd = false
        /// The hole has bytes that are no zeros.
        var isGarbled = false
    }

    /// `base` is the position of a state that is whole. All entries behind it are read into memory.
    package init(
        of directory: String, after base: EntryID = .zero, noting index: LogIndex? = nil,
        disk: any Disk = SystemDisk()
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
                try read(&reader, name, mark)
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

    /// The last of `entries`, or else `base`.
    package var kept: EntryID { entries.last?.id ?? base }

    /// How far `entries` are known to be committed.
    package var commit: LogIndex { max(base.index, min(linkedCommit, kept.index)) }

    /// Whether the files have no trace of an entry behind `kept`. False if there are no files.
    package var isExhaustive: Bool { last.index <= kept.index && !certainty.isGarbled }

    private mutating func read(
        _ reader: inout SegmentReader, _ name: SegmentName, _ mark: SyncMark?
    ) throws(JournalError) {
        var previous: RecordKind?
        while true {
            do throws(JournalError) {
                while let record = try reader.next() {
                    let isInPlace = previous != .checksum || record.kind == .metadata
                    if !isInPlace || !reader.withData(of: record, { add(record.kind, $0) }) {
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
    private mutating func add(_ kind: RecordKind, _ data: borrowing RawSpan) -> Bool {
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
        case .snapshot(let snapshot):
            // One that the leader has sent replaces all entries. One of this member says nothing of the end.
            let id = snapshot.id
            if id == base, entries.isEmpty { certainty.isLinked = true }
            if id.index > base.index, !entries.contains(where: { $0.id == id }) { certainty.isLinked = false }
            if id > last || id.index > last.index { last = id }
        }
        return true
    }

    private mutating func link(_ id: EntryID, _ kind: Entry.Kind, _ data: borrowing RawSpan) {
        guard id.index > base.index else { return (entries, certainty.isLinked) = ([], id == base) }
        guard id.index <= kept.index + 1 else { return certainty.isLinked = false }
        let place = Int(id.index - base.index) - 1
        let before = place == 0 ? base : entries[place - 1].id
        // Neighbours of one term are of one leader, whatever a hole between their records has held.
        guard certainty.isLinked || before.term == id.term || before == .zero else { return }
        entries.removeLast(entries.count - place)
        entries.append(Entry(id: id, kind: kind, data: data.copied()))
        certainty.isLinked = true
    }
}
