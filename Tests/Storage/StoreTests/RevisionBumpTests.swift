import MVCC
import Raft
import Testing

@testable import Store

@Suite struct RevisionBumpTests {
    private static let (second, year): (Int64, Int64) = (1_000_000, 365 * 86_400_000_000)

    private func bump(after time: Int64, bumpedBefore: Int64 = 0) -> RevisionBump {
        RevisionBump(.restore, at: RevisionBump.epoch + time, bumpedBefore: bumpedBefore)
    }

    @Test func `revisions stay below the digits of Lua for thirty years`() {
        #expect(bump(after: 31 * Self.year).revision(after: 7) < 100_000_000_000_000)
    }

    /// The backup is old, from a moment ago, or ahead of the clock.
    @Test(arguments: [7, 3_153_599_999_999, 1 << 50] as [Int64], [0, 1_000_000_000, 1 << 50] as [Int64])
    func `a later restore of one backup goes on above the writes of an earlier one`(kept: Int64, bound: Int64)
    {
        var last = kept + bound
        for seconds: Int64 in [0, 1, 60, 3_600, 10_000, 20_000, 86_400, 30 * 86_400] {
            let revision = bump(after: Self.year + seconds * Self.second, bumpedBefore: bound)
                .revision(after: kept + bound)
            #expect(revision > last, "after \(seconds) s")
            last = revision + 999
        }
    }

    @Test func `a clock that was never set still raises revision and term`() {
        let bump = RevisionBump(.force, at: 0)
        #expect(bump.revision(after: 7) == 1_000_000_007 && bump.term(after: Term(3)) == Term(1003))
    }

    @Test func `no release of etcd is given the entry`() {
        let entry = Entry(id: EntryID(term: Term(2), index: LogIndex(4)), data: bump(after: 1).entry)
        #expect(RevisionBump(entry) == bump(after: 1) && !EtcdRelease(.newest).canApply(entry))
    }

    @Test func `a bump compacts the history and retires the leases, also for the next start`() throws {
        var machine = try Machine()
        _ = try machine.grant(1, ttl: 600)
        for value in ["old", "new"] { try machine.put("key", value, lease: 1) }
        try machine.apply([machine.entry(bump(after: Self.year).entry)])
        _ = try machine.grant(2, ttl: 600)
        let (revision, hash) = (machine.revision, try machine.keyspace.hashKV(revision: 0))
        for isRestarted in [false, true] {
            if isRestarted {
                try machine.flush()
                let scratch = machine.scratch
                machine = try Machine()
                machine = try Machine(in: scratch)
            }
            #expect(machine.revision == 3_153_600_000_000 && machine.keyspace.compactedRevision == revision)
            #expect(try machine.value("key") == "new" && machine.keyspace.hashKV(revision: 0) == hash)
            #expect(machine.membership.lastBump?.kept == 3)
            machine.lessor.promote(extending: .zero, at: .zero)
            #expect(
                [1, 2].map { machine.lessor.renew(id: $0, at: .zero) } == [.notFound, .renewed(ttl: 600)])
            #expect(machine.lessor.expired(at: .seconds(599)).isEmpty)
        }
    }
}
