import EtcdAPI
import FoundationEssentials
import MVCC
@testable import Store
import SwiftProtobuf
import TestSupport
import Testing

/// Comparisons of ranges in a Txn that is applied: their results, and how many keys they look at.
@Suite struct WriteConditionsTests {
    private static func key(_ number: Int) -> String { "k\(10_000 + number)" }

    private func filled(_ count: Int) throws -> Machine {
        let machine = try Machine()
        var write = machine.keyspace.beginWrite()
        for number in 0..<count { write.put(key: bytes(Self.key(number)), value: bytes("1"), lease: 0) }
        write.commit()
        return machine
    }

    private func decoded(_ request: TxnRequest) throws -> Transaction {
        let encoded: [UInt8] = try request.serializedBytes()
        return try unsafe Transaction(decoding: encoded.span.bytes)
    }

    /// Whether the comparisons hold, and the keys and pages that were looked at.
    private func check(_ compares: [Compare], _ machine: Machine) throws -> (holds: Bool, visited: Int) {
        let reader = machine.keyspace.makeReader()
        var visited = 0
        var path = try TransactionPath(of: decoded(txn(compares))) {
            (range, options) throws(MVCCError) in
            let selection = try reader.select(range, options: options)
            visited += selection.visited
            return selection
        }
        let holds = path.nextChoice()
        return (holds, visited)
    }

    @Test func `the usual comparisons of a range look at few of its keys`() throws {
        let machine = try filled(8000)
        try machine.put(Self.key(6000), "2")
        for (comparison, holds) in [
            (compare("k", to: "l", .mod, .less, .modRevision(3)), false),
            (compare("k", to: "l", .mod, .less, .modRevision(4)), true),
            (compare("k", to: "l", .create, .less, .createRevision(3)), true),
            (compare("k", to: "l", .version, .greater, .version(0)), true),
            (compare("k", to: "l", .create, .equal, .createRevision(0)), false),
        ] {
            let result = try check([comparison], machine)
            #expect(result.holds == holds && result.visited < 1000)
        }
    }

    @Test func `deleted keys are passed over`() throws {
        let machine = try filled(8000)
        try machine.delete(Self.key(0), Self.key(7999))
        let result = try check([compare("k", to: "l", .version, .equal, .version(1))], machine)
        #expect(result.holds && result.visited < 1000)
    }

    @Test func `many comparisons share one walk`() throws {
        let machine = try filled(4000)
        var compares = (0..<127).map {
            compare(Self.key($0), to: "l", .value, .notEqual, .value(Data([UInt8($0), 0])))
        }
        let result = try check(compares, machine)
        #expect(result.holds && result.visited < 8 * 4000)
        compares.append(compare(Self.key(3999), to: "l", .value, .notEqual, .value(Data("1".utf8))))
        #expect(try !check(compares, machine).holds)
    }

    @Test(arguments: 0..<3 as Range<UInt64>)
    func `a sweep and single checks find what the pairs say`(seed: UInt64) throws {
        var random = Seeded(seed: seed)
        let machine = try filled(30)
        for _ in 0..<8 {
            var write = machine.keyspace.beginWrite()
            write.put(
                key: bytes(Self.key(random.below(30))), value: bytes("\(random.below(3))"),
                lease: Int64(random.below(3)))
            write.commit()
            try machine.delete(Self.key(random.below(30)))
        }
        let pairs = try machine.range(RangeQuery(key: [0], rangeEnd: [0])).kvs
        let reader = machine.keyspace.makeReader()
        let select: Selecting = { (range, options) throws(MVCCError) in
            try reader.select(range, options: options)
        }
        for target in Compare.CompareTarget.allCases + [.UNRECOGNIZED(9)] {
            let compares = (0..<200).map { _ in comparison(of: target, &random) }
            let comparisons = try decoded(txn(compares)).compares
            var sweep = ComparisonSweep(comparisons)
            let failing = Set(try sweep.failing(select))
            let expected = compares.map { holds($0, pairs) }
            #expect(comparisons.map { !failing.contains($0) } == expected)
            #expect(try compares.map { try check([$0], machine).holds } == expected)
        }
    }

    private func comparison(of target: Compare.CompareTarget, _ random: inout Seeded) -> Compare {
        let (start, number) = (random.below(32), Int64(random.below(random.one(in: 3) ? 20 : 5) - 1))
        let operand: Compare.OneOf_TargetUnion =
            switch target {
            case .create: .createRevision(number)
            case .mod: .modRevision(number)
            case .value: .value(Data("\(number)".utf8))
            case .lease: .lease(number)
            default: .version(number)
            }
        let end = random.one(in: 9) ? "\0" : Self.key(start + random.below(8) - 1)
        let result = (Compare.CompareResult.allCases + [.UNRECOGNIZED(9)])[random.below(5)]
        return compare(Self.key(start), to: end, target, result, random.one(in: 9) ? nil : operand)
    }

    private func holds(_ compare: Compare, _ all: [KeyValue]) -> Bool {
        let end = compare.rangeEnd == Data([0]) ? "l" : text(compare.rangeEnd)
        let pairs = all.filter { text($0.key) >= text(compare.key) && text($0.key) < end }
        if pairs.isEmpty, compare.target == .value { return false }
        return (pairs.isEmpty ? [KeyValue()] : pairs).allSatisfy { pair in
            let order: Int64 =
                switch compare.target {
                case .version: pair.version - compare.version
                case .create: pair.createRevision - compare.createRevision
                case .mod: pair.modRevision - compare.modRevision
                case .lease: pair.lease - compare.lease
                case .value: pair.value == compare.value ? 0 : text(pair.value) < text(compare.value) ? -1 : 1
                case .UNRECOGNIZED: 0
                }
            let results: [Compare.CompareResult: Bool] = [
                .equal: order == 0, .greater: order > 0, .less: order < 0, .notEqual: order != 0,
            ]
            return results[compare.result] ?? true
        }
    }
}
