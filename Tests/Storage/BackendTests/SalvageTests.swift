import TestSupport
import Testing

@testable import Backend

/// Damage costs only what is damaged.
@Suite struct SalvageTests {
    private let scratch = Scratch()

    private func value(_ number: Int) -> [UInt8] {
        var random = Seeded(seed: UInt64(number))
        return Array(repeatElement(random.bytes(40), count: number % 3 == 0 ? 60 : 5).joined())
    }

    /// Returns the contents of a file with branch pages, and with free pages that hold deleted records.
    private func fill(isCompressing: Bool) throws -> [[UInt8]: [UInt8]] {
        let environment = try Environment(path: scratch.database, isCompressing: isCompressing)
        try environment.edit((1...90).map { ($0, value($0)) })
        try environment.edit((1...20).map { ($0 * 4, nil) })
        for round in 0..<2 { try environment.put(.meta, "consistent_index", [UInt8(round)]) }
        return try environment.contents()
    }

    @Test(arguments: [false, true])
    func `a salvage gives no wrong record, and counts those that it lacks`(isCompressing: Bool) throws {
        let (contents, sound) = (try fill(isCompressing: isCompressing), readFile(scratch.database))
        var random = Seeded(seed: 1)
        for round in 0..<60 {
            var file = sound
            let place = random.below(file.count)
            if round % 2 == 0 {
                file[place] ^= 1 << random.below(8)
            } else {
                file.replaceSubrange(
                    place / 4096 * 4096..<place / 4096 * 4096 + 4096, with: repeatElement(0, count: 4096))
            }
            var found: [[UInt8]: [UInt8]] = [:]
            let losses = try #require(
                try PageScan(path: scratch.file("damaged", file)).salvage {
                    found[bytes($0.name + "/") + $1] = $2
                })
            if losses.mayLackLastCommit { found[bytes("meta/consistent_index")] = [1] }
            #expect(found.allSatisfy { contents[$0.key] == $0.value }, "round \(round)")
            let lost = Bucket.allCases.map(losses.count(in:)).reduce(0, +)
            #expect(contents.count - found.count == lost, "round \(round)")
            // A page holds the head of one block, and a compressed one has most of these records.
            #expect(isCompressing || contents.count - found.count <= 30, "round \(round)")
        }
    }

    @Test(arguments: [false, true])
    func `a damaged value is known by its likely bytes until it is deleted`(isCompressing: Bool) throws {
        _ = try fill(isCompressing: isCompressing)
        var file = readFile(scratch.database)
        for place in file.ranges(of: value(33).prefix(40)) where file[place.lowerBound - 1] != value(33)[39] {
            file[place.lowerBound + 5] ^= 8
        }
        writeFile(scratch.database, file)
        var options = Environment.Options()
        options.toleratesDamagedRecords = true
        let environment = try Environment(path: scratch.database, options: options)
        #expect(!environment.verify() && environment.isDamageConfined)
        #expect(environment.damagedRecords.first?.key == revision(33))
        #expect(environment.damagedRecords.first?.likelyValue == value(33))
        #expect(throws: BackendError.self) { try environment.read().value(.key, revision(33)) }
        #expect(try environment.read().value(.key, revision(31)) == value(31))
        try environment.edit([(33, nil)])
        try environment.recheckDamage()
        #expect(environment.verify())
    }
}
