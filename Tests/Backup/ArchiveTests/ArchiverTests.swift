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
        #expect(member.timeline.waitingSince == nil)
    }

    @Test func `an archive that is behind claims the WAL, and gets every time, also after a stop`() throws {
        let first = try Member(archive, unit: 2000).write(files: 1, each: 20)
        first.apply(300)
        #expect(first.timeline.claims == [LogIndex(4), LogIndex(20)])
        try first.timeline.save()
        // This one never reaches the archive.
        let second = Member(archive, start: first.moment, after: first)
        second.apply(10)
        #expect(
            second.timeline.claims.first == LogIndex(0) && second.timeline.waitingSince == Member.time(21))
        try second.timeline.save()
        let third = try Member(archive, start: second.moment, unit: 2000, after: second).write(files: 1)
        #expect(archive.revisions == [1...332] && archive.files.count > 5)
        for time in [21, 200, 320, 325] as [UInt64] {
            #expect(try archive.restored(.time(Member.time(time))) == "first \(time)")
        }
        try third.timeline.saveIfDue()
        #expect(try third.disk.list(third.scratch.path) == ["wal"])
    }

    @Test(arguments: [false, true])
    func `a crash, or damage to the saved times, loses times and no revision`(isDamaged: Bool) throws {
        let first = try Member(archive).write(files: 1)
        first.apply(10)
        try first.timeline.save()
        first.apply(10)
        if isDamaged { #expect(truncate(first.scratch.path + "/times", 150) == 0) }
        try Member(archive, start: first.moment, after: first).write(files: 1)
        #expect(archive.revisions == [1...23])
        #expect((archive.refusal(.time(Member.time(5))) != nil) == isDamaged)
        #expect(archive.refusal(.time(Member.time(15)))?.contains("uncertain") == true)
    }

    @Test(arguments: [64, 65, 500])
    func `beyond the bound of the marks times are uncertain, and no revision is lost`(count: Int) throws {
        let member = try Member(archive, unit: 256).write(files: 0)
        member.apply(count)
        try member.turn()
        #expect(archive.revisions == [1...Int64(count) + 1])
        #expect((archive.refusal(.time(Member.time(2))) == nil) == (count == 64))
    }

    @Test(arguments: [false, true])
    func `segments that are gone or damaged leave a gap with its cause, and a new base`(areGone: Bool) throws
    {
        let member = try Member(archive).write(files: 1)
        member.apply(400)
        if areGone {
            for path in member.segments.prefix(2) { unlink(path) }
        } else {
            #expect(truncate(member.segments[1], 1001) == 0)
        }
        try member.write(files: 2)
        #expect(archive.revisions == [1...2, 402...404] && member.gapCauses.count == 1)
        #expect("\(member.gapCauses)".contains(areGone ? "no longer has" : member.segments[1]))
        #expect(archive.refusal(.revision(50))?.contains("revisions 402 to 404") == true)
        #expect(archive.refusal(.time(Member.time(50))) != nil)
    }

    @Test func `no other entry is archived than the one that was applied`() throws {
        let member = try Member(archive).write(files: 1)
        try member.log?.save([Member.entry(2, of: "other")], hardState: nil, mustSync: true)
        member.timeline.note(Batch([Member.entry(2)], end: Member.moment(2)))
        try member.turn()
        #expect(member.gapCauses == [.otherEntries] && archive.revisions == [1...2])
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

    /// The volume holds about 50 files. On a busy machine the thread that makes the bases hardly runs.
    @Test(arguments: [0, 30, 45, 60, 100, 300], [1, 2, 7])
    func `a base that comes late still finds room`(filesBefore: Int, entriesPerFile: Int) throws {
        let member = try Member(archive, retention: Retention(sizeMax: 4000)).write(files: 1)
        let capacity = UInt64(50 * (145 + 25 * entriesPerFile))
        func attempt(_ work: () throws -> Void) {
            member.disk.free.withLock {
                $0 = Limits.reserveSize + capacity - min(capacity, member.archiver.size)
            }
            try? work()
        }
        for file in 0..<filesBefore {
            member.apply(entriesPerFile)
            attempt { _ = try member.archiver.writeEntries(at: member.moment.time) }
            if file % 10 == 9 { attempt { try member.archiver.tidy(at: member.moment.time) } }
        }
        for _ in 0..<3 {
            attempt { try member.archiver.tidy(at: member.moment.time) }
            attempt(member.turn)
        }
        #expect(try archive.restored(.newest) == "first \(member.moment.index.rawValue)")
        #expect(!member.archiver.isOverSize)
        if filesBefore <= 30 { #expect(member.gapCauses.isEmpty) }
    }

    @Test(arguments: [2, 5, 8] as [UInt64])
    func `a start continues its run, whether the database is behind it or ahead`(index: UInt64) throws {
        try Member(archive).write(files: 5)
        let wal = (1...8).map { Member.entry($0) }
        let member = try Member(archive, start: Member.moment(index), logged: wal).write(
            files: 10 - Int(index))
        #expect(member.gaps == 0 && archive.revisions == [1...11])
        #expect(try archive.restored(.newest) == "first 10")
    }

    @Test func `a run ends when other entries are applied than the log had at the start`() throws {
        try Member(archive).write(files: 5)
        let wal = (1...5).map { Member.entry($0) }
        let member = try Member(archive, start: Member.moment(3, at: 100), logged: wal).write(files: 0)
        try member.log?.save([], hardState: HardState(term: Term(2)), mustSync: true)
        member.term = Term(2)
        member.history = "other"
        try member.write(files: 4)
        #expect(member.gaps == 1 && archive.revisions == [1...6, 5...8])
    }

    /// Another member goes down after `witnessed` entries. Without one, the first entry makes no revision.
    @Test(arguments: [(nil, nil), (8, "first 7"), (5, nil), (3, nil)] as [(Int?, String?)])
    func `a time among entries that a start applies again needs a member that was there`(
        witnessed: Int?, expected: String?
    ) throws {
        try Member(archive).write(files: 5)
        let member = Member(
            archive, start: Member.moment(5, at: 100), logged: (1...8).map { Member.entry($0) })
        if witnessed == nil { member.moment.revision -= 1 }
        try member.write(files: 5)
        if let witnessed {
            let other = try Member(archive, id: 2).write(files: witnessed)
            other.moment.time = Member.time(witnessed == 3 ? 50 : 104)
            try other.write(files: 10 - witnessed)
        }
        let target = Target.time(Member.time(7))
        #expect((try? archive.restored(target)) == expected)
        #expect(archive.refusal(target)?.contains("is uncertain") != false)
        if witnessed == nil { #expect(try archive.restored(.time(Member.time(104))) == "first 9") }
    }

    @Test func `a time among entries that a start took from the log is uncertain`() throws {
        try Member(archive).write(files: 5)
        let wal = (1...8).map { Member.entry($0) }
        try Member(archive, start: Member.moment(8, at: 100), logged: wal).write(files: 1)
        #expect(archive.refusal(.time(Member.time(50)))?.contains("revision 9, archived") == true)
        #expect(try archive.restored(.time(Member.time(100))) == "first 8")
    }

    @Test(arguments: [3, 8] as [UInt64])
    func `a start does not continue a run from which its log has parted`(last: UInt64) throws {
        try Member(archive).write(files: 5)
        let wal = (1...last).map { Member.entry($0, of: $0 < 5 ? "first" : "other") }
        let member = try Member(archive, start: Member.moment(last, at: 100), logged: wal).write(files: 0)
        #expect(member.gaps == 1 && archive.revisions.count == 2)
    }
}
