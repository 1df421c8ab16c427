import Journal
import Logging
import Pacing
import Raft

/// Measures the files of a member for its `VolumeBudget`, and removes those that have to go. Any thread may
/// use it, also while the WAL is written.
///
/// It removes only what the newest recorded snapshot has made needless, and nothing if the file of that is
/// lost. Files that were set aside as damaged stay, because they may be the last copy of something.
package struct Volume: Sendable {
    /// --max-snapshots and --max-wals. With 0 no file of that kind is ever removed.
    package struct Limits: Sendable {
        package let snapshotsMax: Int
        package let walsMax: Int

        package init(snapshotsMax: Int, walsMax: Int) {
            (self.snapshotsMax, self.walsMax) = (snapshotsMax, walsMax)
        }
    }

    package struct Survey: Sendable {
        /// The budgets of the data directory and of the WAL. They are equal on one file system.
        package fileprivate(set) var data: VolumeBudget
        package fileprivate(set) var wal: VolumeBudget
        /// The segments that a rebuild from the newest snapshot needs.
        fileprivate(set) var neededWAL: PackedSize = 0
        /// A snapshot behind this index lets a segment go. Nil if none would.
        fileprivate(set) var releasingIndex: LogIndex?
        /// The oldest come first.
        fileprivate var olderSnapshots: [String] = []
        fileprivate var olderSegments: [String] = []

        package var missing: PackedSize { data.missing + (data.holdsWAL ? 0 : wal.missing) }
    }

    /// A file system that tells no size limits nothing.
    private static let unlimited = PackedSize(Int.max / 4)

    package let limits: Limits
    private let snapshots: SnapshotDirectory
    private let walFolder: String
    private let segmentSize: PackedSize
    let logger: Logger

    package init(
        _ directory: DataDirectory, on disk: any Disk, _ limits: Limits,
        segmentSize: UInt64 = LogOptions().segmentSize, logger: Logger
    ) {
        (snapshots, walFolder) = (SnapshotDirectory(directory.snapshots, disk: disk), directory.wal)
        (self.limits, self.segmentSize, self.logger) = (limits, PackedSize(segmentSize), logger)
    }

    private var disk: any Disk { snapshots.disk }

    /// Returns nil unless the snapshot at this index has a file with sound ends.
    package func snapshot(at index: LogIndex?) -> SnapshotSummary? {
        guard let id = try? snapshots.snapshots().first(where: { $0.index == index }),
            let summary = try? SnapshotContents(path: snapshots.path(of: id), disk: disk).summary
        else { return nil }
        return summary.metadata.id == id ? summary : nil
    }

    /// `newest` must be recorded in the WAL. `database` is what the database has in use, and `growth` what it
    /// is about to take of the free space. The `held` snapshots are being sent.
    package func survey(
        newest: SnapshotSummary?, database: PackedSize, growth: PackedSize = 0, held: Set<EntryID> = []
    ) -> Survey {
        var survey = Survey(
            data: VolumeBudget(free: free(at: snapshots.path) - growth, segment: segmentSize),
            wal: VolumeBudget(free: free(at: walFolder), segment: segmentSize))
        let newest = newest.flatMap { (try? disk.identity($0.path)) == nil ? nil : $0 }
        measureSegments(after: newest?.metadata.id.index ?? LogIndex(0), &survey)
        if let newest { measureSnapshots(beside: newest, held: held, &survey) }
        survey.data.unfinished = PackedSize(snapshots.unfinishedSize)
        let size = newest.map { min(PackedSize($0.joinedSize) + survey.neededWAL, database) } ?? database
        (survey.data.snapshot, survey.wal.snapshot) = (size, size)
        if identity(near: walFolder)?.device == identity(near: snapshots.path)?.device {
            survey.data.current += survey.wal.current
            survey.data.olderSegments = survey.wal.olderSegments
            survey.wal = survey.data
        } else {
            (survey.data.holdsWAL, survey.wal.holdsSnapshots) = (false, false)
        }
        return survey
    }

    /// Removes older files until the reserves are free, and `growth` besides. Returns whether any has gone.
    ///
    /// A file that cannot be removed is passed over here. The next ordinary purge reports it.
    @discardableResult
    package func makeRoom(by survey: Survey, growth: PackedSize = 0) -> Bool {
        var removed: [String] = []
        for path in survey.olderSnapshots {
            guard free(at: snapshots.path) < survey.data.reserve + growth else { break }
            if (try? disk.remove(path)) != nil { removed.append(path) }
        }
        for path in survey.olderSegments {
            guard free(at: walFolder) < survey.wal.reserve + (survey.data.holdsWAL ? growth : 0),
                (try? disk.removeSegment(path, freeing: .atOnce)) == true
            else { break }
            removed.append(path)
        }
        for path in removed {
            logger.info("purged early, because the volume is short of space", metadata: ["path": "\(path)"])
        }
        return !removed.isEmpty
    }

    /// Removes all that the recorded snapshot at `index` has made needless, after a write has found no space.
    package func removeAll(before index: LogIndex) -> Bool {
        var survey = survey(newest: snapshot(at: index), database: 0)
        if !survey.data.holdsWAL { survey.olderSnapshots = [] }
        (survey.data.segment, survey.wal.segment) = (Self.unlimited, Self.unlimited)
        return makeRoom(by: survey)
    }

    private func measureSegments(after index: LogIndex, _ survey: inout Survey) {
        let names = (try? DurableLog.segmentNames(in: walFolder, disk: disk)) ?? []
        let first = SegmentName.releasedCount(of: names, by: index)
        func paths(_ names: ArraySlice<SegmentName>) -> [String] { names.map { walFolder + "/" + $0.text } }
        survey.neededWAL = size(of: paths(names[first...]))
        guard limits.walsMax > 0 else { return }
        survey.releasingIndex = names.dropFirst(first + 1).first?.firstIndex
        survey.olderSegments = paths(names[..<first])
        (survey.wal.current, survey.wal.olderSegments) = (survey.neededWAL, size(of: survey.olderSegments))
    }

    private func measureSnapshots(beside newest: SnapshotSummary, held: Set<EntryID>, _ survey: inout Survey)
    {
        guard limits.snapshotsMax > 0, let all = try? snapshots.snapshots() else { return }
        let files = all.reversed().compactMap { id in
            let path = snapshots.path(of: id)
            return (try? disk.identity(path)).map { (id: id, path: path, file: $0) }
        }
        let older = files.filter { $0.id.index < newest.metadata.id.index && !held.contains($0.id) }
        // A file takes its space until its last name has gone.
        let names = Dictionary(grouping: older, by: \.file.node)
        survey.olderSnapshots = older.filter { names[$0.file.node]?.count == $0.file.nameCount }.map(\.path)
        survey.data.olderSnapshots = size(of: survey.olderSnapshots)
        survey.data.current = size(of: [newest.path])
    }

    /// A file with several names counts once.
    private func size(of paths: [String]) -> PackedSize {
        let sizes = paths.compactMap { try? disk.identity($0) }.map { ($0.node, $0.size) }
        return PackedSize(Dictionary(sizes) { first, _ in first }.values.reduce(0, +))
    }

    private func free(at path: String) -> PackedSize {
        disk.freeBytes(at: existing(path)).map { min(PackedSize($0), Self.unlimited) } ?? Self.unlimited
    }

    private func identity(near path: String) -> FileIdentity? { try? disk.identity(existing(path)) }

    /// The folder itself, or the one in which a first start would create it.
    private func existing(_ path: String) -> String {
        (try? disk.identity(path)) != nil || parent(of: path) == path ? path : existing(parent(of: path))
    }
}
