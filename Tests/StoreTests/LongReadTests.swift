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
@Suite struct LongReadTests {
    /// A portion may end with a whole leaf, and has keys and bytes.
    private static let workMax = 3 * ReadWork.portion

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

    /// The message of a read. `between` is called after each portion.
    private func message(
        _ read: LongRead, of machine: Machine, between: () throws -> Void = {}
    ) throws -> [UInt8] {
        defer { read.release() }
        func step(_ body: (inout Int) throws -> Void) throws {
            var work = 0
            try body(&work)
            #expect(work <= Self.workMax && machine.environment.openReads == 0)
            try between()
        }
        while !read.isMeasured { try step { try read.measure(&$0) } }
        let body = read.body(header: [])
        var message: [UInt8] = []
        while message.count < body.size {
            while body.canPrepare { try step { try body.prepare(&$0) } }
            var piece = [UInt8](repeating: 0, count: min(body.readyBytes, 10_000))
            let count = try unsafe piece.withUnsafeMutableBytes { try unsafe body.fill($0) }
            try #require(count > 0)
            message += piece[..<count]
        }
        #expect(body.readyBytes == 0)
        return message
    }

    private func read(_ query: RangeQuery, _ machine: Machine, room: SortRoom = SortRoom()) throws
        -> RangeResponse
    {
        try RangeResponse(
            serializedBytes: message(LongRead(query, in: machine.keyspace, room: room), of: machine))
    }

    @Test func `portions add up to what is read at once`() throws {
        let machine = try filled()
        let edits: [(inout RangeQuery) -> Void] = [
            { _ in }, { $0.keysOnly = true }, { $0.countOnly = true }, { $0.limit = 1 }, { $0.limit = 2999 },
            { $0.limit = 3000 }, { $0.limit = .max }, { $0.revision = 9 }, { $0.minModRevision = 21 },
            { ($0.maxCreateRevision, $0.limit) = (9, 1200) }, { $0.rangeEnd = bytes("a") },
            { ($0.key, $0.rangeEnd) = (bytes("k10007"), []) }, { ($0.sortTarget, $0.limit) = (.mod, 1500) },
        ]
        for edit in edits { #expect(try read(query(edit), machine) == machine.range(query(edit))) }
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
            (0, 0, true), (10, 9000, false), (1500, 0, false), (0, 9000, true),
        ] {
            let room = SortRoom(pairs: pairs)
            let sorted = query {
                ($0.sortTarget, $0.sortOrder) = (target, isDescending ? .descend : .ascend)
                ($0.limit, $0.keysOnly) = (Int64(limit), limit > 0)
            }
            var expected = Array((isDescending ? descending : ascending).prefix(limit > 0 ? limit : .max))
            if limit > 0 { expected = expected.map { $0.with { $0.value = .init() } } }
            let response = try read(sorted, machine, room: room)
            let isEqual = response.kvs == expected
            #expect(isEqual && response.more == (limit > 0) && response.count == 3000)
            #expect(room.freePairs == pairs)
        }
    }

    @Test func `a descending page is the end of its range at any revision`() throws {
        let machine = try filled()
        try machine.delete("k12500", "k12990")
        for (limit, revision) in [(1, 0), (20, 0), (700, 9), (2508, 0), (2509, 0), (2510, 0), (Int64.max, 3)]
        {
            let page = query { ($0.sortOrder, $0.limit, $0.revision) = (.descend, limit, Int64(revision)) }
            let isEqual = try read(page, machine) == machine.range(page)
            #expect(isEqual, "\(limit) at \(revision)")
        }
    }

    @Test func `a descending page costs what it returns`() throws {
        let machine = try filled()
        let page = query { ($0.sortOrder, $0.limit) = (.descend, 10) }
        let read = try LongRead(page, in: machine.keyspace, room: SortRoom())
        var work = 0
        while !read.isMeasured { try read.measure(&work) }
        #expect(read.pairCount == 10 && work < 400)
    }

    @Test func `a sort with a limit holds a few times the limit`() throws {
        let machine = try filled()
        let sorted = query { ($0.sortTarget, $0.sortOrder) = (.key, .descend) }
        let sort = RangeSort(
            Listing(sorted, current: machine.revision), by: try #require(Sorting(sorted)), pairs: 10,
            machine.keyspace.pin(), SortRoom())
        var (work, held, given) = (0, 0, 0)
        while !sort.isDone {
            given += try sort.next(&work)?.length ?? 0
            held = max(held, sort.heldCount)
        }
        #expect(given == 10 && held <= 30)
    }

    @Test func `writes and compactions between the portions change nothing`() throws {
        let machine = try filled()
        let expected = try machine.range(query())
        var round = 0
        let message = try message(LongRead(query(), in: machine.keyspace, room: SortRoom()), of: machine) {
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

    @Test func `an answer that has lost pairs to a compaction is not completed`() throws {
        let machine = try filled()
        let read = try LongRead(query { $0.limit = 2500 }, in: machine.keyspace, room: SortRoom())
        var work = 0
        while !read.isMeasured { try read.measure(&work) }
        read.release()
        try machine.delete("k12000")
        try machine.put("z", "v")
        try machine.compact(machine.revision)
        try machine.flush()
        #expect(throws: MVCCError.self) { try read.body(header: []).readAll() }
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
            try message(read(future, machine), of: machine)
        }
    }

    private func read(_ request: TxnRequest, _ machine: Machine) throws -> LongRead {
        let encoded: [UInt8] = try request.serializedBytes()
        let transaction = try unsafe Transaction(decoding: encoded.span.bytes)
        let reading = ReadOnlyTransaction(transaction, request: encoded, isLong: true)
        return LongRead(reading, in: machine.keyspace, room: SortRoom())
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
        let answer = try TxnResponse(serializedBytes: message(read(whole, machine), of: machine))
        let isEqual = try answer == machine.txn(whole).response
        #expect(isEqual && answer.responses.count == 3)
    }

    /// Writes, and Ranges that see them, beside 4,500 fields in a branch that is taken or not.
    private func mixed(_ reads: [RequestOp], isLong: Bool) -> TxnRequest {
        var remove = del("k105", "l")
        remove.requestDeleteRange.prevKv = true
        let padding = Array(
            repeating: nested(then: Array(repeating: get("a"), count: 50)), count: isLong ? 30 : 0)
        let never = [compare("a", .version, .less, .version(0))]
        let inner = txn(never, then: padding, else: [get("k10001"), del("none"), remove] + reads)
        return txn(then: [
            get("k10001"), del("nothing"), get("a"), put("k10001", "new"), .with { $0.requestTxn = inner },
            nested(then: []), get("k1", "k2"), put("z", "last"),
        ])
    }

    @Test func `the Ranges of a long Txn that writes are answered as if they were applied`() throws {
        let reads = [get("k10001", revision: 9), get("k10002", revision: 3), get("k10001", revision: 5)]
        let (short, long) = (try filled(), try filled())
        let expected = try short.txn(mixed(reads, isLong: false)).response
        guard case .deferred(let deferred) = try long.perform(.txn, mixed(reads, isLong: true)) else {
            Issue.record("the apply step has built the answer")
            return
        }
        #expect(deferred.omitted?.count == 7 && deferred.listings.count == 1)
        try long.compact(long.revision)
        _ = try long.flusher.flush()
        let answer = try TxnResponse(serializedBytes: message(LongRead(deferred, room: SortRoom()), of: long))
        let isEqual = answer == expected
        #expect(isEqual)
    }

    @Test(arguments: [([9, 7, 99, 8, 2], StoreError.futureRevision), ([9, 7, 8, 2, 99], .compacted)])
    func `the first Range that cannot be read refuses a long Txn`(revisions: [Int64], error: StoreError)
        throws
    {
        let machine = try filled()
        try machine.compact(5)
        let (before, reads) = (machine.revision, revisions.map { get("a", revision: $0) })
        #expect(throws: error) { try machine.txn(mixed(reads, isLong: true)) }
        #expect(machine.revision == before)
    }

    @Test func `the answer to 4096 Gets is neither made in one step nor kept`() throws {
        let machine = try Machine()
        try machine.put("k", String(repeating: "v", count: 300))
        let flat = txn(then: Array(repeating: get("k"), count: 4096))
        let measured = try read(flat, machine)
        var work = 0
        while !measured.isMeasured { try measured.measure(&work) }
        #expect(measured.body(header: []).bytes == nil && measured.listingCount == 4096)
        let answer = try TxnResponse(serializedBytes: message(read(flat, machine), of: machine))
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
        guard case .deferred(let deferred) = try machine.perform(.txn, request) else {
            Issue.record("the apply step has built the answer")
            return
        }
        #expect(deferred.outline.count < 100)
        try machine.compact(machine.revision)
        _ = try machine.flusher.flush()
        let responses = try TxnResponse(
            serializedBytes: message(LongRead(deferred, room: SortRoom()), of: machine)
        )
        .responses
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

    @Test func `the previous pairs of a large delete are read after it`() throws {
        let machine = try filled()
        let before = try machine.range(query()).kvs
        guard case .deferred(let deferred) = try machine.delete("k", "l"),
            case .deleteRange(machine.revision, 3000, let previous) = try deferred.whole()
        else {
            Issue.record("the apply step has built the answer")
            return
        }
        let isEqual = try previous.map { try KeyValue(serializedBytes: $0) } == before
        #expect(isEqual)
    }

    @Test func `64 times 64 Ranges of a large value are measured without a copy`() throws {
        let machine = try Machine()
        try machine.put("k", String(repeating: "v", count: 1_000_000))
        let inner = nested(then: Array(repeating: get("k"), count: 64))
        guard
            case .deferred(let deferred) = try machine.perform(
                .txn, txn(then: Array(repeating: inner, count: 64)))
        else {
            Issue.record("the apply step has built the answer")
            return
        }
        let read = LongRead(deferred, room: SortRoom())
        var work = 0
        while !read.isMeasured { try read.measure(&work) }
        #expect(deferred.outline.count < 50_000 && read.body(header: []).size > 4_096_000_000)
    }

    @Test func `a member on which no call waits reads nothing for an answer`() throws {
        let machine = try filled()
        var draft = AnswerDraft(isAwaited: false)
        let write = machine.keyspace.beginWrite()
        let previous = try draft.previous(bytes("a"), field: 3, in: write)
        let range = try draft.list(query(), in: write)
        #expect(previous.isEmpty && range == nil)
        #expect(draft.deferred(revision: 1, outline: [], isTransaction: true, in: machine.keyspace) == nil)
    }
}
