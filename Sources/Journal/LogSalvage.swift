import Raft
import Wire

/// What a log still tells that cannot be recovered, because a record is damaged or its beginning is needed
/// and gone.
///
/// The reading goes on behind one record with a wrong checksum. The next record then proves by its own
/// checksum that it is the successor. The last hard state and the last entry count, so the damaged record
/// does not matter if one of each follows it.
package struct LogSalvage {
    /// Nil if the beginning of the log is damaged.
    package private(set) var metadata: LogMetadata?
    private var state: HardState?
    private var last: EntryID?
    /// The entries from the index of `base` on, without a gap.
    private var run: [Entry] = []
    private let base: EntryID?

    /// With a `base`, the entries behind it are kept.
    package init(of directory: String, after base: EntryID? = nil, disk: any Disk = SystemDisk()) {
        self.base = base
        if !read(directory, disk) { (state, last) = (nil, nil) }
    }

    /// Nil if the end of the log is not certain.
    package var promises: Promises? {
        guard let state, let last else { return nil }
        // A crash may have come between entries and the hard state of their term (`Origin`).
        let term = max(state.term, last.term)
        return Promises(term: term, vote: term == state.term ? state.vote : nil, last: last)
    }

    /// All entries behind `base` and the commit index, or nil if one of them is lost.
    package var rest: (entries: [Entry], commit: LogIndex)? {
        guard let state, let last, run.first?.id == base, run.last?.id == last else { return nil }
        return (Array(run.dropFirst()), min(state.commit, last.index))
    }

    /// Returns whether the end of the log was reached.
    private mutating func read(_ directory: String, _ disk: any Disk) -> Bool {
        guard var reader = try? LogReader(in: directory, disk: disk) else { return false }
        let mark = SyncMark.read(in: directory, disk: disk)
        var isDamaged = false
        while true {
            do throws(JournalError) {
                guard let record = try reader.next() else { return mark?.shortfall(of: reader) == nil }
                guard reader.withData({ take(record.kind, $0) }) else { return false }
            } catch .torn {
                return mark?.shortfall(of: reader) == nil
            } catch {
                let segment = reader.segment
                guard case .corrupt = error, !isDamaged, (try? reader.passOver()) == true,
                    reader.segment == segment
                else { return false }
                (isDamaged, state, last, run) = (true, nil, nil, [])
            }
        }
    }

    /// Returns false for a record that no log has there.
    private mutating func take(_ kind: RecordKind, _ data: borrowing RawSpan) -> Bool {
        guard let content = try? LogContent(kind, decoding: data) else { return false }
        switch content {
        case .checksum: break
        case .metadata(let found): metadata = metadata ?? found
        case .state(let found):
            guard found.mayFollow(state ?? HardState()) else { return false }
            state = found
        case .entry(let id, let kind, let range):
            last = id
            while let replaced = run.last, replaced.index >= id.index { run.removeLast() }
            guard let base, id.index == run.last.map({ $0.index + 1 }) ?? base.index else { break }
            run.append(Entry(id: id, kind: kind, data: data.extracting(range).copied()))
        case .snapshot(let snapshot):
            // One that the leader has sent replaces all entries. One of this member says nothing of the end.
            last = last.map { max($0, snapshot.id) }
            guard let base, snapshot.id.index >= base.index, !run.contains(where: { $0.id == snapshot.id })
            else { break }
            run = [Entry(id: snapshot.id, data: [])]
        }
        return true
    }
}
