import Pacing
import TestSupport
import Testing

@testable import Backend

@Suite struct ClearingTests {
    let scratch = Scratch()

    /// The records of LMDB's free list, by their contents.
    private func freeRecords(_ database: Environment) throws -> Set<Int> {
        var records: Set<Int> = []
        try database.read().forEachFreeList { pages in
            var hasher = Hasher()
            hasher.combine(bytes: pages)
            records.insert(hasher.finalize())
            return true
        }
        return records
    }

    @Test func `a large value does not search the pages that many small ones have freed`() throws {
        let database = try Environment(path: scratch.path + "/db", isCompressing: false)
        func value(_ number: Int) -> [UInt8] { [UInt8](repeating: UInt8(number % 251), count: 8100) }
        let count = 16_000
        for start in stride(from: 0, to: count, by: 1000) {
            try database.edit((start..<start + 1000).map { ($0, value($0)) })
        }
        for start in stride(from: 0, to: count, by: 1000) {
            try database.edit((start..<start + 1000).filter { $0 % 2 == 0 }.map { ($0, nil) })
        }
        let (before, size) = (try freeRecords(database).count, database.sizeOnDisk.bytes)
        var searches = 0
        for number in count..<count + 200 {
            let old = try freeRecords(database)
            try database.edit([(number, [UInt8](repeating: 1, count: 100_000))])
            // A search rewrites all the records that it has passed.
            if try old.subtracting(freeRecords(database)).count > 16, number >= count + 50 { searches += 1 }
            try database.edit([(number, nil)])
        }
        #expect(before > 0 && searches <= 15 && database.sizeOnDisk.bytes <= size + (16 << 20))
        let contents = try database.contents()
        #expect(
            (0..<count).allSatisfy {
                contents[bytes("key/") + revision($0)] == ($0 % 2 == 0 ? nil : value($0))
            })
    }
}
