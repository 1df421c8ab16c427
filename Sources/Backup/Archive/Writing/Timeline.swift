import Journal
import Pacing
import Raft
import Synchronization

/// The points in time that a member has passed and its archive has not. Any thread may call it.
///
/// The entries themselves stay in the WAL, which keeps its segments for the `claims`. So nothing waits for
/// the archive, however slow it is.
package final class Timeline: Sendable {
    private struct State {
        var marks: ArraySlice<Mark>
        var newest: Moment
        var claims: [LogIndex]
        /// The sum of the sizes of `marks`.
        var size: Int
        /// The size of the entries that were applied since the last `save`.
        var unsavedSize = 0
        var durable: @Sendable () -> LogIndex = { LogIndex(.max) }
    }

    private let state: Mutex<State>
    private let file: Mutex<MarkFile>
    private let pacer: Pacer
    /// The point in time of the database with which the member has started.
    let start: Moment
    /// The entries up to this one may have been applied before the start, at times that nobody knows.
    private let logged: LogIndex

    /// `term` is that of the last entry at `start`, and `logged` the end of the WAL at that time. `path` is
    /// the file of `save`, on the disk of the WAL.
    package init(
        start: Moment, term: Term, logged: LogIndex, savedAt path: String, _ settings: ArchiveSettings,
        pacer: Pacer
    ) {
        var file = MarkFile(path: path, disk: settings.logDisk)
        var marks = file.read().prefix { $0.end.index <= start.index }
        if marks.last?.end.index != start.index {
            marks.append(Mark(.start, after: start.index, end: start, term: term))
        }
        // Only the archive knows where it ends, and it may hang. Until it has told, all segments are kept.
        let claims = [settings.firstLoggedIndex, start.index]
        state = Mutex(State(marks: marks, newest: start, claims: claims, size: marks.size))
        self.file = Mutex(file)
        self.start = start
        self.logged = logged
        self.pacer = pacer
    }

    /// Has the archive wait for entries that are applied before they are in the WAL. `durable` returns the
    /// last one that is there.
    package func followWAL(_ durable: @escaping @Sendable () -> LogIndex) {
        state.withLock { $0.durable = { [start] in max(start.index, durable()) } }
    }

    /// Whether the WAL lacks the next batch for the archive.
    var awaitsWAL: Bool {
        state.withLock { state in state.marks.first.map { $0.end.index > state.durable() } ?? false }
    }

    /// About the bytes of the entries that the archive lacks.
    package var size: Int { state.withLock { $0.size } }
    /// The indexes from which the archive needs the WAL.
    package var claims: [LogIndex] { state.withLock { $0.claims } }
    /// When the oldest batch was applied that is not in the archive yet.
    package var waitingSince: Timestamp? { state.withLock { $0.marks.first?.end.time } }
    /// Whether so much is waiting that the archive should not wait for its time.
    package var fillsFile: Bool { size >= pacer.limits.archiveFileSize && !awaitsWAL }

    var newest: Moment { state.withLock { $0.newest } }
    /// The threads that may compress the entries.
    var threads: Int { pacer.limits.archiveThreads(behind: size) }

    /// Notes what was applied. Entries that were applied before are left out.
    package func note(_ batch: Batch) {
        guard let last = batch.entries.last else { return }
        add(.entries(checksum: last.checksum), end: batch.end, term: last.id.term, size: batch.size)
    }

    /// Notes that the member has reached a point in time by a snapshot, without the entries that lead there.
    /// Returns the one that it had before.
    package func skip(to moment: Moment) -> Moment {
        defer { add(.snapshot, end: moment, term: Term(0), size: 0) }
        return newest
    }

    private func add(_ kind: Mark.Kind, end: Moment, term: Term, size: Int) {
        state.withLock { state in
            guard end.index > state.newest.index else { return }
            if state.marks.count >= pacer.limits.archiveMarksMax {
                state.marks = state.marks.thinned()
                state.size = state.marks.size
            }
            let after = max(state.newest.index, min(logged, end.index))
            state.marks.append(Mark(kind, after: after, end: end, term: term, size: size))
            state.newest = end
            state.size += size
            state.unsavedSize += size
        }
    }

    /// The oldest marks, for one file. A mark that does not know its entries comes alone.
    func next() -> [Mark] {
        state.withLock { state in
            var size = 0
            let durable = state.durable()
            let marks = state.marks.prefix { mark in
                defer { size += mark.size }
                return mark.knowsEntries && mark.end.index <= durable && size < pacer.limits.archiveFileSize
            }
            return marks.isEmpty ? state.marks.prefix(1).filter { $0.end.index <= durable } : Array(marks)
        }
    }

    /// Forgets what the archive no longer needs. A `Resumption` compares the last entries before `index`.
    func release(through index: LogIndex) {
        state.withLock { state in
            while let first = state.marks.first, first.end.index <= index {
                state.size -= state.marks.removeFirst().size
            }
            if state.marks.isEmpty { state.marks = [] }
            state.claims = [index.lowered(by: Limits.comparedEntries), index]
        }
    }

    /// Saves the marks for the next start. It has to be called when the member stops.
    package func save() throws(DiskError) {
        try file.withLock { file throws(DiskError) in
            let marks = state.withLock { state in
                state.unsavedSize = 0
                return state.marks
            }
            try file.write(marks)
        }
    }

    /// Has to be called several times a second, so that a crash leaves few entries without marks. It writes
    /// nothing while the archive keeps up.
    package func saveIfDue() throws(DiskError) {
        let isDue = state.withLock { $0.marks.isEmpty || min($0.size, $0.unsavedSize) >= Limits.unsavedSize }
        if isDue { try save() }
    }
}
