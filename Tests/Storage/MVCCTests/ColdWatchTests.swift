import Backend
import Testing

@testable import MVCC

/// Lacks some revisions, whose reads end only when the test says so.
private final class SlowDisk: RecordCache {
    let isCold = true
    var absent: Set<Int64> = []
    private(set) var reads: [(read: DiskRead, revisions: Set<Int64>)] = []
    private var missing: Set<Int64> = []

    func sample(_ record: Revision) {}
    func forgetMissing() { missing = [] }

    func holds(_ records: [Revision]) -> Bool {
        let lacking = absent.intersection(records.map(\.main))
        missing.formUnion(lacking)
        return lacking.isEmpty
    }

    func reach(from: Revision, through: Revision) -> ClosedRange<Revision>? {
        holds([from]) ? through...through : nil
    }

    func readMissing() -> DiskRead? {
        reads.append((DiskRead(), missing))
        return reads.last?.read
    }

    func load(_ revision: Int64) {
        absent.remove(revision)
        for each in reads where each.revisions.isDisjoint(with: absent) { each.read.end(as: .done) }
    }
}

@Suite struct ColdWatchTests {
    private let disk = SlowDisk()
    private let stage: Stage

    init() throws {
        stage = try Stage(cache: disk)
        for key in ["a", "b", "c"] { stage.keyspace.put(key, "old") }
        disk.absent = [2, 3]
    }

    @Test(arguments: [false, true])
    func `only the watcher whose previous pair is on the disk waits for it`(isHeavy: Bool) throws {
        var budget = WatchHub.Budget()
        if isHeavy { budget.revisionBytes = 0 }
        let watchers =
            ["a", "b", "c"].map { stage.watch($0) { $0.wantsPrevious = true } } + [stage.watch("a")]
        for key in ["a", "b", "c", "a"] {
            stage.keyspace.put(key, "new")
            try stage.advance(budget)
        }
        #expect(watchers.map(stage.sink.events) == [[], [], ["c=new@7<old"], ["a=new@5", "a=new@8"]])
        #expect(stage.hub.progressRevision([watchers[0]]) == nil && !stage.hub.hasRecordsArrived)
        disk.load(3)
        #expect(stage.hub.hasRecordsArrived)
        try stage.advance(budget)
        #expect(watchers[..<2].map(stage.sink.events) == [[], ["b=new@6<old"]])
        disk.load(2)
        try stage.advance(budget)
        #expect(stage.sink.events(watchers[0]) == ["a=new@5<old", "a=new@8<new"])
        #expect(stage.hub.progressRevision(watchers) == 8)
    }

    @Test func `history on the disk holds up no other history, and is read once for all who want it`() throws
    {
        let old = (0..<100).map { _ in stage.watch("a", from: 2) }
        let recent = stage.watch("c", from: 4)
        try stage.advance()
        #expect(stage.sink.order == [recent] && disk.reads.count == 1)
        disk.load(2)
        try stage.advance()
        #expect(old.allSatisfy { stage.sink.events($0) == ["a=old@2"] })
    }
}
