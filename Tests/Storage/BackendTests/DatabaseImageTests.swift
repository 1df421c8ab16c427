import TestSupport
import Testing

@testable import Backend

@Suite struct DatabaseImageTests {
    private let scratch = Scratch()
    private let environment: Environment
    private let all = (first: revision(1), last: revision(3000))

    init() throws {
        environment = try Environment(path: scratch.database)
        try environment.edit((1...3000).map { ($0, bytes("value \($0)")) })
        try environment.put(.meta, "k", [1])
    }

    /// The values of bucket `key`. `meanwhile` is called in the middle of the walk.
    private func values(of image: DatabaseImage, meanwhile: () throws -> Void) throws -> [[UInt8]] {
        var values: [[UInt8]] = []
        try image.forEach(.key) { _, value in
            values.append(value.withUnsafeBytes { [UInt8]($0) })
            if values.count == 1500 { #expect(throws: Never.self) { try meanwhile() } }
            return true
        }
        return values
    }

    @Test func `it keeps its commit and no transaction, and holds only what it has not read`() throws {
        let image = try DatabaseImage(of: environment)
        #expect(environment.holds.holdsBack((revision(1), revision(1))))
        #expect(!environment.holds.holdsBack((revision(3001), revision(4000))))
        let found = try values(of: image) {
            #expect(environment.openReads == 0)
            #expect(!environment.holds.holdsBack((revision(1), revision(1500))))
            #expect(!environment.holds.beginDeleting((revision(1), revision(2500))))
            try environment.edit((1...1500).map { ($0, nil) } + [(3001, [1])])
            try environment.put(.meta, "k", [2])
        }
        #expect(found == (1...3000).map { bytes("value \($0)") })
        #expect(image.value(.meta, bytes("k")) == [1] && !environment.holds.holdsBack(all))
    }

    @Test func `removed records are noted at their commit, up to a limit`() throws {
        var aborted = try environment.write()
        try aborted.apply(makeEdits([(1, nil)]))
        aborted.abort()
        try environment.edit([(30, nil), (5000, nil)])
        try environment.edit([(2, nil)])
        let removed = environment.removed.take()
        #expect(removed.map(\.key) == [revision(2), revision(30)] && removed.map(\.valueSize) == [7, 8])
        environment.removed.add(Array(repeating: removed[0], count: RemovedRecords.countMax - 1))
        try environment.edit([(3, nil)])
        try environment.edit([(4, nil)])
        #expect(environment.removed.take().suffix(2).map(\.key) == [revision(2), revision(3)])
    }

    @Test func `a tool keeps one transaction, because a member knows nothing of its holds`() throws {
        let copy = Scratch()
        defer { withExtendedLifetime(copy) {} }
        try Environment(path: copy.database).edit((1...3000).map { ($0, [1]) })
        let tool = try Environment(reading: copy.database)
        let found = try values(of: DatabaseImage(of: tool)) { #expect(tool.openReads == 1) }
        #expect(found.count == 3000 && tool.openReads == 0)
    }

    @Test func `a defragmentation closes the old file in the middle of a walk`() throws {
        let isOpen = { [weak old = environment.generation] in old != nil }
        let found = try values(of: DatabaseImage(of: environment)) {
            try environment.defragment()
            #expect(!isOpen() && environment.holds.holdsBack(all))
        }
        #expect(found == (1...3000).map { bytes("value \($0)") })
    }

    @Test func `it stays on its state when another replaces that, and holds nothing of the new one`() throws {
        let isOpen = { [weak old = environment.generation] in old != nil }
        let found = try values(of: DatabaseImage(of: environment)) {
            var load = try BulkLoad(replacing: environment.path)
            try load.add(.key, key: revision(2900), value: [9])
            try environment.replace(with: load.finish(beside: environment)) { $0() }
            #expect(!environment.holds.holdsBack(all) && environment.holds.isWaitedFor)
        }
        #expect(found == (1...3000).map { bytes("value \($0)") })
        #expect(!isOpen() && environment.holds.count == 0)
    }
}
