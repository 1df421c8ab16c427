import Pacing
import Raft

/// The contents of a log, and the log itself, to which more can be written.
package struct Recovery: ~Copyable {
    package let metadata: LogMetadata
    /// The last hard state. All its values are zero if none was ever saved.
    package let hardState: HardState
    /// The position before the first of `entries`. It is the snapshot's, or a later one if the database has
    /// many entries already.
    package let compacted: EntryID
    /// The entries after `compacted`, without a gap.
    package let entries: [Entry]
    package let report: RecoveryReport
    fileprivate var log: DurableLog

    init(replay: Replay, report: RecoveryReport, log: consuming DurableLog) {
        metadata = log.metadata
        hardState = log.hardState
        compacted = replay.emptied > 0 ? replay.entries[replay.emptied - 1].id : replay.start
        entries = Array(replay.entries.dropFirst(replay.emptied))
        self.report = report
        self.log = log
    }

    /// Returns the log. New records are appended to it.
    package consuming func intoLog() -> DurableLog { log }
}

/// What recovery has found and done, for the server's log.
package struct RecoveryReport: Equatable, Sendable {
    package var segmentCount = 0
    package var recordCount = 0
    /// The offset of the next record.
    package var offset: UInt64 = 0
    /// The snapshot records of the segments that were read.
    package var snapshots: [SnapshotRecord] = []
    /// Set if the log ended inside a record and was cut off there.
    package var repair: LogRepair?

    package init() {}
}

/// A torn tail that was cut off.
package struct LogRepair: Equatable, Sendable {
    package var path: String
    /// The end of the last valid record. The rest of the file was filled with zeros.
    package var offset: UInt64
    /// The path of a copy of the whole file before that, or nil if the disk had no space for it.
    package var copyPath: String?
}

extension DurableLog {
    /// Reads the log from the snapshot on, cuts off a torn end once, and opens it for appending.
    ///
    /// `snapshot` must be one that the log has recorded, or `.zero` if there is none. All segments from the
    /// one that contains it on are locked before they are read. The repair removes nothing that was
    /// acknowledged, because a torn record was never synced as a whole.
    ///
    /// The database has the entries up to `applied`. The newest `appliedMax` of them are kept in memory for
    /// other members.
    package static func recover(
        in directory: String, from snapshot: EntryID, applied: LogIndex = LogIndex(0),
        appliedMax: UInt64 = .max, options: LogOptions = LogOptions(), disk: any Disk = SystemDisk()
    ) throws(JournalError) -> Recovery {
        let start = Replay(
            start: snapshot, applied: applied, appliedMax: appliedMax, appliedDataMax: options.appliedDataMax)
        let directory = withoutTrailingSlashes(directory)
        var recovery: Recovery
        do throws(JournalError) {
            recovery = try recover(in: directory, snapshot, start, repair: nil, options: options, disk: disk)
        } catch .torn(let path, let offset) {
            let repair = try cutTorn(path: path, offset: offset, disk: disk)
            recovery = try recover(
                in: directory, snapshot, start, repair: repair, options: options, disk: disk)
        }
        try recovery.log.openMark()
        return recovery
    }

    private static func recover(
        in directory: String, _ snapshot: EntryID, _ start: Replay, repair: LogRepair?, options: LogOptions,
        disk: any Disk
    ) throws(JournalError) -> Recovery {
        let names = try segments(in: directory, from: snapshot.index, disk: disk)
        let held = try lockAll(names, in: directory, disk: disk)
        do throws(JournalError) {
            // This comes first, because the repair and the last segment may need the space.
            try removeLeftOvers(in: directory, disk: disk)
            var replay = start
            let end = try read(held, into: &replay, disk: disk)
            guard let metadata = replay.metadata else {
                throw .malformed(path: held[0].file.path, offset: 0, .structure)
            }
            guard replay.knowsStart else {
                throw .snapshotNotFound(directory: directory, snapshot: snapshot)
            }
            if let later = replay.breach {
                throw .broken(directory: directory, from: snapshot, by: later)
            }
            let last = held[held.count - 1].file
            let erasure = try makeAppendable(last, from: end.offset, options: options, disk: disk)
            let buffer = try buffer(ending: last, at: end.offset, checksum: end.checksum, disk: disk)
            let stale = try onDisk { () throws(DiskError) in
                try staleSectors(of: last, behind: end.offset, disk: disk)
            }
            if options.bypassesCache { disk.bypassCache(last) }
            var report = RecoveryReport()
            report.segmentCount = held.count
            report.recordCount = replay.recordCount
            report.offset = end.offset
            report.snapshots = replay.snapshots
            report.repair = repair ?? erasure
            var log = DurableLog(
                directory: directory, metadata: metadata, disk: disk, options: options, segments: held,
                buffer: buffer, hardState: replay.state ?? HardState(), lastIndex: replay.lastIndex,
                snapshotted: snapshot.index)
            log.buffer.savedSize = max(replay.segmentSize.bytes - Int(end.offset), 0)
            log.reuse.staleEnd = stale?.end
            return Recovery(replay: replay, report: report, log: log)
        } catch {
            for segment in held { disk.close(segment.file) }
            throw error
        }
    }

    /// Loads the last, unfinished block of the last segment, so that the log can continue at `offset`.
    private static func buffer(
        ending file: OpenFile, at offset: UInt64, checksum: UInt32, disk: any Disk
    ) throws(JournalError) -> RecordBuffer {
        let inBlock = Int(offset % UInt64(Limits.blockSize))
        let base = offset - UInt64(inBlock)
        var tail: [UInt8] = []
        try onDisk { () throws(DiskError) in try disk.read(file, at: base, count: inBlock, into: &tail) }
        return RecordBuffer(checksum: checksum, base: base, tail: tail)
    }

    /// Returns the snapshots that the log has recorded at or below its last commit index, the oldest first. A
    /// member may start only from a `.snap` file that is among them. This reads all segments up to a torn
    /// end.
    package static func validSnapshots(
        in directory: String, disk: any Disk = SystemDisk()
    ) throws(JournalError) -> [EntryID] {
        let directory = withoutTrailingSlashes(directory)
        var replay = Replay(start: EntryID(term: Term(0), index: LogIndex(.max)))
        var held: [HeldSegment] = []
        defer { for segment in held { disk.close(segment.file) } }
        for name in try segmentNames(in: directory, disk: disk) {
            let path = joined(directory, name.text)
            let file = try onDisk { () throws(DiskError) in try disk.open(path, .read) }
            held.append(HeldSegment(name: name, file: file))
        }
        do throws(JournalError) { _ = try read(held, into: &replay, disk: disk) } catch .torn {
            // `recover` cuts off the log here later.
        }
        let commit = replay.state?.commit ?? LogIndex(0)
        return replay.snapshots.map(\.id).filter { $0.index <= commit }
    }

    /// Returns the segments from the one that contains `index` to the last.
    private static func segments(
        in directory: String, from index: LogIndex, disk: any Disk
    ) throws(JournalError) -> ArraySlice<SegmentName> {
        let names = try segmentNames(in: directory, disk: disk)
        guard let start = names.lastIndex(where: { $0.firstIndex <= index }) else {
            throw .noSegment(directory: directory, from: index)
        }
        for position in names.indices.dropFirst(start + 1) {
            let expected = names[position - 1].sequence + 1
            guard names[position].sequence == expected else {
                throw .sequenceGap(directory: directory, expected: expected, found: names[position].sequence)
            }
        }
        return names[start...]
    }

    private static func lockAll(
        _ names: ArraySlice<SegmentName>, in directory: String, disk: any Disk
    ) throws(JournalError) -> [HeldSegment] {
        var held: [HeldSegment] = []
        do throws(JournalError) {
            for name in names {
                let path = joined(directory, name.text)
                let file = try onDisk { () throws(DiskError) in try disk.open(path, .readWrite) }
                held.append(HeldSegment(name: name, file: file))
                let isOurs = try onDisk { () throws(DiskError) in try disk.lock(file) }
                guard isOurs else { throw .locked(path: path) }
            }
            return held
        } catch {
            for segment in held { disk.close(segment.file) }
            throw error
        }
    }

    /// Passes every record to `replay`. Returns the end of the log and the checksum there.
    private static func read(
        _ held: [HeldSegment], into replay: inout Replay, disk: any Disk
    ) throws(JournalError) -> (offset: UInt64, checksum: UInt32) {
        var end: (offset: UInt64, checksum: UInt32) = (0, 0)
        for (position, segment) in held.enumerated() {
            let path = segment.file.path
            var reader = try SegmentReader(
                disk: disk, file: segment.file, isLast: position == held.count - 1, checksum: end.checksum)
            replay.beginSegment()
            while let record = try reader.next() {
                try reader.withData(of: record) { data throws(JournalError) in
                    try replay.take(record, data, path: path)
                }
            }
            try replay.endSegment(path: path)
            end = (reader.offset, reader.checksum)
        }
        return end
    }
}
