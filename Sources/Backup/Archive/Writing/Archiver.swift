import Journal
import Raft

/// Writes the archive of one member. It has no thread and no clock: its driver calls `writeEntries` twice a
/// second and while that has more, `tidy` every few seconds, and `copy` in between while that has work.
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
        /// The WAL cannot give the entries behind this point in time.
        case gap(after: Moment, GapCause)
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
    private let timeline: Timeline
    private let reader: BatchReader
    /// True until it is decided whether a run from before the start is continued.
    private var mayResume: Bool
    /// The runs of this member, the oldest first.
    private var runs: [Run] = []
    private var current: Current?
    /// The batches of the next file. They are read only once, however often the archive's disk fails.
    private var pending: [Batch] = []
    /// The index behind which the WAL is read. It is below `position` while the run is ahead of the member.
    private var followed: LogIndex
    private var offered: (file: FileHandle, header: FileHeader)?
    private var copying: FileCopy?
    /// Set by a failure, after which the folder may be another one.
    private var isDoubtful = false
    /// The calls of `tidy` since it has last listed the folders.
    private var tidyingsUnlisted = 0
    /// The moment up to which entries are written.
    package private(set) var position: Moment
    /// What the driver has to tell. It empties the list.
    package var events: [Event] = []

    /// `mayResume` is false if the WAL was changed by force, so that no run may be continued.
    package init(_ settings: ArchiveSettings, timeline: Timeline, mayResume: Bool, on disk: any Disk) {
        self.settings = settings
        self.timeline = timeline
        self.mayResume = mayResume
        self.disk = disk
        reader = BatchReader(settings)
        position = timeline.start
        followed = timeline.start.index
    }

    /// Whether the present run has a base, so that its newest moment can be restored.
    package var hasBase: Bool { current?.base != nil }
    /// Bytes of the member's files.
    package var size: UInt64 { runs.reduce(0) { $0 + $1.size } }
    package var isOverSize: Bool { settings.retention.isExceeded(by: runs) }

    /// Writes at most one file of entries. True if more were waiting.
    package func writeEntries(at now: Timestamp) throws(ArchiveError) -> Bool {
        let newest = timeline.newest.index
        try doubtingOnFailure { () throws(ArchiveError) in
            _ = try open(at: now)
            if mustSkipBacklog {
                events.append(.gap(after: position, .noRoom))
                endRun()
            }
            if pending.isEmpty { try readBatches() }
            let current = try open(at: now)
            guard let last = pending.last else { return }
            // The run may have some of the entries from before the start.
            try write(pending.drop { $0.end.index <= position.index }, to: current)
            follow(from: last.end.index)
        }
        return followed < newest && !timeline.awaitsWAL
    }

    /// Whether the backlog has to make way for a new base. The retention would remove it behind that anyway.
    ///
    /// 1. The archive is away, and then lacks more entries than its volume can hold.
    /// 2. The next base is of the present, so it waits for all of them. Until then nothing may be removed.
    /// 3. They fill the volume, and no base ever fits again.
    ///
    /// A base that is overdue, as on a busy machine, leads to 3 too. The same holds for the run that follows,
    /// until it has its base. Its entries go when it ends without one.
    private var mustSkipBacklog: Bool {
        guard let current, let count = basesToLeaveRoomFor(current),
            case let bases = runs.flatMap({ $0.bases.prefix(2) }), bases.count == 1,
            let room = settings.room(on: disk)
        else { return false }
        let size = (offered?.header ?? bases[0].header).size
        // This base waits for no entries, and is copied next.
        if let offered, offered.header.to.index <= position.index, room >= size { return false }
        return room + (current.base == nil ? current.run.size : 0) >= size
            && room < UInt64(timeline.size) + count * size
    }

    /// Nil while the entries may take all room. The second base is for the growth of the store, and for the
    /// entries that the next run gets before its base.
    private func basesToLeaveRoomFor(_ current: Current) -> UInt64? {
        guard let base = current.base else { return timeline.fillsFile ? 2 : 1 }
        guard isOverSize else { return nil }
        return timeline.fillsFile || settings.retention.isBaseOverdue(after: base, in: current.run) ? 2 : nil
    }

    /// Fills `pending`, or ends the run if the WAL does not continue it.
    private func readBatches() throws(ArchiveError) {
        let marks = timeline.next()
        if marks.first?.kind == .snapshot { return endRun() }
        do throws(GapCause) { pending = try reader.batches(after: followed, for: marks) } catch {
            if let failure = error.passingError { throw .disk(failure) }
            events.append(.gap(after: position, error))
            return endRun()
        }
        guard let current, !pending.allSatisfy(current.isContinued) else { return }
        events.append(.broken(folder: current.run.folder))
        endRun()
    }

    private func follow(from index: LogIndex) {
        (pending, followed) = ([], index)
        timeline.release(through: index)
    }

    private func write(_ batches: ArraySlice<Batch>, to current: Current) throws(ArchiveError) {
        guard let last = batches.last else { return }
        try settings.checkRoom(for: 1, on: disk)
        let header = FileHeader(
            kind: .entries, origin: current.origin, from: position, to: last.end, base: current.base?.to.index
        )
        try onDisk { () throws(DiskError) in
            let writer = try FileWriter(current.run.folder + "/" + Self.entriesName, on: disk)
            writer.threads = timeline.threads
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
            // A merge writes its entries a second time, for which an archive that is behind has no time.
            if copying == nil, !timeline.fillsFile { copying = try beginMerge(in: current) }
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
        tidyingsUnlisted += 1
        let lists = isListingDue
        if lists { (isDoubtful, tidyingsUnlisted) = (true, 0) }
        // On a full disk no run can be begun until old files have gone.
        let opening = Result { () throws(ArchiveError) in _ = try open(at: now) }
        // A merge reads files that may have expired.
        if copying?.header.kind != .entries {
            try onDisk { () throws(DiskError) in
                for run in runs.dropLast() where lists { try run.scan() }
                try settings.retention.prune(&runs, at: now)
            }
        }
        try opening.get()
    }

    /// The newest base is looked for each time, so a folder that is gone is noticed at once.
    private var isListingDue: Bool {
        guard !isDoubtful, let current, let base = current.base,
            (try? disk.identity(current.run.path(base.name))) != nil
        else { return true }
        return tidyingsUnlisted * Limits.filesListedPerTidying >= runs.reduce(0) { $0 + $1.fileCount }
    }

    private func doubtingOnFailure(_ body: () throws(ArchiveError) -> Void) throws(ArchiveError) {
        do throws(ArchiveError) { try body() } catch {
            isDoubtful = true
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
        if exchange(&mayResume, with: false) { resume() }
        follow(from: min(followed, position.index))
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

    private func resume() {
        guard let run = runs.last(where: { $0.lastIndex ?? LogIndex(0) > LogIndex(0) }) else { return }
        guard run === runs.last, let origin = run.origin,
            let found = Resumption(run, start: position.index, settings: settings)
        else {
            // No moment is missing if the new run begins where that one ends.
            let end = run.stretches.last?.span?.last
            if end?.index == position.index, end?.revision == position.revision { return }
            if let end, settings.firstLoggedIndex > end.index.lowered(by: Limits.comparedEntries) + 1 {
                events.append(.gap(after: end, .purged))
            } else {
                events.append(.broken(folder: run.folder))
            }
            return
        }
        for name in Self.temporaryNames { try? disk.remove(run.folder + "/" + name) }
        current = Current(
            run: run, origin: origin, start: found.end.index, base: found.base, expected: found.expected)
        position = found.end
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

    /// The next run begins at the present, because there can be no base for the entries before that.
    private func endRun() {
        abandonCopy()
        current = nil
        position = timeline.newest
        follow(from: position.index)
    }
}
