import Backend
import Scheduling
import TestSupport
import Testing

@testable import MVCC

/// A budget that is a sixteenth of the real one, so that the cases are small.
private var budget: WatchHub.Budget {
    var budget = WatchHub.Budget()
    budget.bytes /= 16
    budget.revisionBytes /= 16
    return budget
}

extension Stage {
    /// Advances until `isDone` or the end. Returns the number of turns, and the most that one delivered.
    @discardableResult
    fileprivate func turns(until isDone: () -> Bool = { false }) throws -> (
        count: Int, calls: Int, bytes: Int
    ) {
        var most = (count: 0, calls: 0, bytes: 0)
        var hasMore = true
        while hasMore, !isDone() {
            sink.taken = (0, 0)
            hasMore = try hub.advance(budget, into: sink)
            most = (most.count + 1, max(most.calls, sink.taken.calls), max(most.bytes, sink.taken.bytes))
        }
        return most
    }

    /// Puts the keys k0000 and so on in one revision.
    fileprivate func fill(_ count: Int, value: String = "v") {
        var write = keyspace.beginWrite()
        for number in 0..<count { write.put(key: bytes(key(number)), value: bytes(value), lease: 0) }
        write.commit()
    }

    fileprivate func compactAll() throws {
        try keyspace.compact(at: keyspace.currentRevision)
        keyspace.enqueueFlush([], position: 1)
        for _ in 0..<20 { _ = try flusher.flush() }
    }
}

private func key(_ number: Int) -> String { "k" + String(10_000 + number).dropFirst() }

@Suite struct WatchTurnTests {
    @Test func `the many watchers of one client are served in portions, behind the one of another`() throws {
        let stage = try Stage()
        let leaked = (0..<5000).map { number in
            stage.watch("k", "l") { $0.lane = Lane(client: 1, part: number % 1000) }
        }
        let same = stage.watch("k", "l") { $0.lane = Lane(client: 2, part: 0) }
        let other = stage.watch("x") { $0.lane = Lane(client: 2, part: 0) }
        for value in 1...3 { stage.keyspace.put("k", "\(value)") }
        stage.keyspace.put("x", "1")
        try stage.turns { stage.sink.events(same).count == 3 && stage.sink.events(other).count == 1 }
        #expect(leaked.count { !stage.sink.events($0).isEmpty } < 500)
        #expect(try stage.turns().calls < 500)
        #expect(leaked.allSatisfy { stage.sink.events($0) == ["k=1@2", "k=2@3", "k=3@4"] })
        #expect(stage.hub.laggingCount == 0)
    }

    @Test func `many watchers of a busy key do not keep the others behind`() throws {
        let stage = try Stage()
        for _ in 0..<1000 { _ = stage.watch("k") { $0.lane = Lane(client: 1, part: 0) } }
        let other = stage.watch("x") { $0.lane = Lane(client: 2, part: 0) }
        for value in 1...1000 { stage.keyspace.put("k", "\(value)") }
        stage.keyspace.put("x", "1")
        #expect(try stage.turns { !stage.sink.events(other).isEmpty }.count < 20)
    }

    @Test func `watchers of the whole history get no more than a turn's bytes at a time`() throws {
        let stage = try Stage()
        for _ in 0..<40 { stage.keyspace.put("k", String(repeating: "v", count: 1000)) }
        let watchers = (0..<100).map { number in stage.watch("k", from: 1) { $0.stream = UInt64(number) } }
        #expect(try stage.turns().bytes < budget.bytes + budget.revisionBytes)
        #expect(watchers.allSatisfy { stage.sink.events($0).count == 40 })
    }

    @Test func `nothing is read for a stream without room`() throws {
        let stage = try Stage()
        stage.fill(1000)
        let watcher = stage.watch("k", "l", from: 1)
        stage.sink.full = [watcher]
        #expect(try stage.turns().count == 1)
        #expect(stage.hub.work < 2 * Cost.step)
    }

    @Test func `a large deletion comes in parts of one response, though it is compacted meanwhile`() throws {
        let stage = try Stage()
        stage.fill(3000)
        let wide = (0..<3).map { _ in stage.watch("k", "l") { $0.wantsPrevious = true } }
        let narrow = stage.watch(key(1500))
        stage.sink.room = 4000
        try stage.delete("k", "l")
        try stage.turns { stage.sink.parts.count == 3 }
        stage.keyspace.put("x", "1")
        try stage.compactAll()
        #expect(try stage.turns().bytes < 20_000)
        let expected = (0..<3000).map { "-\(key($0))@3<v" }
        #expect(wide.allSatisfy { stage.sink.responses[$0]?.map(\.events) == [expected] })
        #expect(stage.sink.events(narrow) == ["-k1500@3"])
        #expect(stage.hub.laggingCount == 0 && stage.hub.floor?.revision == 5)
    }

    @Test func `a compaction takes nothing from watchers that a large revision has made lag`() throws {
        let stage = try Stage()
        stage.fill(3000)
        let watcher = stage.watch("k", "l")
        try stage.delete("k", "l")
        stage.keyspace.put("k", "1")
        try stage.compactAll()
        try stage.turns()
        #expect(stage.sink.compacted.isEmpty && stage.sink.events(watcher).count == 3001)
    }

    @Test func `watchers of single keys read a large revision together`() throws {
        let stage = try Stage()
        stage.fill(4000)
        let watchers = (0..<200).map { stage.watch(key(20 * $0), from: 2) }
        #expect(try stage.turns().count < 30)
        #expect(watchers.map(stage.sink.events) == (0..<200).map { ["\(key(20 * $0))=v@2"] })
    }

    @Test func `a client that stops within a response holds compactions back only until it is told`() throws {
        let stage = try Stage()
        stage.fill(3000)
        let watcher = stage.watch("k", "l")
        stage.sink.room = 4000
        try stage.delete("k", "l")
        try stage.turns { !stage.sink.parts.isEmpty }
        stage.sink.full = [watcher]
        stage.keyspace.put("x", "1")
        try stage.turns()
        #expect(stage.hub.floor?.revision == 3)
        stage.hub.stopKeeping(for: watcher)
        #expect(stage.hub.floor?.revision == 5)
        try stage.compactAll()
        stage.sink.full = []
        stage.hub.resume(watcher)
        try stage.turns()
        #expect(stage.sink.compacted == [watcher: 4] && stage.hub.count == 0)
    }

    @Test(arguments: 0..<8 as Range<UInt64>, [false, true])
    func `any watcher sees the history, whichever revisions are heavy`(seed: UInt64, compacts: Bool) throws {
        var random = Seeded(seed: seed)
        let stage = try Stage()
        var history: [(revision: Int64, key: Int, event: String, previous: String)] = []
        var values: [Int: String] = [:]
        var watchers: [(id: WatcherID, keys: Range<Int>, from: Int64, wantsPrevious: Bool)] = []
        var small = WatchHub.Budget()
        for step in 0..<500 {
            let (start, current) = (random.below(30), stage.keyspace.currentRevision)
            let keys = start..<start + 1 + random.below(25)
            switch random.below(14) {
            case 0, 1:
                var write = stage.keyspace.beginWrite()
                for number in keys.shuffled(using: &random) {
                    write.put(key: bytes(key(number)), value: bytes("\(step)"), lease: 0)
                    let previous = values.updateValue("\(step)", forKey: number).map { "<\($0)" } ?? ""
                    history.append((current + 1, number, "\(key(number))=\(step)@\(current + 1)", previous))
                }
                write.commit()
            case 2:
                try stage.delete(key(keys.lowerBound), key(keys.upperBound))
                for number in keys {
                    guard let value = values.removeValue(forKey: number) else { continue }
                    history.append((current + 1, number, "-\(key(number))@\(current + 1)", "<\(value)"))
                }
            case 3:
                let from = [0, max(1, current - Int64(random.below(9))), current + 3][random.below(3)]
                let (wantsPrevious, client) = (random.one(in: 2), random.below(3))
                let id = stage.watch(key(keys.lowerBound), key(keys.upperBound), from: from) {
                    ($0.wantsPrevious, $0.lane) = (wantsPrevious, Lane(client: client, part: step % 2))
                }
                watchers.append((id, keys, from == 0 ? current + 1 : from, wantsPrevious))
            case 4 where watchers.count > 5: stage.hub.cancel(watchers.remove(at: random.below(5)).id)
            case 7 where compacts && random.one(in: 4) && current > stage.keyspace.compactedRevision + 5:
                try stage.keyspace.compact(at: max(1, current - Int64(random.below(5))))
            case 5:
                if let watcher = watchers.randomElement(using: &random) { stage.sink.full.insert(watcher.id) }
            case 6:
                for watcher in watchers where stage.sink.full.remove(watcher.id) != nil {
                    stage.hub.resume(watcher.id)
                }
                stage.keyspace.enqueueFlush([], position: 1)
                if random.one(in: 5) { _ = try stage.flusher.flush() }
            default:
                (small.bytes, small.revisionBytes) = (1 + random.below(20_000), random.below(40_000))
                stage.sink.room = 1 + random.below(300)
                for _ in 0..<random.below(8) { _ = try stage.hub.advance(small, into: stage.sink) }
            }
        }
        stage.sink.full = []
        for watcher in watchers { stage.hub.resume(watcher.id) }
        try stage.advance(small)
        for watcher in watchers {
            let expected = history.filter { $0.revision >= watcher.from && watcher.keys.contains($0.key) }
            let events = stage.sink.events(watcher.id)
            let isRight = zip(events, expected).allSatisfy { event, change in
                event == change.event + (watcher.wantsPrevious ? change.previous : "")
                    || event == change.event && change.revision <= stage.keyspace.compactedRevision
            }
            let isEnded = stage.sink.compacted[watcher.id].map { $0 > watcher.from } ?? false
            #expect(isRight && (events.count == expected.count || isEnded && events.count < expected.count))
        }
        #expect(stage.hub.laggingCount == 0 && stage.hub.heavyReads.isEmpty)
        #expect(stage.hub.floor?.revision == stage.keyspace.currentRevision + 1)
    }
}
