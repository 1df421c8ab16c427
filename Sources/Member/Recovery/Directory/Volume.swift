import Journal
import Logging
import Pacing
import Raft

/// Measures the files of a member, and removes those that have to go. Any thread may use it, also while the
/// WAL is written.
///
/// It removes only what a checkpoint has made a spare, which is a position that the WAL has recorded and a
/// sound database has reached. Files that were set aside as damaged stay, because they may be the last copy
/// of something. Before the newest snapshot goes, `verify` reads the whole database, and says whether that is
/// sound.
package struct Volume: Sendable {
    /// --max-snapshots and --max-wals. With 0 no file of that kind is ever removed.
    package struct Limits: Sendable {
        package let snapshotsMax: Int
        package let walsMax: Int

        package init(snapshotsMax: Int, walsMax: Int) {
            (self.snapshotsMax, self.walsMax) = (snapshotsMax, walsMax)
        }
    }

    /// A file system that tells no size limits nothing.
    private static let unlimited = PackedSize(Int.max / 8)

    package let limits: Limits
    private let snapshots: SnapshotDirectory
    package let directory: DataDirectory
    private let segmentSize: PackedSize
    package let logger: Logger

    package init(
        _ directory: DataDirectory, on disk: any Disk, _ limits: Limits,
        segmentSize: UInt64 = LogOptions().segmentSize, logger: Logger
    ) {
        (snapshots, self.directory) = (SnapshotDirectory(directory.snapshots, disk: disk), directory)
        (self.limits, self.segmentSize, self.logger) = (limits, PackedSize(segmentSize), logger)
    }

    package var disk: any Disk { snapshots.disk }

    /// The newest snapshot up to this index. Nil if there is none, or if its ends are not sound.
    package func snapshot(through index: LogIndex) -> SnapshotSummary? {
        guard let id = try? snapshots.snapshots().first(where: { $0.index <= index }),
            let summary = try? SnapshotContents(path: snapshots.path(of: id), disk: disk).summary
        else { return nil }
        return summary.metadata.id == id ? summary : nil
    }

    package func has(_ snapshot: SnapshotSummary) -> Bool { (try? disk.identity(path(of: snapshot))) != nil }

    /// A program of etcd may have renamed the file.
    private func path(of snapshot: SnapshotSummary) -> String { snapshots.path(of: snapshot.metadata.id) }

    /// Nothing behind `checkpoint` may be removed, nor the `held` snapshots, which are being sent. `database`
    /// is what the database has in use, and `growth` what it is about to take of the free space. Only
    /// `canRebuild` depends on the WAL's `foundation`.
    package func survey(
        checkpoint: LogIndex, newest: SnapshotSummary?, database: PackedSize, growth: PackedSize = 0,
        held: Set<EntryID> = [], foundation: LogIndex = LogIndex(0)
    ) -> VolumeSurvey {
        var survey = VolumeSurvey(
            segment: segmentSize, free: free(at: snapshots.path) - growth, walFree: free(at: directory.wal))
        survey.isShared = identity(near: directory.wal)?.device == identity(near: snapshots.path)?.device
        (survey.copy, survey.unfinished) = (database, PackedSize(snapshots.unfinishedSize))
        let names = (try? DurableLog.segmentNames(in: directory.wal, disk: disk)) ?? []
        let first = SegmentName.releasedCount(of: names, by: checkpoint)
        survey.neededWAL = segments(names[first...]).size
        if limits.walsMax > 0 {
            survey.releasedSegments = segments(names[..<first])
            survey.releasingIndex = names.dropFirst(first + 1).first?.firstIndex
        }
        let newest = newest.flatMap { has($0) ? $0 : nil }
        let span = LogSpan(first: names.first?.firstIndex ?? LogIndex(.max), foundation: foundation)
        if let newest, span.continues(newest.metadata.id.index) {
            let since = names[SegmentName.releasedCount(of: names, by: newest.metadata.id.index)...]
            survey.copy = min(PackedSize(newest.joinedSize) + segments(since).size, database)
            survey.canRebuild = true
        } else {
            survey.canRebuild = span.continues(LogIndex(0))
        }
        if limits.snapshotsMax > 0 { measureSnapshots(through: checkpoint, newest, held, &survey) }
        return survey
    }

    /// Removes older files until the reserve is free, and `growth` besides. Returns whether any has gone.
    @discardableResult
    package func removeOlderFiles(by survey: VolumeSurvey, growth: PackedSize = 0) -> Bool {
        var removed = survey.olderSnapshots.paths.filter {
            free(at: snapshots.path) < survey.reserve + growth && (try? disk.remove($0)) != nil
        }
        removed += survey.releasedSegments.paths.prefix {
            free(at: directory.wal) < survey.reserve + (survey.isShared ? growth : 0)
                && (try? disk.removeSegment($0, freeing: .atOnce)) == true
        }
        return report(removed)
    }

    /// The same, and then the newest snapshot if the volume is still nearly full.
    @discardableResult
    package func makeRoom(by survey: VolumeSurvey, growth: PackedSize = 0, verify: () -> Bool) -> Bool {
        let hasRemoved = removeOlderFiles(by: survey, growth: growth)
        let free = free(at: snapshots.path) + (growth > 0 ? 0 : survey.unfinished)
        guard free < growth + survey.snapshotMargin, free + survey.newestSnapshot.size >= growth,
            !survey.newestSnapshot.paths.isEmpty, verify()
        else { return hasRemoved }
        return report(survey.newestSnapshot.paths.filter { (try? disk.remove($0)) != nil }) || hasRemoved
    }

    /// Makes room for a second copy of the database, of this size. That copy would fail at any damage, so no
    /// spare goes for it unless the database is sound.
    package func makeRoom(forDatabaseOf size: PackedSize, checkpoint: LogIndex, verify: () -> Bool) {
        let found = survey(checkpoint: checkpoint, newest: snapshot(through: checkpoint), database: size)
        guard leastFree < found.reserve + size, verify() else { return }
        makeRoom(by: found, growth: size) { true }
    }

    /// Removes spares after a write of the WAL has found no space. The newest snapshot goes if the others
    /// have freed less than a segment.
    package func makeRoomForWAL(checkpoint: LogIndex, verify: () -> Bool) -> Bool {
        var found = survey(checkpoint: checkpoint, newest: snapshot(through: checkpoint), database: 0)
        if !found.isShared { (found.olderSnapshots, found.newestSnapshot) = (.init(), .init()) }
        (found.copy, found.unfinished) = (segmentSize, 0)
        return makeRoom(by: found, verify: verify)
    }

    /// Removes the older snapshots while all together take more than `size`.
    package func limitSnapshots(by survey: VolumeSurvey, to size: PackedSize) -> Bool {
        var older = survey.olderSnapshots.paths[...]
        while files(Array(older)).size + survey.newestSnapshot.size + survey.unfinished > size,
            let path = older.popFirst(), (try? snapshots.remove(path)) != nil
        {
            logger.info("purged", metadata: ["path": "\(path)"])
        }
        return older.count < survey.olderSnapshots.paths.count
    }

    private func report(_ removed: [String]) -> Bool {
        for path in removed {
            logger.info("purged early, because the volume is short of space", metadata: ["path": "\(path)"])
        }
        return !removed.isEmpty
    }

    private func measureSnapshots(
        through checkpoint: LogIndex, _ newest: SnapshotSummary?, _ held: Set<EntryID>,
        _ survey: inout VolumeSurvey
    ) {
        let spares = ((try? snapshots.snapshots()) ?? []).reversed().compactMap { id in
            let path = snapshots.path(of: id)
            let file = id.index <= checkpoint && !held.contains(id) ? try? disk.identity(path) : nil
            return file.map { (path: path, file: $0) }
        }
        // A file takes its space until its last name has gone.
        let names = Dictionary(grouping: spares, by: \.file.node)
        let newestNode = newest.flatMap { try? disk.identity(path(of: $0)).node }
        let removable = spares.filter { names[$0.file.node]?.count == $0.file.nameCount }
        survey.olderSnapshots = files(removable.filter { $0.file.node != newestNode }.map(\.path))
        survey.newestSnapshot = files(newest.map { [path(of: $0)] } ?? [])
        survey.newestSnapshot.paths = removable.filter { $0.file.node == newestNode }.map(\.path)
    }

    private func segments(_ names: ArraySlice<SegmentName>) -> VolumeSurvey.Files {
        files(names.map { directory.wal + "/" + $0.text })
    }

    private func files(_ paths: [String]) -> VolumeSurvey.Files {
        let sizes = paths.compactMap { try? disk.identity($0) }.map { ($0.node, $0.size) }
        let size = Dictionary(sizes) { first, _ in first }.values.reduce(0, +)
        return VolumeSurvey.Files(paths: paths, size: PackedSize(size))
    }

    /// The least free space beside the database and the WAL.
    var leastFree: PackedSize { min(free(at: snapshots.path), free(at: directory.wal)) }

    private func free(at path: String) -> PackedSize {
        disk.freeBytes(at: existing(path)).map { min(PackedSize($0), Self.unlimited) } ?? Self.unlimited
    }

    private func identity(near path: String) -> FileIdentity? { try? disk.identity(existing(path)) }

    /// The folder itself, or the one in which a first start would create it.
    private func existing(_ path: String) -> String {
        (try? disk.identity(path)) != nil || parent(of: path) == path ? path : existing(parent(of: path))
    }
}
