import Net
import Raft
import Replication
import Store
import Testing

@testable import Backend
@testable import RunningMember
@testable import MVCC
@testable import Server

@Suite(.serialized) struct GuestTurnsTests {
    private let loop: Loopless
    private var guests: GuestTurns { loop.member.links.guests }

    init() throws { loop = try Loopless() }

    private func replies(count: Int) -> [UInt64] {
        var ids: [UInt64] = []
        while ids.count < count, case let more = loop.awaitReplies(), !more.isEmpty { ids += more }
        return ids
    }

    @Test func `a loop is told of new revisions only while it has watchers`() {
        func isToldOfPut() -> Bool {
            let before = loop.visibleCount
            #expect(guests.give(.proposals([loop.put()]), as: .loop) && loop.awaitReplies().count == 1)
            return loop.visibleCount > before
        }
        let hub = WatchHub(reader: loop.member.store.keyspace.makeReader(), number: 0)
        #expect(!isToldOfPut())
        let watcher = hub.create(WatchOptions(range: KeyRange(key: [1]))).watcher
        #expect(isToldOfPut())
        hub.cancel(watcher)
        #expect(!isToldOfPut())
    }

    @Test func `batches on both sides of its limits are applied once, and in their order`() {
        var (chance, count) = (SeededGenerator(seed: 1), 0)
        for _ in 0..<30 {
            let batches = (0...chance.below(3)).map { _ in
                let (length, size) = [(1, 1), (16, 1), (17, 1), (1, 140_000)][Int(chance.below(4))]
                return (0..<length).map { _ in loop.put(valueBytes: size) }
            }
            for batch in batches { #expect(guests.give(.proposals(batch), as: .loop)) }
            let ids = batches.joined().map(\.tag)
            #expect(replies(count: ids.count) == ids)
            count += ids.count
        }
        #expect(loop.member.store.keyspace.currentRevision == 1 + count)
    }

    @Test func `a guest waits for no worker, and what it leaves is done by the worker's own thread`() throws {
        let puts = [loop.put(), loop.put()]
        try loop.workers.apply.work { _ in
            #expect(guests.give(.proposals([puts[0]]), as: .loop))
            #expect(loop.replies().isEmpty)
        }
        try loop.workers.replica.work { _ in #expect(guests.give(.proposals([puts[1]]), as: .loop)) }
        #expect(replies(count: 2) == puts.map(\.tag))
    }

    @Test func `a guest applies only a few small entries that wait for no disk`() {
        func isForGuest(_ puts: [ProposedEntry]) -> Bool {
            let entries = puts.map { Entry(id: .zero, kind: .normal, data: $0.data) }
            return guests.applier(of: entries, beside: [], .journal) != nil
        }
        #expect(isForGuest((0..<16).map { _ in loop.put() }))
        #expect(!isForGuest((0..<17).map { _ in loop.put() }))
        #expect(isForGuest([loop.put(valueBytes: 127 << 10)]))
        #expect(!isForGuest([loop.put(valueBytes: 128 << 10)]))
        let (cache, reading) = (loop.member.store.keyspace.environment.cache, loop.put(keepsLease: true))
        cache.markWarm()
        #expect(isForGuest([reading]))
        cache.markCold()
        #expect(!isForGuest([reading]) && isForGuest([loop.put()]))
    }
}
