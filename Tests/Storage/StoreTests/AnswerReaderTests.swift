import Backend
import EtcdAPI
import FoundationEssentials
import MVCC
import Raft
@testable import Store
import SwiftProtobuf
import TestSupport
import Testing

/// Answers that are read in portions, and the work and memory of each portion.
@Suite struct AnswerReaderTests {
    /// 3,000 keys with many equal values, versions and revisions, some with a lease, some not flushed.
    private func filled() throws -> Machine {
        let machine = try Machine()
        var random = Seeded(seed: 5)
        for round in 0..<20 {
            var write = machine.keyspace.beginWrite()
            for step in 0..<150 {
                for number in [round + 20 * step, random.below(3000)] {
                    let value = [UInt8](repeating: 7, count: 40) + random.bytes(random.below(3), in: 0...3)
                    write.put(
                        key: bytes("k\(10_000 + number)"), value: value, lease: random.one(in: 9) ? 77 : 0)
                }
            }
            write.commit()
            guard round == 15 else { continue }
            try machine.put("a", "flushed")
            try machine.flush()
        }
        return machine
    }

    private func query(_ edit: (inout RangeQuery) -> Void = { _ in }) -> RangeQuery {
        var query = RangeQuery(key: bytes("k"), rangeEnd: bytes("l"))
        edit(&query)
        return query
    }

    /// The answer in small portions, and in two walks unless it is short.
    private func read(_ query: RangeQuery, _ machine: Machine) throws -> RangeResponse {
        let answer = try AnswerReader(query, machine.reads.reduced(to: 8000)) { _ in [] }
        return try RangeResponse(serializedBytes: machine.drain(answer))
    }

    /// Does the first walk, and returns its work.
    @discardableResult private func measure(_ answer: AnswerReader) throws -> Int {
        var work = 0
        while answer.messageSize == nil { work += try answer.advance(workMax: .max) }
        return work
    }

    @Test func `portions add up to what is read at once`() throws {
        let machine = try filled()
        let edits: [(inout RangeQuery) -> Void] = [
            { _ in }, { $0.keysOnly = true }, { $0.countOnly = true }, { $0.limit = 1 }, { $0.limit = 2999 },
            { $0.limit = 3000 }, { $0.limit = .max }, { $0.revision = 9 }, { $0.minModRevision = 21 },
            { ($0.maxCreateRevision, $0.limit) = (9, 1200) }, { $0.rangeEnd = bytes("a") },
            { ($0.key, $0.rangeEnd) = (bytes("k10007"), []) }, { ($0.sortTarget, $0.limit) = (.mod, 1500) },
        ]
        for edit in edits {
            let chunks = try ChunkReader(query(edit), machine.reads, targetBytes: 20_000) { _ in [] }
            // Protobuf merges messages that follow each other.
            let merged = try RangeStreamResponse(serializedBytes: machine.drain(chunks)).rangeResponse
            let isEqual = try read(query(edit), machine) == merged && machine.range(query(edit)) == merged
            #expect(isEqual, "\(query(edit))")
        }
    }

    /// Drains all messages in pieces, and makes the reader release its pairs between some of them.
    private func drainWithPauses(_ reader: any MessageReader) throws -> [UInt8] {
        var (random, all, unsent) = (Seeded(seed: 9), [UInt8](), 0)
        repeat {
            while reader.messageSize == nil { _ = try reader.advance(workMax: .max) }
            unsent = reader.messageSize ?? 0
            while unsent > 0 {
                if random.one(in: 3) { reader.releasePairs() }
                while reader.readyBytes == 0 { _ = try reader.advance(workMax: 1 + random.below(2000)) }
                let piece = try reader.drain(upTo: 1 + random.below(all.count < 20 ? 5 : 30_000))
                (all, unsent) = (all + piece, unsent - piece.count)
            }
        } while !reader.isLastMessage
        return all
    }

    @Test(arguments: [8000, Int.max])
    func `a reader that releases its pairs goes on with the same bytes`(memory: Int) throws {
        let machine = try filled()
        let (context, header) = (machine.reads.reduced(to: memory), { (_: Int64) in bytes("a header") })
        let edits: [(inout RangeQuery) -> Void] = [
            { _ in }, { $0.keysOnly = true }, { $0.limit = 700 }, { $0.rangeEnd = bytes("a") },
            { ($0.sortTarget, $0.limit) = (.mod, 600) },
        ]
        var makers: [() throws -> any MessageReader] = []
        for edit in edits {
            makers.append { try AnswerReader(query(edit), context, header: header) }
            makers.append { try ChunkReader(query(edit), context, targetBytes: 20_000, header: header) }
        }
        let all = RequestOp.with {
            $0.requestRange = .with { ($0.key, $0.rangeEnd) = (Data("k".utf8), Data("l".utf8)) }
        }
        let one = RequestOp.with { $0.requestRange.key = Data("a".utf8) }
        let request: [UInt8] = try TxnRequest.with {
            $0.success = [one, all, .with { $0.requestTxn.success = [one, all] }, one]
        }.serializedBytes()
        let transaction = try unsafe Transaction(decoding: request.span.bytes)
        let reading = ReadOnlyTransaction(transaction, request: request, isLong: true)
        makers.append { AnswerReader(reading, context, header: header) }
        for (number, make) in makers.enumerated() {
            let isEqual = try drainWithPauses(make()) == machine.drain(make())
            #expect(isEqual, "\(number)")
        }
    }

    @Test(arguments: [RangeQuery.SortTarget.key, .version, .create, .mod, .value])
    func `sorts are stable, with any limit and however little room there is`(target: RangeQuery.SortTarget)
        throws
    {
        let machine = try filled()
        let all = try machine.range(query()).kvs
        func precedes(_ a: KeyValue, _ b: KeyValue) -> Bool {
            switch target {
            case .key: a.key.lexicographicallyPrecedes(b.key)
            case .version: a.version < b.version
            case .create: a.createRevision < b.createRevision
            case .mod: a.modRevision < b.modRevision
            case .value: a.value.dropFirst(40).lexicographicallyPrecedes(b.value.dropFirst(40))
            }
        }
        let (ascending, descending) = (all.sorted(by: precedes), all.sorted { precedes($1, $0) })
        for (limit, pairs, isDescending) in [
            (0, 0, true), (10, 9000, false), (1500, 0, false), (0, 1500, true), (0, 9000, true),
        ] {
            machine.room = SortRoom(pairs: pairs)
            let sorted = query {
                ($0.sortTarget, $0.sortOrder) = (target, isDescending ? .descend : .ascend)
                ($0.limit, $0.keysOnly) = (Int64(limit), limit > 0)
            }
            var expected = Array((isDescending ? descending : ascending).prefix(limit > 0 ? limit : .max))
            if limit > 0 { expected = expected.map { $0.with { $0.value = .init() } } }
            let response = try machine.range(sorted)
            let isEqual = response.kvs == expected
            #expect(isEqual && response.more == (limit > 0) && response.count == 3000)
            #expect(machine.room.freePairs == pairs)
        }
    }

    @Test(arguments: [false, true])
    func `values that are alike for long, equal or parts of each other are sorted`(isDescending: Bool) throws
    {
        let machine = try Machine()
        machine.limits.portionWork = 30
        var random = Seeded(seed: 2)
        for number in 0..<600 {
            let stretches = (0..<random.below(4)).map { _ in
                String(repeating: "a", count: [1, 119, 120, 17_000][random.below(4)])
                    + ["", "0", "z"][random.below(3)]
            }
            try machine.put("k\(10_000 + number)", stretches.joined())
        }
        let all = try machine.range(query()).kvs.map {
            (key: $0.key, value: String(decoding: $0.value, as: UTF8.self))
        }
        let expected = all.sorted { isDescending ? $0.value > $1.value : $0.value < $1.value }
        let sorted = query {
            ($0.sortTarget, $0.sortOrder, $0.keysOnly) = (.value, isDescending ? .descend : .ascend, true)
        }
        let isEqual = try machine.range(sorted).kvs.map(\.key) == expected.map(\.key)
        #expect(isEqual && all.count == 600)
    }

    @Test func `a descending page is the end of its range at any revision`() throws {
        let machine = try filled()
        try machine.delete("k12500", "k12990")
        for (limit, revision) in [(1, 0), (20, 0), (700, 9), (2508, 0), (2509, 0), (2510, 0), (Int64.max, 3)]
        {
            let page = query { ($0.sortOrder, $0.limit, $0.revision) = (.descend, limit, Int64(revision)) }
            let (all, found) = (
                try machine.range(query { $0.revision = page.revision }), try read(page, machine)
            )
            #expect(found.count == all.count && found.more == (all.count > limit))
            let isEqual = found.kvs == all.kvs.suffix(Int(limit)).reversed()
            #expect(isEqual, "\(limit) at \(revision)")
        }
    }

    @Test func `a descending page costs what it returns`() throws {
        let machine = try filled()
        let page = query { ($0.sortOrder, $0.limit) = (.descend, 10) }
        let answer = try machine.answer(page)
        #expect(try measure(answer) < 400 && answer.pairCount == 10)
    }

    @Test func `a page of 500 is complete after one step`() throws {
        let machine = try filled()
        machine.limits.copiedBytesMax = 10_000
        let answer = try machine.answer(query { $0.limit = 500 })
        _ = try answer.advance(workMax: .max)
        #expect(answer.readyBytes == answer.messageSize && answer.workingBytes < answer.readyBytes / 2)
    }

    @Test func `a read holds no more than it has announced, and a sort a few times its limit`() throws {
        let machine = try filled()
        let sorted = query { ($0.sortTarget, $0.sortOrder, $0.limit) = (.mod, .descend, 10) }
        for (query, bytes) in [(sorted, 2000), (query(), 16_000), (query { $0.keysOnly = true }, 16_000)] {
            let answer = try AnswerReader(query, machine.reads.reduced(to: 16_000)) { _ in [] }
            _ = try machine.drain(answer) { #expect(answer.footprint <= bytes) }
        }
    }

    @Test func `writes and compactions between the portions change nothing`() throws {
        let machine = try filled()
        let expected = try machine.range(query())
        var round = 0
        machine.limits.copiedBytesMax = 1000
        let message = try machine.drain(machine.answer(query())) {
            round += 1
            try machine.put("k\(12_999 - round)", "new")
            try machine.delete("k\(12_000 + round)")
            try machine.compact(machine.revision)
            _ = try machine.flusher.flush()
        }
        let isEqual = try RangeResponse(serializedBytes: message) == expected
        #expect(isEqual && round > 5)
        try machine.flush()
    }

    @Test(arguments: ["a", "k10001", "k12000"], [false, true])
    func `an answer whose pin has lapsed is completed only if it has lost nothing`(key: String, isTxn: Bool)
        throws
    {
        let machine = try filled()
        machine.limits.copiedBytesMax = 1000
        let request = txn(then: [nested(then: [get("k10001"), get("k11", "l")])])
        func begin() throws -> AnswerReader {
            try isTxn ? read(request, machine) : machine.answer(query { $0.limit = 2500 })
        }
        let (expected, answer) = (try machine.drain(begin()), try begin())
        try measure(answer)
        answer.pin.release()
        try machine.delete(key)
        try machine.put("z", "v")
        try machine.compact(machine.revision)
        try machine.flush()
        let isRight = (try? machine.drain(answer)) == (key == "a" ? expected : nil)
        #expect(isRight)
    }

    @Test func `a read-only Txn compares and lists in portions`() throws {
        let machine = try filled()
        for (bound, holds) in [(Int64(100), true), (21, false)] {
            let request = txn(
                [compare("k", to: "l", .mod, .less, .modRevision(bound))],
                then: [get("k", "l", revision: 5), get("a"), get("k", "l")], else: [get("k12", "l")])
            let answer = try machine.txn(request).response
            #expect(answer.succeeded == holds)
            #expect(
                answer.responses.map(\.responseRange.kvs.count).suffix(2) == (holds ? [1, 3000] : [1000]))
        }
        let future = txn(then: [get("k", "l"), get("k", revision: 99)])
        #expect(throws: ReadError.refused(.futureRevision)) {
            try machine.drain(read(future, machine))
        }
    }

    private func read(_ request: TxnRequest, _ machine: Machine) throws -> AnswerReader {
        let encoded: [UInt8] = try request.serializedBytes()
        let transaction = try unsafe Transaction(decoding: encoded.span.bytes)
        let reading = ReadOnlyTransaction(transaction, request: encoded, isLong: true)
        return AnswerReader(reading, machine.reads) { _ in [] }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a nested Txn that only reads answers in portions what the log would`(seed: UInt64) throws {
        let machine = try filled()
        var chance = SeededGenerator(seed: seed)
        func operations(depth: Int) -> [RequestOp] {
            (0..<Int.random(in: 0...5, using: &chance)).map { _ in
                switch Int.random(in: 0..<(depth < 3 ? 7 : 4), using: &chance) {
                case 0: get("missing")
                case 1: get("k10001", revision: 5)
                case 2: get("k100", "k101")
                case 3: get("k10", "k12")
                default: .with { $0.requestTxn = request(depth: depth + 1) }
                }
            }
        }
        func request(depth: Int) -> TxnRequest {
            let compares = (0..<Int.random(in: 0...2, using: &chance)).map { _ in
                compare("k", to: "l", .mod, .less, .modRevision(Bool.random(using: &chance) ? 100 : 21))
            }
            return txn(compares, then: operations(depth: depth), else: operations(depth: depth))
        }
        let whole = txn(then: (0..<3).map { _ in .with { $0.requestTxn = request(depth: 1) } })
        machine.limits.copiedBytesMax = 100
        let answer = try TxnResponse(serializedBytes: machine.drain(read(whole, machine)))
        machine.limits = ReadLimits()
        let isEqual = try answer == machine.txn(whole).response
        #expect(isEqual && answer.responses.count == 3)
    }

    @Test func `a Txn that writes keeps the oldest revision that it reads`() throws {
        let machine = try filled()
        let expected = try machine.range(query { $0.revision = 3 }).kvs
        let reads = [get("a", revision: -1), get("a", revision: 9), get("k", "l", revision: 3)]
        let outcome = try machine.perform(.txn, txn(then: [del("k", "l")] + reads))
        try machine.compact(machine.revision)
        for _ in 0..<3 { _ = try machine.flusher.flush() }
        let answer: TxnResponse = try machine.read(deferred: outcome)
        #expect(answer.responses.last?.responseRange.kvs == expected)
    }

    @Test(arguments: [([9, 7, 99, 8, 2], StoreError.futureRevision), ([9, 7, 8, 2, 99], .compacted)])
    func `the first Range that cannot be read refuses a Txn`(revisions: [Int64], error: StoreError)
        throws
    {
        let machine = try filled()
        try machine.compact(5)
        let (before, reads) = (machine.revision, revisions.map { get("a", revision: $0) })
        #expect(throws: error) { try machine.txn(txn(then: [put("z"), nested(then: reads)])) }
        #expect(machine.revision == before)
    }

    @Test func `the answer to 4096 Gets is neither made in one step nor kept`() throws {
        let machine = try Machine()
        try machine.put("k", String(repeating: "v", count: 300))
        let flat = txn(then: Array(repeating: get("k"), count: 4096))
        let measured = try read(flat, machine)
        try measure(measured)
        #expect(measured.footprint < 100 && measured.listingCount == 4096)
        let answer = try TxnResponse(serializedBytes: machine.drain(measured))
        #expect(answer.responses.count { $0.responseRange.kvs.first?.value.count == 300 } == 4096)
    }

    @Test func `applying leaves large listings to the reader, who sees each as its operation did`() throws {
        let machine = try filled()
        let before = try machine.range(query()).kvs
        var (replace, remove) = (put("k10001", "new"), del("k11", "k12"))
        (replace.requestPut.prevKv, remove.requestDeleteRange.prevKv) = (true, true)
        let request = txn(then: [
            get("k", "l"), replace, nested(then: [remove, get("k", "l")]), del("k12", "l"), get("k", "l"),
        ])
        let outcome = try machine.perform(.txn, request)
        try machine.compact(machine.revision)
        _ = try machine.flusher.flush()
        let responses = try (machine.read(deferred: outcome) as TxnResponse).responses
        let inner = responses[2].responseTxn.responses
        let listed = [
            responses[0].responseRange.kvs, [responses[1].responsePut.prevKv],
            inner[0].responseDeleteRange.prevKvs,
            inner[1].responseRange.kvs, responses[4].responseRange.kvs,
        ]
        let left = try machine.range(query()).kvs
        let isEqual =
            listed == [before, [before[1]], Array(before[1000..<2000]), left + before[2000...], left]
        #expect(isEqual && text(left[1].value) == "new" && responses[3].responseDeleteRange.deleted == 1000)
    }

    @Test func `a large previous pair is read after its write`() throws {
        let machine = try Machine()
        try machine.put("k", String(repeating: "v", count: 5000))
        let request = PutRequest.with {
            ($0.key, $0.value, $0.prevKv) = (Data("k".utf8), Data(count: 6000), true)
        }
        let outcomes = (try machine.perform(.put, request), try machine.delete("k"))
        #expect(try (machine.read(deferred: outcomes.0) as PutResponse).prevKv.value.count == 5000)
        let deletion: DeleteRangeResponse = try machine.read(deferred: outcomes.1)
        #expect(deletion.deleted == 1 && deletion.prevKvs.map(\.value) == [request.value])
        #expect(machine.keyspace.needed.readCount == 0)
    }

    @Test func `64 times 64 Ranges of a large value are measured without a copy`() throws {
        let machine = try Machine()
        try machine.put("k", String(repeating: "v", count: 1_000_000))
        let inner = nested(then: Array(repeating: get("k"), count: 64))
        let answer = try machine.answer(
            deferred: machine.perform(.txn, txn(then: Array(repeating: inner, count: 64))))
        try measure(answer)
        #expect(answer.footprint < 2000 && answer.messageSize ?? 0 > 4_096_000_000)
    }
}
