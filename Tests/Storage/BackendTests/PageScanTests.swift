import Backend
import TestSupport
import Testing

/// What is read of a database file page by page, with and without damage.
@Suite struct PageScanTests {
    private struct Found: Equatable {
        var place: PageScan.Place
        var key: [UInt8]
        var value: [UInt8]
    }

    private func scan(_ path: String) throws -> (found: [Found], damages: [BackendError]) {
        var (found, damages) = ([Found](), [BackendError]())
        try PageScan(path: path).forEach(report: { damages.append($0) }) { place, key, value in
            found.append(Found(place: place, key: key, value: value))
        }
        return (found, damages)
    }

    /// A database whose blocks are written once, with small and large values. Answers its records.
    private func makeFile(_ scratch: Scratch) throws -> [[UInt8]: [UInt8]] {
        var records: [[UInt8]: [UInt8]] = [:]
        let environment = try Environment(path: scratch.database)
        var edits = RecordEdits()
        for number in 0..<200 {
            let value = [UInt8](repeating: UInt8(number), count: number % 10 == 3 ? 9000 : 200)
            records[bytes("k\(1000 + number)")] = value
            edits.put(bytes("k\(1000 + number)"), value)
        }
        var transaction = try environment.write()
        try transaction.apply(edits)
        try transaction.commit()
        return records
    }

    private func isOurs(_ found: Found) -> Bool {
        found.key.count == 5 && found.key.first == UInt8(ascii: "k")
    }

    @Test func `every record is found, in the page that bears its number`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let records = try makeFile(scratch)
        let (found, damages) = try scan(scratch.database)
        #expect(damages == [])
        let ours = found.filter(isOurs)
        #expect(ours.count == records.count)
        for each in ours { #expect(records[each.key] == each.value) }
        #expect(ours.allSatisfy { $0.place.page >= 2 && (0...$0.place.indexLast).contains($0.place.index) })
    }

    @Test func `without any meta page all is found all the same`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let records = try makeFile(scratch)
        let file = readFile(scratch.database)
        writeFile(scratch.database, [UInt8](repeating: 0xff, count: 8192) + file[8192...])
        #expect(try scan(scratch.database).found.filter(isOurs).count == records.count)
    }

    @Test func `a damaged record is reported with its page, and the others are read`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let records = try makeFile(scratch)
        let victim = try #require(try scan(scratch.database).found.first { $0.key == bytes("k1077") })
        var file = readFile(scratch.database)
        file[try #require(file.firstRange(of: victim.value)).lowerBound + 9] ^= 1
        writeFile(scratch.database, file)
        let (found, damages) = try scan(scratch.database)
        #expect(damages == [.corrupted(path: scratch.database, offset: Int(victim.place.page) * 4096)])
        #expect(found.filter(isOurs).count == records.count - 1)
        #expect(!found.contains { $0.key == victim.key })
    }

    @Test func `a value whose pages are gone is left out, and none is made up`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let records = try makeFile(scratch)
        let file = readFile(scratch.database)
        for pages in [2, 3, 10, file.count / 4096 / 2] {
            writeFile(scratch.database, Array(file[..<(pages * 4096 + 77)]))
            let (found, damages) = try scan(scratch.database)
            for each in found.filter(isOurs) { #expect(records[each.key] == each.value) }
            #expect(found.filter(isOurs).count < records.count)
            for case .corrupted(_, let offset) in damages { #expect(offset < pages * 4096) }
        }
    }

    @Test func `a file that is none gives nothing, and one that is not there an error`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        for file in [[], [1], [UInt8](repeating: 0, count: 20_000), [UInt8](repeating: 0xff, count: 20_000)] {
            writeFile(scratch.database, file)
            let (found, damages) = try scan(scratch.database)
            #expect(found.isEmpty && damages.isEmpty)
        }
        #expect(throws: BackendError.system(call: "open", path: "/nonexistent", errno: 2)) {
            try scan("/nonexistent")
        }
    }
}
