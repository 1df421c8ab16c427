import Glibc
import Journal
import Pacing
import Raft
import Synchronization
import TestSupport
import Testing

@testable import Archive

/// The system's disk without syncs, whose writes can be made to fail.
final class QuickDisk: Disk {
    private let real = SystemDisk()
    /// The number of changes that still succeed; nil for all.
    let changesLeft = Mutex<Int?>(nil)
    let free = Mutex<UInt64?>(nil)
    let listedNames = Atomic(0)

    private func change(_ path: String) throws(DiskError) {
        let isRefused = changesLeft.withLock { left in
            left = left.map { $0 - 1 }
            return left ?? 0 < 0
        }
        if isRefused { throw DiskError(.write, path: path, errno: ENOSPC) }
    }

    func open(_ path: String, _ access: FileAccess) throws(DiskError) -> OpenFile {
        if access != .read { try change(path) }
        return try real.open(path, access)
    }
    func write(_ file: OpenFile, at offset: UInt64, _ bytes: borrowing RawSpan) throws(DiskError) {
        try change(file.path)
        try real.write(file, at: offset, bytes)
    }
    func rename(_ from: String, to: String) throws(DiskError) {
        try change(from)
        try real.rename(from, to: to)
    }
    func createDirectory(_ path: String) throws(DiskError) {
        try change(path)
        try real.createDirectory(path)
    }
    func sync(_ file: OpenFile) throws(DiskError) { try change(file.path) }
    func syncDirectory(_ path: String) throws(DiskError) { try change(path) }
    func freeBytes(at path: String) -> UInt64? { free.withLock { $0 } }

    func link(_ from: String, to: String) throws(DiskError) { try real.link(from, to: to) }
    func identity(_ path: String) throws(DiskError) -> FileIdentity { try real.identity(path) }
    func close(_ file: OpenFile) { real.close(file) }
    func size(_ file: OpenFile) throws(DiskError) -> UInt64 { try real.size(file) }
    func read(_ file: OpenFile, at offset: UInt64, count: Int, into buffer: inout [UInt8]) throws(DiskError) {
        try real.read(file, at: offset, count: count, into: &buffer)
    }
    func bypassCache(_ file: OpenFile) {}
    func allocate(_ file: OpenFile, size: UInt64) throws(DiskError) {}
    func truncate(_ file: OpenFile, size: UInt64) throws(DiskError) { try real.truncate(file, size: size) }
    func startWriteback(_ file: OpenFile, offset: UInt64, size: UInt64) {}
    func lock(_ file: OpenFile) throws(DiskError) -> Bool { true }
    func list(_ directory: String) throws(DiskError) -> [String]? {
        let names = try real.list(directory)
        listedNames.add(names?.count ?? 0, ordering: .relaxed)
        return names
    }
    func remove(_ path: String) throws(DiskError) { try real.remove(path) }
    func removeDirectory(_ path: String) throws(DiskError) { try real.removeDirectory(path) }
}

/// A member that archives, without threads. Every entry makes a revision, and takes a second.
final class Member {
    let disk = QuickDisk()
    let scratch: Scratch
    var log: DurableLog?
    let timeline: Timeline
    let archiver: Archiver
    var history: String
    var term = Term(1)
    var moment: Moment

    /// Members with the same `history` have the same entries. The WAL has `logged`, or else unrelated
    /// entries. A member that follows `earlier` has the WAL and the other files of that one.
    init(
        _ archive: Scratch, id: UInt64 = 1, cluster: UInt64 = 7, history: String = "first",
        start: Moment = Member.moment(0), retention: Retention = Retention(), unit: Int = 1 << 20,
        logged: [Entry] = [], after earlier: Member? = nil
    ) {
        scratch = earlier?.scratch ?? Scratch()
        var settings = ArchiveSettings(
            directory: archive.path, identity: LogMetadata(memberID: MemberID(id), clusterID: cluster),
            tag: history, logDirectory: scratch.path + "/wal")
        settings.logDisk = QuickDisk()
        (settings.retention, settings.sparedDirectories) = (retention, [scratch.path])
        self.history = history
        moment = start
        if let earlier {
            log = earlier.log.take()
        } else {
            log = try? Self.log(settings, logged, start.index)
        }
        timeline = Timeline(
            start: start, term: Term(1), logged: earlier?.moment.index ?? logged.last?.index ?? start.index,
            savedAt: scratch.path + "/times", settings,
            pacer: ManualClock().makePacer(PacingLimits(unit: unit)))
        archiver = Archiver(settings, timeline: timeline, mayResume: true, on: disk)
    }

    private static func log(_ settings: ArchiveSettings, _ entries: [Entry], _ start: LogIndex) throws
        -> DurableLog
    {
        var log = try DurableLog.create(
            in: settings.logDirectory, metadata: settings.identity,
            options: LogOptions(segmentSize: 4096, preparation: .onTheSpot), disk: settings.logDisk)
        let unrelated = (0..<start.rawValue).map { entry($0 + 1, of: "unrelated") }
        try log.save(
            entries.isEmpty ? unrelated : entries, hardState: HardState(term: Term(1)), mustSync: true)
        return log
    }

    /// The paths of the segments of the WAL.
    var segments: [String] {
        let names = ((try? disk.list(scratch.path + "/wal")) ?? []).filter { $0.hasSuffix(".wal") }
        return names.sorted().map { scratch.path + "/wal/" + $0 }
    }

    static func time(_ seconds: UInt64) -> Timestamp { Timestamp(microseconds: Int64(seconds) * 1_000_000) }

    static func moment(_ index: UInt64, revision: Int64? = nil, at seconds: UInt64? = nil) -> Moment {
        Moment(
            index: LogIndex(index), revision: revision ?? Int64(index) + 1, compacted: -1,
            time: time(seconds ?? index))
    }

    static func entry(_ index: UInt64, of history: String = "first") -> Entry {
        Entry(id: EntryID(term: Term(1), index: LogIndex(index)), data: Array("\(history) \(index)".utf8))
    }

    func apply(_ count: Int = 1) {
        for _ in 0..<count {
            moment.index = moment.index + 1
            moment.revision += 1
            moment.time.microseconds += 1_000_000
            let data = Self.entry(moment.index.rawValue, of: history).data
            let entry = Entry(id: EntryID(term: term, index: moment.index), data: data)
            do { try log?.save([entry], hardState: nil, mustSync: true) } catch { Issue.record(error) }
            timeline.note(Batch([entry], end: moment))
        }
    }

    /// What the threads do in half a second.
    func turn() throws {
        while try archiver.writeEntries(at: moment.time) {}
        if archiver.wantedBase(at: moment.time) != nil {
            let writer = try FileWriter.unnamed(at: scratch.path + "/base", on: QuickDisk())
            let key = Array(history.utf8)
            _ = try writer.append(bucket: "key", key: key.span.bytes, value: key.span.bytes)
            try archiver.offer(try writer.finish(baseAt: moment))
        }
        while try archiver.copy(at: moment.time) {}
        try archiver.tidy(at: moment.time)
    }

    /// Begins with a base, and writes this many files of entries.
    @discardableResult func write(files: Int, each count: Int = 1) throws -> Member {
        try turn()
        for _ in 0..<files {
            apply(count)
            try turn()
        }
        return self
    }

    var gapCauses: [GapCause] {
        archiver.events.compactMap { if case .gap(_, let cause) = $0 { cause } else { nil } }
    }

    var gaps: Int { archiver.events.count { if case .broken = $0 { true } else { false } } }
}

extension Scratch {
    var revisions: [ClosedRange<Int64>] {
        let catalog = Catalog(path)
        catalog?.verify()
        return catalog?.spans.map { $0.first.revision...$0.last.revision } ?? []
    }

    /// The paths of the files of all runs.
    var files: [String] {
        (Catalog(path)?.runs ?? []).flatMap { run in run.files.map { run.path($0.header.name) } }
    }

    /// The history that a restore gets, and its last index. The entries must be all of that history.
    func restored(_ target: Target) throws -> String {
        guard let route = try Catalog(path)?.route(to: target) else { return "" }
        var (history, index) = ("", route.base.header.to.index.rawValue)
        try route.forEachRecord { _, key, _ in
            history = key.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
            return true
        }
        try route.forEachBatch { batch in
            if case .revision(let revision) = target, batch.end.revision > revision { return false }
            for entry in batch.entries where entry == Member.entry(index + 1, of: history) { index += 1 }
            return true
        }
        return "\(history) \(index)"
    }

    /// The text of the refusal, or nil if there is none.
    func refusal(_ target: Target) -> String? {
        do { _ = try restored(target) } catch { return "\(error)" }
        return nil
    }
}
