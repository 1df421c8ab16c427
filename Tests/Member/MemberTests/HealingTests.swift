import Glibc
import Journal
import Raft
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// What a member keeps when its log is replaced, and what it knows to have lost.
@Suite struct HealingTests {
    private let identity = LogMetadata(memberID: MemberID(1), clusterID: 7)

    /// Entries 1 to 9, of which 6 and 8 can be found by their data, a vote in term 3, and a database at 7.
    private func home() throws -> MemberHome {
        let home = try MemberHome(voters: 1, 2, 3)
        try home.writeDatabase(home.id(3, 7), version: "3.5.0")
        try home.writeLog(isMarked: true) { log in
            for index: UInt64 in 6...9 {
                let entry = Entry(id: home.id(3, index), data: Array("entry-\(index)".utf8))
                let state = HardState(term: Term(3), vote: MemberID(2), commit: LogIndex(index - 1))
                try log.save([entry], hardState: state, mustSync: true)
            }
        }
        return home
    }

    private func flip(_ text: String, in folder: String) throws {
        let disk = SystemDisk()
        let file = try disk.open(folder + "/0000000000000000-0000000000000000.wal", .readWrite)
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        try disk.read(file, at: 0, count: 4096, into: &bytes)
        let place = try #require(bytes.indices.first { bytes[$0...].starts(with: text.utf8) })
        bytes[place] ^= 1
        try unsafe disk.write(file, at: 0, bytes.span.bytes)
    }

    private func heal(_ home: MemberHome) throws -> Node.Restart {
        let error = try #require(throws: BootError.self) { _ = try home.boot() }
        guard case .lost = error else { throw error }
        var recovery = home.recovery()
        recovery.mayHeal = true
        recovery.consent = { _ in .granted(.init(identity)) }
        _ = try recovery.run()
        return try home.boot().restart
    }

    @Test func `a flipped entry that the database has loses nothing`() throws {
        let home = try home()
        try flip("entry-6", in: home.directory.wal)
        let restart = try heal(home)
        #expect(restart.hardState == HardState(term: Term(3), vote: MemberID(2), commit: LogIndex(8)))
        #expect(restart.entries.map(\.data) == [Array("entry-8".utf8), Array("entry-9".utf8)])
        #expect(restart.amnesia == .entries(through: home.id(3, 9)))
        #expect(try DurableLog.exists(in: home.directory.wal + ".broken"))
    }

    @Test func `behind a flipped entry the vote and the end of the log are found`() throws {
        let home = try home()
        try flip("entry-8", in: home.directory.wal)
        let restart = try heal(home)
        #expect(restart.hardState.vote == MemberID(2))
        #expect(restart.entries.isEmpty && restart.applied.id == home.id(3, 7))
        #expect(try home.boot().restart.amnesia == .entries(through: home.id(3, 9)))
    }

    @Test func `nothing is known when the last entry is damaged, and those before it are kept`() throws {
        let home = try home()
        try flip("entry-9", in: home.directory.wal)
        let restart = try heal(home)
        #expect(restart.amnesia == .everything && !restart.remains.isExhaustive)
        #expect(restart.entries.map(\.id) == [home.id(3, 8)])
    }

    @Test func `two holes cost no more than one`() throws {
        let home = try home()
        for text in ["entry-6", "entry-8"] { try flip(text, in: home.directory.wal) }
        #expect(try heal(home).amnesia == .entries(through: home.id(3, 9)))
    }

    @Test func `the mark of a missing log goes when that log is back`() throws {
        let (home, disk) = (try home(), SystemDisk())
        let wal = home.directory.wal
        try disk.rename(wal, to: wal + ".away")
        let healing = try heal(home)
        #expect(healing.amnesia == .everything && !healing.remains.isExhaustive && !healing.remains.isProven)
        try disk.rename(wal, to: wal + ".covered")
        try disk.rename(wal + ".away", to: wal)
        let restart = try home.boot().restart
        #expect(restart.amnesia == nil && restart.entries.last?.id == home.id(3, 9))
    }

    @Test func `a log with the only copy of an entry outlives a second healing`() throws {
        let home = try home()
        try flip("entry-8", in: home.directory.wal)
        _ = try heal(home)
        try SystemDisk().remove(home.directory.database)
        _ = try heal(home)
        #expect(LogSalvage(of: home.directory.wal + ".broken.1").last == home.id(3, 9))
    }

    @Test(arguments: 0..<32, ["2\n", "3 3\n", "4 4\n"])
    func `a flipped bit in the number of the format is no later release`(bit: Int, line: String) throws {
        let home = try home()
        var bytes = Array(line.utf8)
        bytes[bit / 8 % line.count] ^= 1 << (bit % 8)
        try SystemDisk().replace(home.directory.member + "/format", by: bytes)
        #expect(try home.boot().restart.amnesia == nil)
        try SystemDisk().replace(home.directory.member + "/format", by: Array("6 6\n".utf8))
        #expect(throws: BootError.self) { _ = try home.boot() }
    }

    @Test func `the mark of a stop proves a cut, and keeps the promises`() throws {
        let home = try home()
        let mark = PromiseFile(.stopped, in: home.directory, on: SystemDisk())
        try mark.write(identity, Promises(term: Term(3), vote: MemberID(2), last: home.id(3, 9)))
        #expect(try home.boot().restart.amnesia == nil && mark.read() == nil)
        try mark.write(identity, Promises(term: Term(4), vote: MemberID(3), last: home.id(3, 10)))
        let restart = try heal(home)
        #expect(restart.hardState.vote == MemberID(3) && restart.amnesia == .entries(through: home.id(3, 10)))
    }

    @Test(arguments: [[], ["entry-6"]])
    func `nothing is known of a log that is cut, whatever else is damaged`(texts: [String]) throws {
        let home = try home()
        for text in texts { try flip(text, in: home.directory.wal) }
        truncate(home.directory.wal + "/0000000000000000-0000000000000000.wal", 4096)
        #expect(try heal(home).amnesia == .everything)
    }

    @Test func `one of three voters never goes on with a log that is cut`() throws {
        let home = try home()
        truncate(home.directory.wal + "/0000000000000000-0000000000000000.wal", 4096)
        var recovery = home.recovery()
        recovery.mayHeal = true
        recovery.consent = { _ in .denied }
        let error = try #require(throws: BootError.self) { _ = try recovery.run() }
        #expect("\(error)".hasSuffix("but the file is cut: it had 64000000 bytes"))
    }

    @Test func `a second loss adds to the first`() throws {
        let home = try home()
        try flip("entry-9", in: home.directory.wal)
        _ = try heal(home)
        try SystemDisk().remove(home.directory.database)
        let restart = try heal(home)
        #expect(restart.amnesia == .everything && restart.applied.id == .zero)
    }

    @Test func `a mark that is damaged itself stands for the worst`() throws {
        let home = try home()
        try flip("entry-8", in: home.directory.wal)
        _ = try heal(home)
        truncate(home.directory.member + "/healing", 20)
        #expect(try home.boot().restart.amnesia == .everything)
    }

    @Test func `a start that ends while it replaces the log keeps the damaged one`() throws {
        let home = try home()
        let promises = Promises(term: Term(3), vote: MemberID(2), last: home.id(3, 9))
        try DurableLog.keepAside(home.directory.wal, disk: SystemDisk())
        try PromiseFile(.healing, in: home.directory, on: SystemDisk())
            .write(.init(identity: identity, promises: promises, isLogKeptAside: true))
        try DurableLog.remove(in: home.directory.wal, disk: SystemDisk())
        try DurableLog.create(in: home.directory.wal, metadata: identity).close()
        #expect(try home.boot().restart.entries.last?.id == home.id(3, 9))
    }
}
