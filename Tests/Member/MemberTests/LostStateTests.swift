import Glibc
import Journal
import Raft
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// A member never starts from a state older than its own directory proves to have existed.
@Suite struct LostStateTests {
    /// What a refused start says; nil when it was none.
    private func refusal(_ home: MemberHome) -> String? {
        do {
            _ = try home.boot()
            return nil
        } catch { return "\(error)" }
    }

    /// The log that a restore writes: the members, and a snapshot that holds everything else.
    private func writeRestoredLog(_ home: MemberHome) throws {
        let log = LogMetadata(memberID: MemberID(1), clusterID: 7)
        var restored = try DurableLog.create(in: home.directory.wal, metadata: log)
        let change = ConfigurationEntry(id: 0, change: ConfigurationChange(.addNode, MemberID(1)))
        let entry = Entry(
            id: home.id(1, 1), kind: .configurationChange, data: change.data(kind: .configurationChange))
        try restored.save([entry], hardState: home.hardState(1, 1), mustSync: true)
        try home.record(home.id(1, 1), in: &restored)
        try restored.save([home.entry(2, term: 2)], hardState: home.hardState(2, 2), mustSync: true)
        try restored.close()
    }

    @Test func `a restored member without its database is not started as an empty one`() throws {
        let home = try MemberHome()
        try writeRestoredLog(home)
        let text = refusal(home)
        #expect(text?.contains("cannot be used: it is missing") == true)
        #expect(text?.contains("0000000000000001-0000000000000001.snap") == true)
        try home.writeSnapshot(home.id(1, 1), version: "3.5.0")
        #expect(try home.boot().version == "3.5.0")
    }

    @Test func `a damaged database stays where it is when nothing can replace it`() throws {
        let home = try MemberHome()
        try writeRestoredLog(home)
        try home.writeDatabase(home.id(2, 2), version: "3.5.0")
        truncate(home.directory.database, 9000)
        #expect(refusal(home)?.contains("cannot be used") == true)
        #expect(access(home.directory.database, F_OK) == 0)
    }

    @Test func `a lone member whose log ends before one of its snapshots has lost something`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 3), version: "3.5.0")
        try home.writeLog()
        try home.writeSnapshot(home.id(2, 9), version: "3.5.0")
        #expect(refusal(home)?.contains("0000000000000002-0000000000000009.snap is of index 9") == true)
    }

    @Test func `a member may have received a snapshot while another one is the only voter`() throws {
        let home = try MemberHome(voters: 2)
        try home.writeDatabase(home.id(2, 3), version: "3.5.0")
        try home.writeLog()
        try home.writeSnapshot(home.id(2, 9), version: "3.5.0")
        #expect(refusal(home) == nil)
    }

    @Test func `the oldest segment may begin with a snapshot of entries that were purged`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 5), version: "3.5.0")
        var log = try DurableLog.create(
            in: home.directory.wal, metadata: LogMetadata(memberID: MemberID(1), clusterID: 7),
            options: LogOptions(segmentSize: 1024, preparation: .onTheSpot))
        // Each entry fills a segment, so the record of snapshot 1 comes first in that of entry 4.
        for index: UInt64 in 1...5 {
            if index == 4 { try home.record(home.id(2, 1), in: &log) }
            let entry = Entry(id: home.id(2, index), data: [UInt8](repeating: 1, count: 1100))
            try log.save([entry], hardState: home.hardState(2, index), mustSync: true)
        }
        try home.record(home.id(2, 5), in: &log)
        log.release(upTo: LogIndex(5))
        #expect(try log.purge(maxWALs: 1).count == 3)
        try log.close()
        #expect(try home.boot().restart.applied.id == home.id(2, 5))
    }

    @Test func `a caller can tell what is lost`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 9), version: "3.5.0")
        try home.writeLog()
        let loss = BootError.Loss.logBehindDatabase(home.directory, last: LogIndex(5), database: LogIndex(9))
        #expect(throws: BootError.lost(loss)) { _ = try home.boot() }
    }

    @Test func `a database that is ahead of the WAL is named`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 9), version: "3.5.0")
        try home.writeLog()
        let text = refusal(home)
        #expect(text?.contains("is at index 9, ahead of the WAL") == true)
    }

    @Test func `without a log nothing is founded where a member has been`() throws {
        let home = try MemberHome()
        try home.writeSnapshot(home.id(2, 9), version: "3.5.0")
        #expect(refusal(home)?.contains("there is no WAL in \(home.directory.wal)") == true)
        let other = try MemberHome()
        try other.writeLog()
        let moved = DataDirectory(root: other.directory.root, wal: other.directory.root + "/elsewhere")
        #expect(throws: BootError.self) { _ = try other.boot(moved) }
    }
}
