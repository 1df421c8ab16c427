import Glibc
import Journal
import Pacing
import Raft
import Synchronization
import TestSupport
import Testing

@testable import Archive

struct ArchiverTests {
    let archive = Scratch()

    @Test func `small files are merged, stay for a while, and never change`() throws {
        let member = try Member(archive).write(files: 63)
        let before = Dictionary(uniqueKeysWithValues: archive.files.map { ($0, readFile($0)) })
        try member.write(files: 2)
        #expect(archive.files.count == 1 + 65 + 1)
        #expect(before.allSatisfy { readFile($0.key) == $0.value })
        // Two minutes after its end each of the first two merged files stands alone.
        try member.write(files: 128 + 120 - 65)
        #expect(archive.files.count == 1 + 3 + 120)
        #expect(archive.revisions == [1...249])
        #expect(try archive.restored(.revision(30)) == "first 29")
    }

    @Test func `a route is followed although its files are merged and removed meanwhile`() throws {
        let member = try Member(archive).write(files: 10)
        let route = try #require(try Catalog(archive.path)?.route(to: .newest))
        try member.write(files: 180)
        var indexes: [UInt64] = []
        try route.forEachBatch { batch in
            indexes.append(batch.end.index.rawValue)
            return true
        }
        #expect(indexes == Array(1...10))
    }

    @Test func `the retention by time keeps every younger moment, and not many older ones`() throws {
        let member = Member(archive, retention: Retention(age: .seconds(20)))
        try member.write(files: 20)
        for last in 22...60 as ClosedRange<Int64> {
            try member.write(files: 1)
            let kept = try #require(archive.revisions.first)
            #expect(kept.upperBound == last && (last - 25...last - 20).contains(kept.lowerBound))
            #expect(Catalog(archive.path)?.damage == [])
        }
    }

    @Test func `the retention by size keeps the newest moments within the size`() throws {
        let member = Member(archive, retention: Retention(sizeMax: 8000))
        for _ in 0..<150 {
            try member.write(files: 1, each: 3)
            #expect(archive.files.reduce(0) { $0 + readFile($1).count } <= 8000)
        }
        let kept = try #require(archive.revisions.first)
        #expect(kept.upperBound == 451 && kept.count > 30)
        #expect(Catalog(archive.path)?.damage == [])
    }

    @Test func `a size that is too small leaves the newest moment`() throws {
        let member = try Member(archive, retention: Retention(sizeMax: 1)).write(files: 5)
        #expect(member.archiver.isOverSize)
        #expect(try archive.restored(.newest) == "first 5")
    }

    @Test func `the retention removes nothing of another data directory with the same ids`() throws {
        try Member(archive).write(files: 5)
        let before = archive.files
        let retention = Retention(age: .seconds(1), sizeMax: 1)
        try Member(archive, history: "second", start: Member.moment(1, at: 1000), retention: retention)
            .write(files: 5)
        #expect(Set(before).isSubset(of: archive.files))
    }

    @Test(arguments: 0..<30) func `a disk that fails from any step on loses nothing`(step: Int) throws {
        let member = Member(archive)
        member.disk.changesLeft.withLock { $0 = step }
        #expect(throws: ArchiveError.self) { try member.write(files: 10) }
        member.disk.changesLeft.withLock { $0 = nil }
        let reached = member.moment.revision
        try member.write(files: 2)
        #expect(archive.revisions == [1...reached + 2] && member.gaps == 0)
        #expect(member.queue.waitingSince == nil)
    }

    @Test func `a sound archive drops nothing, and entries wait for it`() throws {
        let member = try Member(archive, queueSize: 2000).write(files: 1)
        member.clock.now += .seconds(3600)
        member.apply(1)
        member.clock.now += ArchiveQueue.patience - .milliseconds(1)
        member.apply(99)
        #expect(member.pacer.workAtBound == .archive)
        try member.write(files: 0)
        #expect(archive.revisions == [1...102] && member.pacer.backlog(of: .archive) == 0)
    }

    @Test(arguments: [false, true])
    func `one that fails or hangs keeps what fits its queue, drops the rest, and gets a new base`(hangs: Bool)
        throws
    {
        let member = try Member(archive, queueSize: 2000).write(files: 1)
        member.apply(1)
        if hangs { member.clock.now += ArchiveQueue.patience } else { member.queue.failed() }
        #expect(member.pacer.backlog(of: .archive) == 0)
        member.apply(99)
        #expect(member.queue.waitingSince == Member.time(2))
        try member.write(files: 0).write(files: 2)
        #expect(archive.revisions == [1...12, 102...104])
        #expect(archive.refusal(.revision(50))?.contains("revisions 102 to 104") == true)
        #expect(archive.refusal(.time(Member.time(50))) != nil)
        #expect(try archive.restored(.time(Member.time(11))) == "first 11")
        #expect(try archive.restored(.newest) == "first 103")
    }

    @Test(arguments: [0, 2, 3]) func `a file that disappears is followed by a new base`(place: Int) throws {
        let member = try Member(archive).write(files: 3)
        unlink(archive.files.sorted()[place])
        try member.write(files: 0).write(files: 1)
        #expect(member.gaps == 1 && archive.revisions.last == 4...5)
    }

    @Test func `the archive leaves room on the file system of the member`() throws {
        let member = try Member(archive).write(files: 1)
        member.disk.free.withLock { $0 = 256 << 20 }
        #expect(throws: ArchiveError.reserve(archive.path)) { try member.write(files: 1) }
    }

    private func log(_ entries: [Entry], in scratch: Scratch) throws -> String {
        var log = try DurableLog.create(
            in: scratch.path + "/wal", metadata: LogMetadata(memberID: MemberID(1), clusterID: 7),
            options: LogOptions(segmentSize: 1 << 16))
        try log.save(entries, hardState: HardState(term: Term(1)), mustSync: true)
        try log.close()
        return scratch.path + "/wal"
    }

    @Test(arguments: [2, 5, 8] as [UInt64])
    func `a start continues its run, whether the database is behind it or ahead`(index: UInt64) throws {
        let scratch = Scratch()
        try Member(archive).write(files: 5)
        let wal = try log((1...8).map { Member.entry($0) }, in: scratch)
        let member = try Member(archive, start: Member.moment(index), log: wal).write(files: 10 - Int(index))
        #expect(member.gaps == 0 && archive.revisions == [1...11])
        #expect(try archive.restored(.newest) == "first 10")
        withExtendedLifetime(scratch) {}
    }

    @Test func `a run ends when other entries are applied than the log had at the start`() throws {
        let scratch = Scratch()
        try Member(archive).write(files: 5)
        let wal = try log((1...5).map { Member.entry($0) }, in: scratch)
        let member = try Member(archive, start: Member.moment(3, at: 100), log: wal).write(files: 0)
        member.history = "other"
        try member.write(files: 4)
        #expect(member.gaps == 1 && archive.revisions == [1...6, 5...8])
        withExtendedLifetime(scratch) {}
    }

    @Test func `a time among entries that a start took from the log is uncertain`() throws {
        let scratch = Scratch()
        try Member(archive).write(files: 5)
        let wal = try log((1...8).map { Member.entry($0) }, in: scratch)
        try Member(archive, start: Member.moment(8, at: 100), log: wal).write(files: 1)
        #expect(archive.refusal(.time(Member.time(50)))?.contains("revision 9, archived") == true)
        #expect(try archive.restored(.time(Member.time(100))) == "first 8")
        withExtendedLifetime(scratch) {}
    }

    @Test(arguments: [3, 8] as [UInt64])
    func `a start does not continue a run from which its log has parted`(last: UInt64) throws {
        let scratch = Scratch()
        try Member(archive).write(files: 5)
        let wal = try log((1...last).map { Member.entry($0, of: $0 < 5 ? "first" : "other") }, in: scratch)
        let member = try Member(archive, start: Member.moment(last, at: 100), log: wal).write(files: 0)
        #expect(member.gaps == 1 && archive.revisions.count == 2)
        withExtendedLifetime(scratch) {}
    }
}
