import EtcdAPI
import FoundationEssentials
import MVCC
import Scheduling
import SwiftProtobuf
import Testing

@testable import Services

/// What bounds the memory and the time that a watch stream takes.
@Suite struct WatchLimitsTests {
    @Test func `a client that does not read holds back its watcher and then misses nothing`() throws {
        let member = try TestMember(window: 1024)
        let stream = TestStream(member)
        try stream.create("k")
        let value = String(repeating: "v", count: 10_000)
        for _ in 0..<100 { try member.put("k", value) }
        let call = try #require(member.services.watches.streams.values.first)
        #expect(call.queuedBytes < call.limits.watchStreamBytesMax + 128 * 1024)
        for _ in 0..<40 { member.allow(stream.id, 64 * 1024) }
        let revisions = try stream.next().flatMap(\.events).map(\.kv.modRevision)
        #expect(revisions == Array(2...101))
    }

    /// Puts 3000 keys with 400 bytes. To delete them under a watch with prev_kv is too much for one turn.
    private func fill(_ member: TestMember) throws {
        for first in stride(from: 1000, to: 4000, by: 100) {
            let txn = TxnRequest.with {
                $0.success = (first..<first + 100).map { key in
                    .with {
                        $0.requestPut = .with { ($0.key, $0.value) = (data("k\(key)"), Data(count: 400)) }
                    }
                }
            }
            let _: TxnResponse = try member.call(.txn, txn)
        }
    }

    private func deleteAll(_ member: TestMember) throws {
        let request = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (data("k"), data("l")) }
        let _: DeleteRangeResponse = try member.call(.deleteRange, request)
    }

    @Test(arguments: [false, true])
    func `a large revision is queued as it is read, and other answers wait behind it`(fragment: Bool) throws {
        let member = try TestMember(window: 1024) { $0.watchFragmentBytes = 100_000 }
        try fill(member)
        let stream = TestStream(member)
        try stream.create("k") { ($0.rangeEnd, $0.prevKv, $0.fragment) = (data("l"), true, fragment) }
        try deleteAll(member)
        let call = try #require(member.services.watches.streams.values.first)
        #expect(call.queuedBytes < call.limits.watchStreamBytesMax + 128 * 1024)
        try stream.create("x")
        try stream.cancel(0)
        try member.put("x", "1")
        for _ in 0..<30 { member.allow(stream.id, 64 * 1024) }
        let responses = try stream.next()
        let parts = responses.dropFirst().dropLast(3)
        #expect(fragment ? parts.count > 10 : parts.count == 1)
        #expect(parts.dropLast().allSatisfy { $0.fragment } && parts.last?.fragment == false)
        #expect(parts.flatMap(\.events).map { text($0.prevKv.key) } == (1000..<4000).map { "k\($0)" })
        let rest = responses.suffix(3).map { "\($0.watchID) \($0.created) \($0.canceled) \($0.events.count)" }
        #expect(rest == ["1 true false 0", "0 false true 0", "1 false false 1"])
        #expect(member.watcherCount == 1)
    }

    @Test func `a stream that is not read within a response ends when a late compaction takes the rest`()
        throws
    {
        let member = try TestMember(window: 1024)
        try fill(member)
        let stream = TestStream(member)
        try stream.create("k") { ($0.rangeEnd, $0.prevKv) = (data("l"), true) }
        try deleteAll(member)
        member.advance(.seconds(31))
        let _: CompactionResponse = try member.call(.compact, CompactionRequest.with { $0.revision = 32 })
        for _ in 0..<30 { member.allow(stream.id, 64 * 1024) }
        #expect(member.status(stream.id)?.code == 14 && member.watcherCount == 0)
    }

    @Test func `the streams of a connection that is not read hold 8 MiB, and one that is read goes on`()
        throws
    {
        let member = try TestMember(window: 1024)
        let streams = (0..<100).map { _ in TestStream(member) }
        for stream in streams { try stream.create("k") }
        for _ in 0..<40 { try member.put("k", String(repeating: "v", count: 10_000)) }
        let queued = member.services.watches.streams.values.reduce(0) { $0 + $1.queuedBytes }
        #expect(queued < ServingLimits().watchConnectionBytesMax + 100_000)
        member.allow(streams[0].id, 1 << 20)
        #expect(try streams[0].next().flatMap(\.events).count == 40)
    }

    @Test(arguments: [true, false])
    func `large events wait for room in the budget, and all come`(isHistory: Bool) throws {
        let member = try TestMember(window: 1024) { $0.serving.budgetBytes = 1 << 20 }
        let streams = (0..<40).map { _ in TestStream(member) }
        for (number, stream) in streams.enumerated() {
            if !isHistory { try stream.create("k\(number)") }
            var write = member.keyspace.beginWrite()
            write.put(key: Array("k\(number)".utf8), value: Array(repeating: 1, count: 100_000), lease: 0)
            write.commit()
            if isHistory { try stream.create("k\(number)") { $0.startRevision = 1 } }
        }
        try member.put("other", "1")
        #expect(member.scheduler.held[.answers] < 1_200_000 && member.scheduler.waiting[.answers] > 20)
        for stream in streams { member.allow(stream.id, 1 << 20) }
        #expect(try streams.allSatisfy { try $0.next().flatMap(\.events).count == 1 })
        #expect(member.scheduler.isEmpty && member.scheduler.held.bytes == 0)
    }

    @Test(arguments: [330, 600])
    func `small events pass a full budget while their own room lasts, and all come`(count: Int) throws {
        let member = try TestMember(window: 1024) { $0.serving.budgetBytes = 8 << 20 }
        let streams = (0..<count).map { _ in TestStream(member) }
        for stream in streams { try stream.create("k") }
        for _ in 0..<3 { try member.put("k", String(repeating: "v", count: 10_000)) }
        #expect(member.scheduler.held[.answers] < 3_900_000)
        #expect(member.scheduler.isEmpty == (count == 330))
        if count == 330 {
            member.allow(streams[0].id, 1 << 20)
            #expect(try member.responses(streams[0].id, WatchResponse.self).flatMap(\.events).count == 3)
        }
        for stream in streams { member.allow(stream.id, 1 << 20) }
        #expect(try streams.allSatisfy { try $0.next().flatMap(\.events).count == 3 })
        #expect(member.scheduler.isEmpty && member.scheduler.held[.smallEvents] == 0)
    }

    @Test(arguments: [1, 1 << 20])
    func `requests wait at the floor of their stream while the budget is full`(budget: Int) throws {
        let member = try TestMember(window: 1024) {
            ($0.serving.budgetBytes, $0.serving.clientFloorBytes, $0.serving.connectionFloorBytes) = (
                budget, 1, 1
            )
        }
        let stream = TestStream(member)
        for _ in 0..<500 { try stream.create("k") }
        #expect((member.watcherCount < 500) == (budget == 1))
        member.allow(stream.id, 1 << 20)
        #expect(try stream.next().count == 500)
    }

    @Test func `the watchers of a stream that has ended are ended in portions`() throws {
        let member = try TestMember()
        let stream = TestStream(member)
        for _ in 0..<3000 { try stream.create("k") }
        try #require(member.services.watches.streams.values.first).end(.serverStopped)
        #expect(member.watcherCount > 2900)
        member.services.endOfPass()
        #expect((1000..<2900).contains(member.watcherCount))
        try member.put("k", "1")
        #expect(member.watcherCount == 0)
    }

    @Test func `progress requests need no look at watchers that are known to be current`() throws {
        let member = try TestMember()
        let stream = TestStream(member)
        for _ in 0..<WatchStream.looksPerTick / 16 { try stream.create("k") }
        _ = try stream.next()
        for _ in 0..<50 { try stream.requestProgress() }
        #expect(try stream.lines() == Array(repeating: "-1 r1", count: 50))
    }

    @Test func `progress requests that each need a look are put off beyond the share of a tick`() throws {
        let member = try TestMember()
        let stream = TestStream(member)
        for _ in 0..<WatchStream.looksPerTick / 16 { try stream.create("k") }
        for _ in 0..<50 {
            try stream.create("k")
            try stream.requestProgress()
        }
        let atOnce = try stream.lines().count { $0 == "-1 r1" }
        #expect((1...17).contains(atOnce))
        member.advance(.milliseconds(50))
        #expect(try stream.lines() == Array(repeating: "-1 r1", count: 50 - atOnce))
    }
}
