import Glibc
import Journal
import Raft
import Testing

@testable import MemberCore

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
        guard case .lost(let loss, _) = error else { throw error }
        try home.recovery().beginHealing(loss, as: identity)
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

    @Test(arguments: [["entry-9"], ["entry-6", "entry-8"]])
    func `nothing is known when the last entry is damaged, or two records are`(texts: [String]) throws {
        let home = try home()
        for text in texts { try flip(text, in: home.directory.wal) }
        #expect(try heal(home).amnesia == .everything)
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
        recovery.acceptsShortLog = true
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
        try PromiseFile.markLog(in: home.directory, of: identity, promises: promises, on: SystemDisk())
        try DurableLog.setAside(home.directory.wal, disk: SystemDisk())
        try DurableLog.create(in: home.directory.wal, metadata: identity).close()
        #expect(try home.boot().restart.entries.last?.id == home.id(3, 9))
    }
}
