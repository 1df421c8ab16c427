import Backend
import TestSupport
import Testing

/// Bucket `key`, whose records share blocks.
@Suite struct BlockTests {
    @Test(arguments: 1...4 as ClosedRange<UInt64>, [false, true])
    func `any edits leave the records that a dictionary has`(seed: UInt64, isCompressing: Bool) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database, isCompressing: isCompressing)
        var (random, model, next) = (Seeded(seed: seed), [Int: [UInt8]](), 1)
        for round in 0..<30 {
            var edits: [(Int, [UInt8]?)] = []
            let sizeMax = [40, 900, 6000, 70_000][random.below(4)]
            func value() -> [UInt8] { [UInt8](repeating: UInt8(round), count: random.below(sizeMax)) }
            let start = random.below(next)
            switch random.below(4) {
            case 0: edits = (start..<start + random.below(80)).map { ($0, nil) }
            case 1: edits = (0..<20).map { _ in (random.below(next + 2), random.one(in: 4) ? value() : nil) }
            default: edits = (next..<next + 1 + random.below(50)).map { ($0, value()) }
            }
            try environment.edit(edits)
            for (number, value) in edits { (model[number], next) = (value, max(next, number + 1)) }
            try check(environment, model, below: next + 1)
        }
        try environment.defragment()
        try check(environment, model, below: next + 1)
    }

    private func check(_ environment: Environment, _ model: [Int: [UInt8]], below end: Int) throws {
        let transaction = try environment.read()
        let numbers = model.keys.sorted()
        var (up, down) = ([[UInt8]](), [[UInt8]]())
        try transaction.forEach(.key) { key, _ in
            up.append(key.withUnsafeBytes { [UInt8]($0) })
            return true
        }
        try transaction.forEachDescending(.key) { key, _ in
            down.append(key.withUnsafeBytes { [UInt8]($0) })
            return true
        }
        #expect(up == numbers.map(revision) && down == up.reversed())
        #expect(try transaction.count(.key) == model.count)
        var cursor = try Cursor(transaction, .key)
        var rest = numbers[...]
        for number in 0..<end {
            if rest.first == number - 1 { rest.removeFirst() }
            let found = try revision(number).withUnsafeBytes { try cursor.seek($0).map { Array($0.key) } }
            let isEqual = try transaction.value(.key, revision(number)) == model[number]
            #expect(found == rest.first.map(revision) && isEqual)
        }
        #expect(try environment.scrub { _ in true })
    }

    @Test(arguments: [(100, 1.3), (1400, 1.2), (2100, 1.32), (4100, 1.27), (33_000, 1.04)])
    func `records take little more than their bytes, however few a commit has`(size: Int, factor: Double)
        throws
    {
        for perCommit in [1, 200] {
            let scratch = Scratch()
            defer { withExtendedLifetime(scratch) {} }
            var options = Environment.Options()
            options.isSynced = false
            let environment = try Environment(path: scratch.database, options: options)
            let value = [UInt8](repeating: 1, count: size)
            for first in stride(from: 0, to: 200, by: perCommit) {
                try environment.edit((first..<first + perCommit).map { ($0, value) })
            }
            let tree = try #require(try environment.statistics().buckets[.key])
            #expect(Double(tree.overflowPages - 1) * 4096 <= factor * Double(200 * size))
        }
    }

    @Test(arguments: [false, true]) func `deleted records leave nothing behind`(isCompressing: Bool) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database, isCompressing: isCompressing)
        try environment.edit((0..<3000).map { ($0, [UInt8](repeating: 1, count: 2000)) })
        var random = Seeded(seed: 1)
        let order = (0..<3000).shuffled(using: &random)
        for first in stride(from: 0, to: 3000, by: 300) {
            try environment.edit(order[first..<first + 300].sorted().map { ($0, nil) })
        }
        let tree = try #require(try environment.statistics().buckets[.key])
        #expect(tree.records == 0 && tree.leafPages == 1 && tree.overflowPages == 0)
        #expect(!environment.hasCompressedValues)
    }
}
