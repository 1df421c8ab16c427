import Journal
import Raft
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// What a member finds at its start that was stopped at some point between "the snapshot file is complete"
/// and "the database is exchanged" (the order of ../../Sources/Member/RunningMember/README.md).
@Suite struct ReceivedSnapshotTests {
    @Test func `with the file complete but not recorded the member is what it was`() throws {
        let home = try MemberHome(voters: 1, 2)
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeLog()
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        let boot = try home.boot()
        #expect(boot.version == "3.4.0")
        #expect(boot.restart.applied.id == home.id(2, 3))
        #expect(boot.restart.entries.map(\.index.rawValue) == [1, 2, 3, 4, 5])
    }

    @Test func `with the record alone the database is rebuilt, for it brings the commit index`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        try home.writeLog { log in try home.record(home.id(3, 100), in: &log) }
        let boot = try home.boot()
        #expect(boot.version == "3.5.0")
        #expect(boot.restart.entries.isEmpty)
    }

    @Test func `with the snapshot recorded the database is rebuilt from it`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        try home.writeLog { log in
            try home.record(home.id(3, 100), in: &log)
            try log.save([], hardState: home.hardState(3, 100), mustSync: true)
            try log.save([home.entry(101, term: 3)], hardState: home.hardState(3, 100), mustSync: true)
        }
        for _ in 1...2 {
            let boot = try home.boot()
            #expect(boot.version == "3.5.0")
            #expect(boot.restart.compacted == home.id(3, 100))
            #expect(boot.restart.applied.id == home.id(3, 100))
            #expect(boot.restart.entries == [home.entry(101, term: 3)])
            #expect(boot.newest == home.id(3, 100))
        }
    }

    @Test func `a snapshot of another history replaces entries that look like a continuation`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeSnapshot(home.id(3, 5), version: "3.5.0")
        try home.writeLog { log in
            try home.record(home.id(3, 5), in: &log)
            try log.save([home.entry(6, term: 3)], hardState: home.hardState(3, 5), mustSync: true)
        }
        let boot = try home.boot()
        #expect(boot.version == "3.5.0")
        #expect(boot.restart.entries == [home.entry(6, term: 3)])
    }

    @Test func `with the database exchanged the log goes on from it`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(3, 102), version: "3.5.0")
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        try home.writeLog { log in
            try home.record(home.id(3, 100), in: &log)
            let entries = (101...103).map { home.entry($0, term: 3) }
            try log.save(entries, hardState: home.hardState(3, 102), mustSync: true)
        }
        let boot = try home.boot()
        #expect(boot.restart.compacted == home.id(3, 100))
        #expect(boot.restart.applied.id == home.id(3, 102))
        #expect(boot.restart.entries.map(\.index.rawValue) == [101, 102, 103])
    }

    @Test(arguments: [UInt64(5), 100])
    func `without the file the start is refused, never a mixture of both histories`(index: UInt64) throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeLog { log in
            try home.record(home.id(3, index), in: &log)
            try log.save([], hardState: home.hardState(3, index), mustSync: true)
        }
        #expect(throws: BootError.self) { _ = try home.boot() }
    }

    @Test func `snapshots of the member's own leave a database that is ahead of them alone`() throws {
        let home = try MemberHome()
        try home.writeDatabase(home.id(2, 4), version: "3.4.0")
        try home.writeSnapshot(home.id(2, 3), version: "3.3.0")
        try home.writeLog { log in try home.record(home.id(2, 3), in: &log) }
        let boot = try home.boot()
        #expect(boot.version == "3.4.0")
        #expect(boot.restart.entries.map(\.index.rawValue) == [4, 5])
    }
}
