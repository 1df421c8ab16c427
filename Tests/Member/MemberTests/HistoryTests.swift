import MVCC
import Store
import Testing

@Suite struct HistoryTests {
    private let known = Lineage(rawValue: 5 << 32)
    private let restored = History(lineage: .restored, origin: 1 << 63 | 9)

    @Test func `a restore contradicts every other origin, and data that has none`() {
        for other in [
            History(lineage: .unknown, origin: 0), History(lineage: known, origin: 0),
            History(lineage: .unknown, origin: 8), History(lineage: .restored, origin: 1 << 63 | 8),
        ] {
            #expect(restored.contradicts(other) && other.contradicts(restored))
        }
    }

    @Test func `a restore fits members that are further, and those of a release without origins`() {
        for other in [
            History(lineage: known, origin: restored.origin), History(lineage: .unknown, origin: 9),
            History(lineage: known, origin: nil),
        ] {
            #expect(!restored.contradicts(other) && !other.contradicts(restored))
        }
    }

    @Test func `two lineages decide, whatever the origins are`() {
        let settled = History(lineage: known, origin: restored.origin)
        #expect(!settled.contradicts(History(lineage: known, origin: 0)))
        #expect(settled.contradicts(History(lineage: Lineage(rawValue: 6 << 32), origin: restored.origin)))
    }
}
