import Journal
import Raft

/// Writes the archive of one member. It has no thread and no clock: its driver calls `writeEntries` twice a
/// second, `tidy` every few seconds, and `copy` in between for as long as that has work.
///
/// Any call may block for as long as the archive's disk does. After an error nothing is lost, and the next
/// call tries again. The archiver never reads the database: it asks for a base by `wantedBase`, and gets it
/// as a file on the member's own disk. So a slow archive holds no view of the database.
package final class Archiver {
    package enum Event: Equatable, Sendable {
        case began(folder: String, Moment)
        case resumed(folder: String, Moment)
        /// The files of this run are not all there any more, or the log does not continue them.
        case broken(folder: String)
        case base(path: String, FileHeader)
    }

    /// The run that is being written.
    private struct Current {
        let run: Run
        let origin: FileHeader.Origin
        /// Where the run begins.
        let start: LogIndex
        var base: FileHeader?
        /// Entries of the run from before the start, which the member has to apply again.
        var expected: [Entry] = []

        func isContinued(by batch: Batch) -> Bool {
            guard let first = batch.entries.first?.index else { return false }
            return expected.allSatisfy {
                $0.index < first || $0.index > batch.end.index || batch.entries[Int($0.index - first)] == $0
            }
        }
    }

    private static let entriesName = "entries.part"
    static let temporaryNames = [entriesName, FileCopy.temporaryName]

    private let settings: ArchiveSettings
    private let disk: any Disk
    private let queue: ArchiveQueue
    /// The last entry in the database at the start, until it is decided whether a run is continued.
    private var resuming: EntryID?
    /// The runs of this member, the oldest first.
    private var runs: [Run] = []
    private var current: Current?
    private var pending: [Batch] = []
    private var offered: (file: FileHandle, header: FileHeader)?
    private var copying: FileCopy?
    /// Set by a failure, after which the folder may be another one.
    private var isDoubtful = false
    /// The moment up to which entries are written.
    package private(set) var position: Moment
    /// What the driver has to tell. It empties the list.
    package var events: [Event] = []

    /// `start` is the moment of the database. `term` is that of its last entry, or nil if the log was changed
    /// by force, so that no run may be continued.
    package init(
        _ settings: ArchiveSettings, queue: ArchiveQueue, start: Moment, term: Term?, on disk: any Disk
    ) {
        self.settings = settings
        self.queue = queue
        self.disk = disk
        position = start
        resuming = term.map { EntryID(term: $0, index: start.index) }
    }

    /// Whether the present run has a base, so that its newest moment can be restored.
    package var hasBase: Bool { current?.base != nil }
    /// Bytes of the member's files.
    package var size: UInt64 { runs.reduce(0) { $0 + $1.size } }
    package var isOverSize: Bool { settings.retention.isExceeded(by: runs) }

    /// Writes all that is in the queue.
    package func writeEntries(at now: Timestamp) throws(ArchiveError) {
        try doubtingOnFailure { () throws(ArchiveError) in
            pending += queue.take()
            var current = try open(at: now)
            while let first = pending.first {
                if !current.isContinued(by: first) {
                    if !first.entries.isEmpty { events.append(.broken(folder: current.run.folder)) }
                    position = first.end
                    release(1)
                    endRun()
                    current = try open(at: now)
                } else if first.end.index <= position.index {
                    // The run has these entries from before the start.
                    let known = pending.prefix { $0.end.index <= position.index }
                    release(known.prefix(while: current.isContinued).count)
                } else {
                    var size = 0
                    let batches = pending.prefix { batch in
                        defer { size += batch.size }
                        return !batch.entries.isEmpty && size < Limits.newFileSize
                    }
                    try write(batches, to: current)
                    release(batches.count)
                }
            }
        }
    }

    private func release(_ count: Int) {
        let size = pending.prefix(count).reduce(0) { $0 + $1.size }
        pending.removeFirst(count)
        queue.release(size: size, next: pending.first)
    }

    private func write(_ batches: ArraySlice<Batch>, to current: Current) throws(ArchiveError) {
        guard let last = batches.last else { return }
        try settings.checkRoom(for: 1, on: disk)
        let header = FileHeader(
            kind: .entries, origin: current.origin, from: position, to: last.end, base: current.base?.to.index
        )
        try onDisk { () throws(DiskError) in
            let writer = try FileWriter(current.run.folder + "/" + Self.entriesName, on: disk)
            writer.threads = queue.threads
            for batch in batches { try writer.append(batch.after(position.index)) }
            current.run.add(try writer.publish(header, in: current.run.folder))
        }
        position = last.end
    }

    /// The least index that a new base has to have, or nil if none is needed now.
    package func wantedBase(at now: Timestamp) -> LogIndex? {
        guard let current, offered == nil else { return nil }
        guard let base = current.base else { return current.start }
        return settings.retention.wantsBase(after: base, in: current.run, at: now) ? position.index : nil
    }

    /// Takes a base from `FileWriter.finish`. It is dropped if a gap has come after it.
    package func offer(_ base: FileHandle) throws(ArchiveError) {
        do throws(Damage) { offered = (base, try FileReader(base).header) } catch { throw .damaged(error) }
    }

    /// Does a little of bringing a base into the archive, or of a merge. False if there was nothing to do.
    package func copy(at now: Timestamp) throws(ArchiveError) -> Bool {
        guard let current else { return false }
        do throws(ArchiveError) {
            if copying == nil { copying = try beginBase(in: current) }
            if copying == nil { copying = try beginMerge(in: current) }
            guard let copying else { return false }
            guard let header = try copying.step() else { return true }
            self.copying = nil
            current.run.add(header)
            guard header.kind == .base else { return true }
            offered = nil
            self.current?.base = header
            events.append(.base(path: current.run.path(header.name), header))
        } catch {
            if case .damaged = error { offered = nil }
            abandonCopy()
            isDoubtful = true
            throw error
        }
        try tidy(at: now)
        return true
    }

    private func beginBase(in current: Current) throws(ArchiveError) -> FileCopy? {
        guard let (file, made) = offered else { return nil }
        guard made.to.index >= (current.base.map { $0.to.index + 1 } ?? current.start) else {
            offered = nil
            return nil
        }
        // It waits for the entries that lead to it, or for the gap before it.
        guard made.to.index <= position.index else { return nil }
        try settings.checkRoom(for: made.size, on: disk)
        var header = made
        header.origin = current.origin
        let reader: FileReader
        do throws(Damage) { reader = try FileReader(file) } catch { throw .damaged(error) }
        return try onDisk { () throws(DiskError) in try FileCopy(header, in: current.run, of: reader, and: [])
        }
    }

    private func beginMerge(in current: Current) throws(ArchiveError) -> FileCopy? {
        guard let files = settings.retention.filesToMerge(in: current.run), var header = files.last?.header
        else { return nil }
        try settings.checkRoom(for: files.reduce(0) { $0 + $1.header.size }, on: disk)
        header.from = files[0].from
        header.level += 1
        return try onDisk { () throws(DiskError) in
            try FileCopy(header, in: current.run, of: nil, and: files.map(\.header.name))
        }
    }

    private func abandonCopy() {
        guard copying.take() != nil, let current else { return }
        // If this fails, the next copy or the retention gets rid of the file.
        try? disk.remove(current.run.folder + "/" + FileCopy.temporaryName)
    }

    /// Looks whether the files are still there, and removes those that the retention does not keep.
    package func tidy(at now: Timestamp) throws(ArchiveError) {
        isDoubtful = true
        // On a full disk no run can be begun until old files have gone.
        let opening = Result { () throws(ArchiveError) in _ = try open(at: now) }
        // A merge reads files that may have expired.
        if copying?.header.kind != .entries {
            try onDisk { () throws(DiskError) in
                for run in runs.dropLast() { try run.scan() }
                try settings.retention.prune(&runs, at: now)
            }
        }
        try opening.get()
    }

    private func doubtingOnFailure(_ body: () throws(ArchiveError) -> Void) throws(ArchiveError) {
        do throws(ArchiveError) { try body() } catch {
            isDoubtful = true
            queue.failed()
            if let current { try? disk.remove(current.run.folder + "/" + Self.entriesName) }
            throw error
        }
    }
}

/// Beginning, continuing and ending a run.
extension Archiver {
    /// The run to write to: the present one if it is whole, the one from before the start, or a new one.
    private func open(at now: Timestamp) throws(ArchiveError) -> Current {
        if let current, !isDoubtful { return current }
        // While this fails, the archive may only be unmounted, and its run may come back.
        try onDisk { () throws(DiskError) in try disk.makeFolder(settings.clusterFolder) }
        if let current, try !isWhole(current) {
            events.append(.broken(folder: current.run.folder))
            endRun()
        }
        isDoubtful = false
        if let current { return current }
        runs = try onDisk { () throws(DiskError) in try ownRuns() }
        if let start = resuming { try resume(at: start) }
        resuming = nil
        let opened = if let current { current } else { try begin(at: now) }
        current = opened
        return opened
    }

    private func isWhole(_ current: Current) throws(ArchiveError) -> Bool {
        guard try onDisk({ () throws(DiskError) in try current.run.scan() }) else { return false }
        let first = current.base?.to.index ?? current.start
        if current.base == nil, first == position.index { return true }
        return current.run.stretches.contains { stretch in
            stretch.from.index <= first && stretch.to.index >= position.index
                && (current.base == nil || stretch.bases.contains { $0.header == current.base })
        }
    }

    private func ownRuns() throws(DiskError) -> [Run] {
        let names = try disk.list(settings.clusterFolder) ?? []
        return try names.filter { $0.hasSuffix(settings.suffix) }.sorted().map { name throws(DiskError) in
            let folder = settings.clusterFolder + "/" + name
            let run = runs.first { $0.folder == folder } ?? Run(folder, on: disk)
            try run.scan()
            return run
        }
    }

    private func resume(at start: EntryID) throws(ArchiveError) {
        guard let run = runs.last(where: { $0.lastIndex ?? LogIndex(0) > LogIndex(0) }) else { return }
        guard run === runs.last, let origin = run.origin,
            let found = Resumption(run, start: start, settings: settings)
        else {
            // No moment is missing if the new run begins where that one ends.
            let end = run.stretches.last?.span?.last
            if end?.index != position.index || end?.revision != position.revision {
                events.append(.broken(folder: run.folder))
            }
            return
        }
        for name in Self.temporaryNames { try? disk.remove(run.folder + "/" + name) }
        let resumed = Current(
            run: run, origin: origin, start: found.end.index, base: found.base, expected: found.expected)
        var missing = Batch(found.missing, end: position)
        missing.isLate = true
        position = found.end
        do throws(ArchiveError) {
            if !missing.entries.isEmpty { try write([missing], to: resumed) }
        } catch {
            position = missing.end
            throw error
        }
        current = resumed
        events.append(.resumed(folder: run.folder, found.end))
    }

    private func begin(at now: Timestamp) throws(ArchiveError) -> Current {
        var time = now
        while runs.contains(where: { $0.folder == settings.folder(begunAt: time) }) { time.microseconds += 1 }
        let origin = FileHeader.Origin(
            cluster: settings.identity.clusterID, member: settings.identity.memberID.rawValue,
            run: UInt64.random(in: .min ... .max))
        let run = Run(settings.folder(begunAt: time), origin: origin, on: disk)
        try onDisk { () throws(DiskError) in try disk.makeFolder(run.folder) }
        runs.append(run)
        events.append(.began(folder: run.folder, position))
        return Current(run: run, origin: origin, start: position.index)
    }

    private func endRun() {
        abandonCopy()
        current = nil
    }
}
