import Backend
import EtcdAPI
import FoundationEssentials
import MVCC
@testable import Store
import SwiftProtobuf
import TestSupport
import Testing

@Suite struct RangeTests {
    /// Keys a…e: created 2…6, then c changed at 7 and a at 8, so every order of sorting is another one.
    private func filled() throws -> Machine {
        let machine = try Machine()
        for (key, value) in [("a", "5"), ("b", "4"), ("c", "9"), ("d", "2"), ("e", "1")] {
            try machine.put(key, value)
        }
        try machine.put("c", "3")
        try machine.put("a", "5")
        return machine
    }

    private func query(
        _ start: String = "\0", _ end: String = "\0", _ edit: (inout RangeQuery) -> Void = { _ in }
    ) -> RangeQuery {
        var query = RangeQuery(key: bytes(start), rangeEnd: bytes(end))
        edit(&query)
        return query
    }

    private func keys(_ response: RangeResponse) -> String { response.kvs.map { text($0.key) }.joined() }

    @Test(arguments: [
        ("b", "", "b"), ("b", "d", "bc"), ("b", "\0", "bcde"), ("\0", "\0", "abcde"),
        ("d", "b", ""), ("b", "b", ""), ("x", "", ""), ("aa", "cc", "bc"),
    ])
    func `a range end means what the convention says`(_ start: String, _ end: String, _ expected: String)
        throws
    {
        let response = try filled().range(query(start, end))
        #expect(keys(response) == expected)
        #expect(response.count == Int64(expected.count))
        #expect(!response.more)
    }

    @Test(arguments: [
        (RangeQuery.SortTarget.key, RangeQuery.SortOrder.none, "abcde"),
        (.key, .ascend, "abcde"), (.key, .descend, "edcba"),
        (.version, .ascend, "bdeac"), (.version, .descend, "acbde"), (.version, .none, "bdeac"),
        (.create, .ascend, "abcde"), (.create, .descend, "edcba"),
        (.mod, .ascend, "bdeca"), (.mod, .descend, "acedb"),
        (.value, .ascend, "edcba"), (.value, .descend, "abcde"), (.value, .none, "edcba"),
    ])
    func `sorting by every target in every order`(
        _ target: RangeQuery.SortTarget, _ order: RangeQuery.SortOrder, _ expected: String
    ) throws {
        let machine = try filled()
        let sorted = query {
            $0.sortTarget = target; $0.sortOrder = order
        }
        #expect(try keys(machine.range(sorted)) == expected)
        let limited = query {
            $0.sortTarget = target; $0.sortOrder = order; $0.limit = 2
        }
        let response = try machine.range(limited)
        // Without an order only what the limit (and one more) left is sorted: a, b and c.
        let cut = order == RangeQuery.SortOrder.none ? expected.filter { "abc".contains($0) } : expected
        #expect(keys(response) == String(cut.prefix(2)))
        #expect(response.more && response.count == 5)
    }

    @Test func `limits cut off and say so`() throws {
        let machine = try filled()
        #expect(try machine.range(query { $0.limit = 5 }).more == false)
        let four = try machine.range(query { $0.limit = 4 })
        #expect(keys(four) == "abcd" && four.more && four.count == 5)
        let negative = try machine.range(query { $0.limit = -1 })
        #expect(keys(negative) == "abcde" && !negative.more)
        #expect(try keys(machine.range(query { $0.limit = .max })) == "abcde")
    }

    @Test func `filters drop pairs and do not change the count`() throws {
        let machine = try filled()
        let response = try machine.range(
            query {
                $0.minModRevision = 6; $0.limit = 1
            })
        #expect(keys(response) == "a" && response.more && response.count == 5)
        #expect(try keys(machine.range(query { $0.maxModRevision = 5 })) == "bd")
        #expect(
            try keys(
                machine.range(
                    query {
                        $0.minCreateRevision = 3; $0.maxCreateRevision = 4
                    })) == "bc")
        let missed = try machine.range(query { $0.minModRevision = 100 })
        #expect(keys(missed) == "" && missed.count == 5 && !missed.more)
    }

    @Test func `count_only ignores limit, order and filters`() throws {
        let response = try filled().range(
            query {
                $0.countOnly = true; $0.limit = 3; $0.minModRevision = 100; $0.sortOrder = .descend
            })
        #expect(response.count == 5 && response.kvs.isEmpty && !response.more)
    }

    @Test func `keys_only leaves out the value and keeps the lease`() throws {
        let machine = try filled()
        try machine.grant(5, ttl: 100)
        try machine.put("f", "value", lease: 5)
        let pairs = try machine.range(
            query {
                $0.keysOnly = true; $0.limit = 6
            }
        ).kvs
        let whole = try machine.range(query()).kvs
        #expect(pairs.count { !$0.value.isEmpty } == 0)
        #expect(pairs.last?.lease == 5)
        #expect(pairs == whole.map { pair in pair.with { $0.value = .init() } })
    }

    @Test func `old revisions are read, compacted and future ones are refused`() throws {
        let machine = try filled()
        #expect(try machine.range(query("a", "") { $0.revision = 2 }).kvs[0].version == 1)
        #expect(try machine.range(query { $0.revision = 4 }).count == 3)
        #expect(try machine.range(query { $0.revision = -5 }).count == 5)
        #expect(throws: ReadError.refused(.futureRevision)) { try machine.range(query { $0.revision = 9 }) }
        try machine.compact(5)
        #expect(throws: ReadError.refused(.compacted)) { try machine.range(query { $0.revision = 4 }) }
        #expect(try machine.range(query { $0.revision = 5 }).count == 4)
    }

    @Test func `the header revision is the store's, not the one asked for`() throws {
        let machine = try filled()
        let answer = try AnswerReader(query { $0.revision = 3 }, machine.reads) { [UInt8($0)] }
        #expect(try machine.drain(answer).first == 8)
    }

    @Test(arguments: [1, 2, 7, 64, 4096, 1 << 20])
    func `a body pulled in pieces of any size is the whole response`(_ piece: Int) throws {
        let machine = try Machine()
        for number in 0..<300 { try machine.put("key\(number)", String(repeating: "v", count: number)) }
        for size in [4080, 17_000] { try machine.put("long\(size)", String(repeating: "l", count: size)) }
        let whole = query { $0.limit = 299 }
        let keys = query {
            $0.limit = 299; $0.keysOnly = true
        }
        let sorted = query {
            $0.sortTarget = .mod; $0.sortOrder = .descend
        }
        for all in [whole, keys, sorted] {
            machine.limits.copiedBytesMax = 1 << 20
            let copied = try machine.drain(machine.answer(all))
            machine.limits.copiedBytesMax = 100
            #expect(try machine.drain(machine.answer(all), piece: piece) == copied)
        }
    }
}

/// Answers whose clients take their time.
@Suite struct SlowReaderTests {
    private func fill(_ machine: Machine, _ letter: String) throws {
        for key in ["a", "b", "c"] { try machine.put(key, String(repeating: letter, count: 20_000)) }
        _ = try machine.flusher.flush()
    }

    /// Begins a new chunk of the tail and flushes, so that the earlier records are no longer in memory.
    private func leaveOnlyInDatabase(_ machine: Machine) throws {
        try machine.put("z", String(repeating: "z", count: 300_000))
        try machine.flush()
    }

    @Test func `one that waits holds no reader slot, and compaction leaves it what it needs`() throws {
        let machine = try Machine()
        try fill(machine, "x")
        let all = RangeQuery(key: bytes("a"), rangeEnd: [0])
        machine.limits.copiedBytesMax = 1000
        let body = try machine.answer(all)
        _ = try body.advance(workMax: .max)
        #expect(machine.environment.openReads == 0)
        try fill(machine, "y")
        try machine.compact(machine.revision)
        var deleted = 0
        for _ in 0..<5 { deleted += try machine.flusher.flush().deleted }
        #expect(deleted == 0)
        let pulled = try machine.drain(body)
        let answer = try RangeResponse(serializedBytes: pulled)
        let value = String(repeating: "x", count: 20_000)
        #expect(answer.kvs.map { text($0.value) } == [value, value, value])
        for _ in 0..<5 { deleted += try machine.flusher.flush().deleted }
        #expect(deleted == 3)
    }

    @Test func `a missing or recent key is read without a reader slot, whatever happens meanwhile`() throws {
        let machine = try Machine()
        try fill(machine, "x")
        func select(_ key: String) throws -> Selection {
            try machine.reader.select(KeyRange(key: bytes(key)))
        }
        let (missing, recent) = (try select("d"), try select("a"))
        #expect(machine.environment.openReads == 0 && missing.count == 0)
        try leaveOnlyInDatabase(machine)
        let stored = try select("c")
        #expect(machine.environment.openReads == 1)
        for selection in [recent, stored] {
            #expect(try KeyValue(serializedBytes: selection.record(0)).value.count == 20_000)
        }
    }

    @Test func `when others have all reader slots, entries are applied and flushed all the same`() throws {
        let machine = try Machine()
        try fill(machine, "x")
        try leaveOnlyInDatabase(machine)
        var selections: [Selection] = []
        while let selection = try? machine.reader.select(.all) { selections.append(selection) }
        #expect(selections.count > 900 && selections.count < 1024)
        machine.machine.previousBytesMax = .max
        let changed = try machine.perform(
            .put,
            PutRequest.with {
                $0.key = .init(bytes("a")); $0.prevKv = true
            })
        guard case .put(_, let previous?) = changed else {
            Issue.record("no previous pair")
            return
        }
        #expect(previous.count > 20_000)
        let outcome = try machine.txn(
            txn([compare("a", .value, .equal, .value(.init()))], then: [put("b")], else: [put("c")]))
        #expect(outcome.response.succeeded)
        try machine.compact(machine.revision)
        try machine.flush()
        for selection in selections { selection.release() }
        #expect(try machine.value("b") == "v")
    }
}

extension KeyValue {
    func with(_ edit: (inout KeyValue) -> Void) -> KeyValue {
        var copy = self
        edit(&copy)
        return copy
    }
}
