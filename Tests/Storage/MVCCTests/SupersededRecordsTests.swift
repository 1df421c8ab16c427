import TestSupport
import Testing

@testable import MVCC

@Suite struct SupersededRecordsTests {
    /// What is due at a compaction, said plainly: per key all but the newest at or below it, and that one too
    /// when it is an older tombstone.
    private func due(_ changes: [(key: Int, main: Int64, isTombstone: Bool)], at limit: Int64) -> [Int64] {
        Dictionary(grouping: changes.filter { $0.main <= limit }, by: \.key).values.flatMap { changes in
            let isLastGone = changes.last.map { $0.isTombstone && $0.main < limit } ?? false
            return changes.dropLast(isLastGone ? 0 : 1).map(\.main)
        }.sorted()
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `each compaction takes just what it deletes, once`(seed: UInt64) {
        var random = Seeded(seed: seed)
        let index = KeyIndex()
        var changes: [(key: Int, main: Int64, isTombstone: Bool)] = []
        var (gone, compacted) = (Set<Int64>(), 0 as Int64)
        for main in 2...20_000 as ClosedRange<Int64> {
            let key = random.below(300)
            let last = changes.last { $0.key == key }
            let isTombstone = random.one(in: 3) && last?.isTombstone == false
            let name = bytes("k\(key)")
            unsafe name.withUnsafeBytes { name in
                if isTombstone {
                    _ = unsafe index.delete(name, at: Revision(main: main))
                } else {
                    _ = unsafe index.put(name, at: Revision(main: main), valueSize: 1, lease: 0)
                }
            }
            changes.append((key, main, isTombstone))
            guard random.one(in: 3000) else { continue }
            let limit = max(compacted + 1, main - Int64(random.below(2000)))
            compacted = limit
            let taken = index.takeSuperseded(through: limit).joined()
            let revisions = taken.map(\.revision.main)
            #expect(revisions.sorted() == due(changes, at: limit).filter { !gone.contains($0) })
            for item in taken {
                #expect(item.key.isTombstone == changes[Int(item.revision.main) - 2].isTombstone)
            }
            gone.formUnion(revisions)
            let names = (0..<300).map { bytes("k\($0)") }
            index.prune(names[...], through: limit)
            index.checkInvariants()
        }
    }
}
