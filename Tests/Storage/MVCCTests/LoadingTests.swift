import Backend
import Synchronization
import TestSupport
import Testing

@testable import MVCC

/// Reading a database back, in many small parts and on several threads.
@Suite struct LoadingTests {
    private let scratch = Scratch()

    /// Small enough that some hundred records take every way there is.
    private let plan = LoadedKeys.Plan(threads: 3, partRecords: 40)

    private func key(_ random: inout Seeded) -> [UInt8] {
        switch random.below(12) {
        case 0: [UInt8(truncatingIfNeeded: random.next())]
        case 1: [UInt8](repeating: 0x61, count: 500 + random.below(1500)) + [UInt8(random.below(3))]
        case 2: bytes("/registry/pods/") + [UInt8](repeating: 0, count: random.below(12))
        default: bytes("/registry/pods/ns-\(random.below(7))/pod-\(random.below(600))")
        }
    }

    /// Puts, deletions, and writes of several changes.
    private func write(_ count: Int, to keyspace: Keyspace, _ random: inout Seeded) throws {
        for _ in 0..<count {
            var write = keyspace.beginWrite()
            for _ in 0...(random.one(in: 5) ? random.below(8) : 0) {
                let key = key(&random)
                if random.one(in: 4) {
                    write.delete(key: key)
                } else {
                    write.put(key: key, value: bytes("value"), lease: random.one(in: 6) ? 7 : 0)
                }
            }
            write.commit()
        }
    }

    private func all(_ index: KeyIndex, at revision: Int64) -> (keys: [UInt8], matches: [Match]) {
        var options = SelectionOptions()
        options.wantsKeys = true
        var walk = RangeWalk(range: .all, revision: revision, options: options)
        index.advance(&walk, keysMax: .max)
        return (walk.keys, Array(walk.matches))
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `the index is the one that was written`(seed: UInt64) throws {
        var random = Seeded(seed: seed)
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        try write(1500, to: keyspace, &random)
        try keyspace.compact(at: keyspace.currentRevision - 1000)
        try write(1500, to: keyspace, &random)
        try drain(keyspace, &flusher)
        let environment = keyspace.environment
        let steps = Mutex([0])
        let loaded = try LoadedKeys(
            reading: { () throws(BackendError) in try environment.read() }, plan: plan,
            progress: { done, all in steps.withLock { $0.append(done * 100 / all) } })
        #expect(steps.withLock { $0.max() == 100 && $0.count > 50 })
        #expect(loaded.current == keyspace.currentRevision && loaded.compacted == keyspace.compactedRevision)
        loaded.index.checkInvariants()
        #expect(loaded.index.keyCount == keyspace.index.keyCount)
        #expect(loaded.index.liveKeyCount == keyspace.index.liveKeyCount)
        #expect(loaded.index.olderCount == keyspace.index.olderCount)
        for revision in stride(from: loaded.compacted, through: loaded.current, by: 97) {
            let (left, right) = (all(loaded.index, at: revision), all(keyspace.index, at: revision))
            #expect(left.keys == right.keys && left.matches == right.matches)
        }
        for limit in [loaded.compacted + 1, loaded.current - 700, loaded.current] {
            let (left, right) = (
                loaded.index.takeSuperseded(through: limit), keyspace.index.takeSuperseded(through: limit)
            )
            #expect(left.joined().map(\.revision).sorted() == right.joined().map(\.revision).sorted())
        }
    }

    @Test func `a record that cannot be read is named, whoever comes upon it`() throws {
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        for number in 0..<2000 { keyspace.put("key \(number % 700)", "value") }
        try drain(keyspace, &flusher)
        let environment = keyspace.environment
        for main in [1900, 1100, 2] as [Int64] {
            var transaction = try environment.write()
            let key = unsafe RevisionKey(Revision(main: main)).withBytes { unsafe [UInt8]($0) }
            try transaction.put(.key, key, [0xff])
            try transaction.commit()
            let error = #expect(throws: MVCCError.self) {
                try LoadedKeys(reading: { () throws(BackendError) in try environment.read() }, plan: plan)
            }
            // The last one that was sound, or the first that should have been.
            guard case .damagedRecord(let revision) = error else { throw error ?? .futureRevision }
            #expect((main - 1...main).contains(revision.main) || main == 2 && revision.main == 0)
        }
    }

    @Test func `keys under a few long prefixes are divided evenly`() {
        let keys = ["events/default", "pods/default"].flatMap { kind in
            (1000..<2000).map { bytes("/registry/\(kind)/\($0)") }
        }
        let cuts = KeyCuts(keys, parts: 20)
        let parts = keys.map { key in unsafe key.withUnsafeBytes { unsafe cuts.part(of: $0) } }
        #expect(parts == keys.indices.map { $0 / 100 })
    }

    @Test func `parts follow each other and are of about the same size`() {
        var random = Seeded(seed: 1)
        let keys = (0..<4000).map { _ in key(&random) }
        let cuts = KeyCuts(keys, parts: 20)
        var sizes = [Int](repeating: 0, count: cuts.partCount)
        var last = 0
        for key in keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let part = unsafe key.withUnsafeBytes { unsafe cuts.part(of: $0) }
            #expect(part >= last)
            sizes[part] += 1
            last = part
        }
        #expect(cuts.partCount > 15 && sizes.max()! < 1000)
        #expect(KeyCuts([], parts: 1).partCount == 1)
    }
}
