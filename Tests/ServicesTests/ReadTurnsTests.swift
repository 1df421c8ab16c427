import Backend
import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Store
import SwiftProtobuf
import Synchronization
import TestSupport
import Testing

@testable import Services

/// How an event loop shares its time between long reads and other calls.
@Suite struct ReadTurnsTests {
    private final class Endless: ReadTask {
        let connection: UInt64
        let account: ClientAccount? = nil
        private(set) var portions = 0

        init(connection: UInt64) { self.connection = connection }

        func advance(_ work: inout Int) -> Bool {
            work += ReadWork.portion
            portions += 1
            return true
        }

        func end(_ status: GRPCStatus) {}
    }

    private func filled(window: UInt32 = 0x7000_0000) throws -> TestMember {
        let member = try TestMember(window: window)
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

    @Test func `a connection with many reads gets as much as one with a single read`() {
        let turns = ReadTurns()
        let (many, single) = ((0..<100).map { _ in Endless(connection: 1) }, Endless(connection: 2))
        for task in many + [single] { turns.add(task) }
        for _ in 0..<100 { turns.run() }
        #expect(single.portions == 200 && many.allSatisfy { $0.portions == 2 })
    }

    @Test func `a small Get is answered in its pass beside lists and pages, and no pass works long`() throws {
        let member = try filled()
        let requests =
            Array(repeating: list { $0.keysOnly = true }, count: 4)
            + Array(repeating: list { $0.limit = 500 }, count: 20)
            + [list { ($0.sortTarget, $0.sortOrder, $0.limit) = (.value, .descend, 10) }]
        let streams = try requests.map { try member.post(.range, $0) }
        let turns = member.services.kv.turns
        var passes = 0
        while streams.contains(where: { member.status($0) == nil }), passes < 1000 {
            let get = try member.post(.range, list { ($0.key, $0.rangeEnd) = (data("k10001"), data("")) })
            let before = turns.totalWork
            member.pass()
            try member.check(get)
            #expect(turns.totalWork - before < 2 * ReadTurns.passWork)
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
        let turns = member.services.kv.turns
        let before = turns.totalWork
        #expect(!turns.isEmpty)
        member.reset(stream)
        #expect(turns.isEmpty && turns.totalWork - before < 10)
    }

    @Test func `an answer is prepared as the window of its client opens`() throws {
        let member = try filled(window: 1000)
        let stream = try member.post(.range, list())
        member.run()
        let turns = member.services.kv.turns
        let before = turns.totalWork
        #expect(turns.isEmpty && member.keyspace.environment.openReads == 0)
        member.allow(stream, 1 << 20)
        #expect(turns.totalWork - before > 4000)
        #expect(try member.responses(stream, RangeResponse.self).first?.kvs.count == 6000)
    }

    @Test func `the leader of an election with many keys is searched in turns`() throws {
        let member = try TestMember()
        var write = member.keyspace.beginWrite()
        for number in 0..<6000 { write.put(key: Array("name/\(10_000 + number)".utf8), value: [], lease: 0) }
        write.commit()
        try member.put("name/0", "late")
        let request = LeaderRequest.with { $0.name = data("name") }
        let leader: LeaderResponse = try member.call(.leader, request)
        #expect(text(leader.kv.key) == "name/10000" && member.services.kv.turns.totalWork > 6000)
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
        #expect(member.services.isDrained && member.services.clients?.memory.usedBytes == 0)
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
