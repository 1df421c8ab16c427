import Raft
import Testing

@testable import Replication

/// When snapshots are taken and old entries forgotten.
@Suite struct SnapshotPolicyTests {
    @Test func `a snapshot is wanted once, after more than snapshot-count applied entries`() throws {
        var sole = try SoleReplica.elected(snapshotCount: 10)
        sole.propose(1...8)
        while sole.persist() || sole.apply() {}
        #expect(sole.snapshotsWanted.isEmpty)
        sole.propose(9...9)
        while sole.persist() || sole.apply() {}
        #expect(sole.snapshotsWanted == [LogIndex(11)])
        sole.propose(10...40)
        while sole.persist() || sole.apply() {}
        #expect(sole.snapshotsWanted.count == 1)
        sole.handle(.snapshotted(EntryID(term: Term(2), index: LogIndex(11))))
        #expect(sole.snapshotsWanted.count == 2)
    }

    @Test func `a failed snapshot is tried again after a while`() throws {
        var limits = Replica.Limits()
        limits.snapshotRetryTicks = 3
        var sole = try SoleReplica.elected(snapshotCount: 5, limits: limits)
        sole.propose(1...9)
        while sole.persist() || sole.apply() {}
        sole.handle(.snapshotFailed)
        sole.run(.tick)
        sole.run(.tick)
        #expect(sole.snapshotsWanted.count == 1)
        sole.run(.tick)
        #expect(sole.snapshotsWanted.count == 2)
    }

    @Test func `a snapshot can be demanded, even where the last one was of the same state`() throws {
        var sole = try SoleReplica.elected()
        sole.handle(.snapshotDemanded)
        #expect(sole.snapshotsWanted == [LogIndex(2)])
        // Whom the file under way does not serve demands again once it is there.
        sole.handle(.snapshotDemanded)
        sole.handle(.snapshotted(EntryID(term: Term(2), index: LogIndex(2))))
        #expect(sole.snapshotsWanted.count == 1)
        sole.handle(.snapshotDemanded)
        #expect(sole.snapshotsWanted == [LogIndex(2), LogIndex(2)])
    }

    @Test func `the log in memory keeps the catch-up entries and little more`() throws {
        var limits = Replica.Limits()
        limits.catchUpEntries = 20
        limits.compactionStride = 10
        var sole = try SoleReplica.elected(limits: limits)
        for round in 0..<20 as Range<UInt64> {
            sole.propose(round * 10...round * 10 + 9)
            while sole.persist() || sole.apply() {}
            let status = sole.replica.status
            #expect(status.last.rawValue - status.first.rawValue + 1 <= 30)
        }
        #expect(sole.replica.status.applied == LogIndex(202))
        #expect(sole.replica.status.first > LogIndex(170))
    }

    @Test func `fewer entries are kept where they are large`() throws {
        var limits = Replica.Limits()
        limits.spareBytesMax = 20_000
        var sole = try SoleReplica.elected(limits: limits)
        for _ in 0..<100 {
            let data = [UInt8](repeating: 0, count: 1000)
            sole.handle(.propose([ProposedEntry(tag: 1, data: data)]))
            while sole.persist() || sole.apply() {}
            let status = sole.replica.status
            #expect(status.last.rawValue - status.first.rawValue <= 20)
        }
        #expect(sole.replica.status.applied == LogIndex(102))
        #expect(sole.replica.status.first > LogIndex(80))
    }

    @Test func `a leader keeps no more in memory for a member that lacks the entries`() throws {
        var limits = Replica.Limits()
        limits.spareBytesMax = 20_000
        var pair = try Pair(limits: limits, others: [Pair.other, MemberID(3)])
        pair.lead()
        for _ in 0..<100 {
            pair.handle(.propose([ProposedEntry(tag: 1, data: [UInt8](repeating: 0, count: 1000))]))
            pair.hear(.appendAccepted(pair.replica.status.last), term: 1)
        }
        #expect(pair.replica.status.last - pair.replica.status.first <= 20)
        #expect(pair.replica.forgotten == LogIndex(0))
    }
}
