import Backend
import EtcdAPI
import FoundationEssentials
import HTTP
import Net
import Scheduling
import Store
import SwiftProtobuf
import Synchronization
import TestSupport
import Testing

@testable import MVCC
@testable import Services

/// How an event loop shares its time between long reads and other calls.
@Suite struct ReadTaskTests {
    private func filled(window: UInt32 = 0x7000_0000) throws -> TestMember {
        let member = try TestMember(window: window) { $0.reads.copiedBytesMax = 16 << 10 }
        var write = member.keyspace.beginWrite()
        for number in 0..<6000 {
            write.put(key: Array("k\(10_000 + number)".utf8), value: [1, 2, 3], lease: 0)
        }
        write.commit()
        return member
    }

    private func list(_ edit: (inout RangeRequest) -> Void = { _ in }) -> RangeRequest {
        .with {
            ($0.key, $0.rangeEnd, $0.serializable) = (data("k"), data("l"), true)
            edit(&$0)
        }
    }

    @Test func `a small Get is answered in its pass beside lists and pages, and no pass works long`() throws {
        let member = try filled()
        let requests =
            Array(repeating: list { $0.keysOnly = true }, count: 4)
            + Array(repeating: list { $0.limit = 500 }, count: 20)
            + [list { ($0.sortTarget, $0.sortOrder, $0.limit) = (.value, .descend, 10) }]
        let streams = try requests.map { try member.post(.range, $0) }
        let turns = member.scheduler
        var passes = 0
        while streams.contains(where: { member.status($0) == nil }), passes < 1000 {
            let get = try member.post(.range, list { ($0.key, $0.rangeEnd) = (data("k10001"), data("")) })
            let before = turns.totalCost / Cost.key
            member.pass()
            try member.check(get)
            #expect(turns.totalCost / Cost.key - before < 2 * turns.limits.passCost / Cost.key)
            passes += 1
        }
        #expect(passes > 10)
        let answers = try streams.flatMap { try member.responses($0, RangeResponse.self) }
        #expect(answers.map(\.kvs.count) == requests.map { $0.limit > 0 ? Int($0.limit) : 6000 })
        #expect(answers.allSatisfy { $0.count == 6000 })
    }

    @Test(arguments: [EtcdAPI.Method.range, .rangeStream])
    func `work ends when the caller has gone`(method: EtcdAPI.Method) throws {
        let member = try filled()
        let stream = try member.post(method, list())
        member.pass()
        let turns = member.scheduler
        let before = turns.totalCost / Cost.key
        #expect(!turns.isEmpty)
        member.reset(stream)
        #expect(turns.isEmpty && turns.totalCost / Cost.key - before < 10)
    }

    @Test func `an answer is prepared as the window of its client opens`() throws {
        let member = try filled(window: 1000)
        let stream = try member.post(.range, list())
        member.run()
        let turns = member.scheduler
        let before = turns.totalCost / Cost.key
        #expect(turns.isEmpty && member.keyspace.environment.openReads == 0)
        member.allow(stream, 1 << 20)
        #expect(turns.totalCost / Cost.key - before > 4000)
        #expect(try member.responses(stream, RangeResponse.self).first?.kvs.count == 6000)
    }

    /// Deletes all keys, and begins a physical compaction. The closure says whether it may delete now.
    private func compactAll(_ member: TestMember) throws -> () -> Bool {
        let all = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (data("k"), data("l")) }
        let _: DeleteRangeResponse = try member.call(.deleteRange, all)
        let revision = try member.put("z", "v").header.revision
        _ = try member.post(
            .compact, CompactionRequest.with { ($0.revision, $0.physical) = (revision, true) })
        member.run()
        return { member.keyspace.needed.allowsCompaction(at: revision, now: member.now.nanoseconds) }
    }

    @Test(arguments: [EtcdAPI.Method.range, .rangeStream, .watch])
    func `without a spool a physical compaction waits for a client that reads, and 2 s for one that stalls`(
        method: EtcdAPI.Method
    ) throws {
        let member = try filled(window: 1000)
        let stream = member.open(method)
        if method == .watch {
            for number in 0..<40 { try member.put("k0\(number)", String(repeating: "v", count: 100_000)) }
            let watch = WatchCreateRequest.with {
                ($0.key, $0.rangeEnd, $0.prevKv) = (data("k"), data("l"), true)
            }
            try member.send(stream, WatchRequest.with { $0.createRequest = watch })
        } else {
            try member.send(stream, list(), end: true)
        }
        let mayDelete = try compactAll(member)
        for _ in 0..<5 {
            member.allow(stream, method == .watch ? 500_000 : 100)
            member.advance(.seconds(1))
            #expect(!mayDelete())
        }
        member.advance(.milliseconds(1200))
        #expect(mayDelete())
    }

    @Test func `a stream that is left unread for minutes goes on, and gives back all that it held`() throws {
        let member = try filled(window: 1000)
        let stream = try member.post(.rangeStream, list())
        member.advance(.seconds(130))
        let scheduler = member.services.requests.scheduler
        #expect(scheduler.held[.answers] == member.services.kv.reads.limits.workingBytes + 2)
        member.allow(stream, 1 << 20)
        #expect(
            try member.responses(stream, RangeStreamResponse.self).flatMap(\.rangeResponse.kvs).count == 6000)
        #expect(scheduler.held.bytes == 0 && member.keyspace.needed.readCount == 0)
    }

    @Test func `the leader of an election with many keys is searched in turns`() throws {
        let member = try TestMember()
        var write = member.keyspace.beginWrite()
        for number in 0..<6000 { write.put(key: Array("name/\(10_000 + number)".utf8), value: [], lease: 0) }
        write.commit()
        try member.put("name/0", "late")
        let request = LeaderRequest.with { $0.name = data("name") }
        let leader: LeaderResponse = try member.call(.leader, request)
        #expect(text(leader.kv.key) == "name/10000" && member.scheduler.totalCost / Cost.key > 3000)
        let observer = try member.post(.observe, request)
        member.run()
        try member.delete("name/10000")
        let seen = try member.responses(observer, LeaderResponse.self).map { text($0.kv.key) }
        #expect(seen == ["name/10000", "name/10001"])
    }

    @Test func `a request with very many fields is checked by another thread, one at a time`() throws {
        let member = try TestMember()
        func request(_ key: (Int) -> Int) -> TxnRequest {
            let puts = (0..<2500).map { RequestOp.put(data("k\(key($0))"), Data(), lease: 0) }
            let parts = stride(from: 0, to: 2500, by: 50).map { Array(puts[$0..<$0 + 50]) }
            return .with { $0.success = parts.map { part in .with { $0.requestTxn.success = part } } }
        }
        member.holdsPasswords = true
        let streams = try [request { $0 }, request { -$0 }, request { $0 % 2499 }].map {
            try member.post(.txn, $0)
        }
        try member.put("small", "1")
        #expect(
            streams.allSatisfy { member.status($0) == nil }
                && member.engine.state.withLock { $0.passwords.count } == 1)
        member.reset(streams[1])
        member.holdsPasswords = false
        member.run()
        try member.check(streams[0])
        #expect(member.status(streams[2])?.text == "etcdserver: duplicate key given in txn request")
        #expect(try member.get("k7").count == 1 && member.get("k-7").count == 0)
        #expect(member.services.isDrained && member.services.clients?.scheduler.held.bytes == 0)
    }

    @Test func `a lock is taken whose name has more keys than the apply step reads`() throws {
        let member = try TestMember()
        var write = member.keyspace.beginWrite()
        for number in 0..<3000 { write.put(key: Array("name/\(number)".utf8), value: [], lease: 0) }
        write.commit()
        let lease: LeaseGrantResponse = try member.call(.leaseGrant, LeaseGrantRequest.with { $0.ttl = 100 })
        let stream = try member.post(
            .lock, LockRequest.with { ($0.name, $0.lease) = (data("name"), lease.id) })
        member.run()
        #expect(member.status(stream) == nil)
        let all = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (data("name/"), data("name0")) }
        let key = data("name/" + String(lease.id, radix: 16))
        for (start, end) in [(all.key, key), (key + [0], all.rangeEnd)] {
            let request = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (start, end) }
            let _: DeleteRangeResponse = try member.call(.deleteRange, request)
        }
        try member.check(stream)
    }
}
