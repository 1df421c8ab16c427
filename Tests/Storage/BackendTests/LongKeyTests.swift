import Backend
import Glibc
import TestSupport
import Testing

/// Keys beyond LMDB's 511 bytes: names of users and roles have no limit but the size of a request.
@Suite struct LongKeyTests {
    private typealias Records = [[UInt8]: [UInt8]]

    /// Lengths around the limit and far beyond it, of keys that are beginnings of each other and that differ
    /// before, at and behind the limit.
    private static let keys: [[UInt8]] = {
        var keys: [[UInt8]] = [[1], [0x61], [0x62]]
        for length in [510, 511, 512, 513, 1022, 1023, 5000, 40_000] {
            let key = [UInt8](repeating: 0x61, count: length)
            keys += [key, key.dropLast() + [0x62], [0x60] + key.dropFirst()]
        }
        return keys
    }()

    private func records(_ transaction: borrowing ReadTransaction, isDescending: Bool = false) throws -> [(
        key: [UInt8], value: [UInt8]
    )] {
        var found: [(key: [UInt8], value: [UInt8])] = []
        let body = { (key: borrowing RawSpan, value: borrowing RawSpan) -> Bool in
            found.append((key.withUnsafeBytes { [UInt8]($0) }, value.withUnsafeBytes { [UInt8]($0) }))
            return true
        }
        if isDescending {
            try transaction.forEachDescending(.authUsers, body)
        } else {
            try transaction.forEach(.authUsers, body)
        }
        return found
    }

    private func check(_ environment: Environment, _ model: Records) throws {
        let transaction = try environment.read()
        let expected = model.keys.sorted { $0.lexicographicallyPrecedes($1) }
        let found = try records(transaction)
        #expect(found.map(\.key) == expected)
        #expect(found.map(\.value) == expected.map { model[$0] })
        #expect(try records(transaction, isDescending: true).map(\.key) == expected.reversed())
        for key in Self.keys { #expect(try transaction.value(.authUsers, key) == model[key]) }
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `keys of every length are kept, replaced, removed and listed in order`(seed: UInt64) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        var (random, model) = (Seeded(seed: seed), Records())
        for _ in 0..<5 {
            var transaction = try environment.write()
            for _ in 0..<12 {
                let key = Self.keys[random.below(Self.keys.count)]
                if random.below(3) == 0 {
                    let wasThere = try transaction.delete(.authUsers, key: key)
                    #expect(wasThere == (model.removeValue(forKey: key) != nil))
                } else {
                    // Values that begin with 0, as folded ones do, and empty ones are among them.
                    let value = [UInt8](repeating: UInt8(random.below(2)), count: random.below(20))
                    try transaction.put(.authUsers, key, value)
                    model[key] = value
                }
            }
            try transaction.commit()
            try check(environment, model)
        }
    }

    @Test func `a key of 511 bytes that stands alone is stored as it is`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        let key = [UInt8](repeating: 0x61, count: 511)
        try environment.put(.authUsers, String(decoding: key, as: UTF8.self), [10, 1, 2])
        var transaction = try environment.write()
        try transaction.put(.authUsers, key + [1], [10, 3])
        try transaction.delete(.authUsers, key: key + [1])
        try transaction.commit()
        let bytes = readFile(scratch.database)
        // A record of LMDB: sizes, then the key and behind it the value, nothing between them.
        let record = key + [10, 1, 2]
        let places = bytes.indices.dropLast(record.count).filter {
            bytes[$0] == 0x61 && bytes[$0 + 511] == 10
        }
        #expect(places.contains { bytes[$0..<$0 + record.count].elementsEqual(record) })
    }
}
