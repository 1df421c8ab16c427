import Glibc
import TestSupport
import Testing

@testable import Archive

struct CatalogTests {
    let archive = Scratch()

    @Test func `every revision and every time has its moment`() throws {
        try Member(archive, start: Member.moment(10)).write(files: 3, each: 4)
        for index in 10...22 as ClosedRange<UInt64> {
            #expect(try archive.restored(.revision(Int64(index) + 1)) == "first \(index)")
            let time = Timestamp(microseconds: Member.time(index).microseconds + 999_999)
            #expect(try archive.restored(.time(time)) == "first \(index)")
        }
        for target in [Target.revision(10), .revision(24), .time(Member.time(9))] {
            #expect(archive.refusal(target)?.contains("revisions 11 to 23") == true)
        }
    }

    @Test(arguments: [0, 2, 3]) func `every changed byte and every cut of a file is named`(place: Int) throws
    {
        try Member(archive).write(files: 3, each: 2)
        let path = archive.files.sorted()[place]
        let whole = readFile(path)
        for offset in whole.indices {
            var changed = whole
            changed[offset] ^= 1 << (offset % 8)
            for bytes in [changed, Array(whole[..<offset])] {
                writeFile(path, bytes)
                let refusal = try #require(archive.refusal(.newest))
                #expect(refusal.contains(path) && refusal.contains("offset"))
                #expect(refusal.contains(place == 0 ? "no whole base" : "revisions 1 to \(2 * place - 1),"))
            }
        }
        if place > 0 { #expect(try archive.restored(.revision(3)) == "first 2") }
    }

    @Test(arguments: [0, 2]) func `a missing file is named`(place: Int) throws {
        try Member(archive).write(files: 3)
        let path = archive.files.sorted()[place]
        unlink(path)
        #expect(Catalog(archive.path)?.damage == [Damage(path, .missing)])
        #expect(archive.refusal(.newest)?.contains(path + " is missing") == true)
    }

    @Test func `files of two histories in one folder are not joined`() throws {
        try Member(archive).write(files: 3)
        let path = archive.files.sorted()[3]
        let reader = try FileReader(path, on: QuickDisk())
        var header = reader.header
        header.from.time.microseconds += 1
        let writer = try FileWriter(path + ".part", on: QuickDisk())
        try writer.append(Batch([Member.entry(3, of: "second")], end: header.to))
        _ = try writer.publish(header, in: String(path.dropLast(header.name.text.count + 1)))
        #expect(archive.refusal(.newest)?.contains(path + " does not follow the file before it") == true)
    }

    @Test func `a data directory that goes on from an earlier revision does not pass for the newest`() throws
    {
        try Member(archive, start: Member.moment(10)).write(files: 5)
        let rolledBack = Member(archive, start: Member.moment(12, at: 100))
        rolledBack.history = "second"
        try rolledBack.write(files: 1)
        #expect(archive.refusal(.newest)?.contains("more than one cluster or history") == true)
    }

    @Test func `a half-copied file gives the moments of its whole blocks`() throws {
        try Member(archive).write(files: 64, each: 2)
        let merged = try #require(archive.files.first { $0.hasSuffix("01-0000000000000080.entries") })
        let whole = readFile(merged)
        writeFile(merged, Array(whole[..<(whole.count / 2)]))
        // The files from before the merge are still there.
        #expect(try archive.restored(.revision(129)) == "first 128")
        for path in archive.files where path.hasSuffix(".entries") && path != merged { unlink(path) }
        let last = try #require(archive.revisions.first?.upperBound)
        #expect((50...70).contains(last))
        #expect(try archive.restored(.revision(last)) == "first \(last - 1)")
        #expect(archive.refusal(.revision(last + 1))?.contains("ends at offset \(whole.count / 2)") == true)
    }

    @Test func `another member makes up for damage`() throws {
        for id in 1...2 as ClosedRange<UInt64> { try Member(archive, id: id).write(files: 4) }
        for path in archive.files {
            let whole = readFile(path)
            writeFile(path, whole.dropLast() + [whole[whole.count - 1] ^ 1])
            #expect(try archive.restored(.newest) == "first 4")
            #expect(try archive.restored(.revision(4)) == "first 3")
            writeFile(path, whole)
        }
    }

    @Test func `a member that lags or has just joined does not decide`() throws {
        try Member(archive).write(files: 9)
        try Member(archive, id: 2, start: Member.moment(0, at: 7)).write(files: 4)
        try Member(archive, id: 3, start: Member.moment(0, at: 50)).write(files: 0)
        #expect(try archive.restored(.newest) == "first 9")
        #expect(try archive.restored(.time(Member.time(8))) == "first 8")
    }

    /// A member that applies entry n at the n-th of these seconds.
    private func write(id: UInt64, at times: [UInt64]) throws {
        let member = try Member(archive, id: id).write(files: 0)
        for time in times {
            member.moment.time = Member.time(time - 1)
            try member.write(files: 1)
        }
    }

    @Test(
        arguments: [
            ([[10, 20, 900, 40, 50]], nil), ([[10, 20, 30, 40, 5, 60]], nil),
            ([[10, 900, 910, 920, 50]], nil),
            ([[10, 20, 900, 40, 50], [10, 20, 30, 40, 50]], 3), ([[20, 10, 30, 40]], 3),
            ([[4, 14, 24, 34], [10, 20, 30, 40]], nil),
            ([[4, 14, 24, 34], [10, 20, 30, 40], [10, 20, 30, 40]], 3),
            ([[10, 20, 30, 40], [10, 39, 39, 40]], 3), ([[10, 20, 30], [10, 20, 90], [10, 20, 90]], nil),
            ([[10, 20, 35], [10, 20, 36], [10, 20, 36]], 3),
            ([[4, 14, 24, 34, 35], [10, 20, 30, 40], [10, 20, 30, 40]], 3),
        ] as [([[UInt64]], Int?)])
    func `a time is given only if the clocks decide it`(clocks: [[UInt64]], index: Int?) throws {
        for (place, times) in clocks.enumerated() { try write(id: UInt64(place + 1), at: times) }
        let target = Target.time(Member.time(35))
        #expect((try? archive.restored(target)) == index.map { "first \($0)" })
        if index == nil { #expect(archive.refusal(target)?.contains("is uncertain") == true) }
        #expect(try archive.restored(.newest) == "first \(clocks[0].count)")
    }

    @Test func `a restored cluster with the same ids is told from the lost one`() throws {
        try Member(archive).write(files: 9)
        try Member(archive, history: "second", start: Member.moment(1, revision: 5, at: 100)).write(files: 2)
        #expect(try archive.restored(.newest) == "second 3")
        #expect(try archive.restored(.time(Member.time(50))) == "first 9")
        #expect(try archive.restored(.revision(5)) == "first 4")
        #expect(try archive.restored(.revision(10)) == "first 9")
        #expect(archive.refusal(.revision(6))?.contains("ambiguous") == true)
    }

    @Test func `a time that has expired is not taken from the history before`() throws {
        try Member(archive).write(files: 9)
        let start = Member.moment(1, revision: 5, at: 100)
        try Member(archive, history: "second", start: start, retention: Retention(sizeMax: 1)).write(files: 5)
        #expect(archive.refusal(.time(Member.time(102)))?.contains("lies in a gap") == true)
        #expect(try archive.restored(.time(Member.time(99))) == "first 9")
    }

    @Test(arguments: [7, 8] as [UInt64])
    func `of two clusters that ran at the same time none is chosen`(cluster: UInt64) throws {
        try Member(archive).write(files: 4)
        try Member(archive, cluster: cluster, history: "second").write(files: 6)
        for target in [Target.newest, .revision(3), .time(Member.time(2))] {
            #expect(archive.refusal(target)?.contains("ambiguous") == true)
        }
        for run in Catalog(archive.path)?.runs ?? [] { _ = try Catalog(run.folder)?.route(to: .newest) }
    }

    @Test func `a file of another run is not used`() throws {
        let other = Scratch()
        try Member(archive).write(files: 3)
        try Member(other, history: "second").write(files: 3)
        let path = archive.files.sorted()[2]
        writeFile(path, readFile(other.files.sorted()[2]))
        #expect(Catalog(archive.path)?.damage == [Damage(path, .otherRun)])
        #expect(archive.revisions == [1...2])
    }
}
