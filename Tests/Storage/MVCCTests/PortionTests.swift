import Backend
import TestSupport
import Testing

@testable import MVCC

/// Counts, portions of walks, and the pins that they read from.
@Suite struct PortionTests {
    private let scratch = Scratch()

    private static func key(_ number: Int) -> [UInt8] { bytes("key/\(100_000 + number)") }

    private func filled(_ count: Int) throws -> Keyspace {
        let keyspace = try Keyspace(in: scratch)
        var write = keyspace.beginWrite()
        for number in 0..<count { write.put(key: Self.key(number), value: [1], lease: 0) }
        write.commit()
        return keyspace
    }

    @Test func `a page and its count look at what it returns and at what has changed since`() throws {
        let keyspace = try filled(30_000)
        var options = SelectionOptions()
        options.limit = 100
        let range = KeyRange(key: Self.key(500), rangeEnd: Self.key(29_000))
        let page = try keyspace.makeReader().select(range, options: options)
        #expect(page.count == 28_500 && page.matches.count == 100 && page.visited < 900)
        for number in [7000, 14_000, 21_000] { _ = try keyspace.delete(KeyRange(key: Self.key(number))) }
        let old = try keyspace.makeReader().select(range, revision: 2, options: options)
        #expect(old.count == 28_500 && old.visited < 1500)
        #expect(try keyspace.makeReader().select(range, options: options).count == 28_497)
    }

    @Test func `a deletion of many keys passes over those that do not live, in any order`() throws {
        let keyspace = try filled(3000)
        var write = keyspace.beginWrite()
        // The last one ends like the key before it.
        let others = [Self.key(2999), Self.key(5), bytes("k"), Self.key(2000), bytes("kez/102001")]
        let deleted = write.delete(keys: (0..<1500).map(Self.key) + others)
        write.commit()
        keyspace.checkInvariants()
        #expect(deleted == 1502 && keyspace.memory.liveKeys == 1498)
    }

    @Test func `the tombstones of a large deletion are due one revision after what they replace`() throws {
        let keyspace = try filled(9000)
        _ = try keyspace.delete(KeyRange(key: [0], rangeEnd: [0]))
        keyspace.put("k", "v")
        let due = [2, 3, 4].map { keyspace.index.takeSuperseded(through: $0).joined().count }
        #expect(due == [0, 9000, 9000] && keyspace.index.superseded.count == 0)
    }

    @Test func `counts are right at every revision while pages split, merge and are loaded again`() throws {
        var live: [Int64: Set<Int>] = [1: []]
        var random = Seeded(seed: 38)
        func check(_ keyspace: Keyspace) throws {
            keyspace.checkInvariants()
            for (revision, keys) in live.sorted(by: { $0.key < $1.key })
            where revision >= keyspace.compactedRevision {
                let (low, high) = (random.below(3000), random.below(6000))
                var options = SelectionOptions()
                (options.isCountOnly, options.keysMax) = (true, 50)
                var rest: KeyRange? = KeyRange(key: Self.key(low), rangeEnd: Self.key(high))
                var count = 0
                while let range = rest {
                    let portion = try keyspace.makeReader().select(
                        range, revision: revision, options: options)
                    (count, rest) = (count + portion.count, portion.rest)
                }
                #expect(count == keys.count { $0 >= low && $0 < high })
            }
        }
        do {
            let keyspace = try Keyspace(in: scratch)
            var flusher = Flusher(keyspace)
            for round in 0..<12 {
                var keys = live[keyspace.currentRevision] ?? []
                var write = keyspace.beginWrite()
                for _ in 0..<700 {
                    let number = random.below(6000)
                    write.put(key: Self.key(number), value: [], lease: 0)
                    keys.insert(number)
                }
                let first = random.below(5000)
                _ = try write.delete(KeyRange(key: Self.key(first), rangeEnd: Self.key(first + 1500)))
                write.commit()
                live[keyspace.currentRevision] = keys.subtracting(first..<first + 1500)
                if round % 4 == 3 { try keyspace.compact(at: keyspace.currentRevision - 1) }
                try drain(keyspace, &flusher)
                try check(keyspace)
            }
        }
        try check(try Keyspace(in: scratch))
    }

    @Test(arguments: [false, true])
    func `a portion ends at its bytes, also inside a leaf`(wantsKeys: Bool) throws {
        let keyspace = try Keyspace(in: scratch)
        for number in 0..<10 { keyspace.put(Self.key(number), [UInt8](repeating: 1, count: 1000)) }
        var options = SelectionOptions()
        (options.keysMax, options.bytesMax, options.wantsKeys) = (100, 2500, wantsKeys)
        var (rest, portions): (KeyRange?, [[Int64]]) = (.all, [])
        while let range = rest {
            let portion = try keyspace.makeReader().select(range, options: options)
            portions.append(portion.matches.map(\.modRevision))
            rest = portion.rest
        }
        #expect(portions == [[2, 3, 4], [5, 6, 7], [8, 9, 10], [11]])
    }

    @Test func `a pin keeps its revision through a compaction, and sees a part of a write`() throws {
        let keyspace = try filled(3)
        var flusher = Flusher(keyspace)
        _ = try keyspace.delete(.all)
        let pin = keyspace.pin(from: 2)
        keyspace.put("z", "later")
        try keyspace.compact(at: 4)
        keyspace.enqueueFlush([], position: 1)
        for _ in 0..<3 { #expect(try flusher.flush().deleted == 0) }
        var options = SelectionOptions()
        options.keysMax = 100
        for changes in 0...2 {
            let portion = try pin.select(
                .all, revision: 2, changes: Int64(changes), options: options, through: keyspace.makeReader())
            #expect(portion.count == 3 - changes)
            #expect(try Model.Pair(portion.record(0))?.key == Self.key(changes))
        }
        #expect(pin.isIntact)
        pin.release()
        #expect(!pin.isIntact)
        try drain(keyspace, &flusher)
        #expect(keyspace.memory.keys == 1)
    }

    private let second: Int64 = 1_000_000_000

    @Test(arguments: [(false, 30), (true, 2)])
    func `a stalled read lapses only when a compaction passes it`(isUrgent: Bool, seconds: Int64) {
        let needed = NeededRevisions()
        let (stalled, working) = (needed.hold(2, mayLapse: true), needed.hold(3, mayLapse: true))
        needed.setStalled(stalled, since: 0)
        if isUrgent { needed.makeUrgent(through: 4) }
        #expect(needed.allowsCompaction(at: 2, now: 0) && needed.isOperatorWaiting == isUrgent)
        #expect(!needed.allowsCompaction(at: 3, now: 0))
        #expect(!needed.allowsCompaction(at: 3, now: seconds * second - 1))
        #expect(!needed.allowsCompaction(at: 4, now: seconds * second) && needed.isHeld(stalled))
        #expect(needed.allowsCompaction(at: 3, now: seconds * second))
        #expect(!needed.isHeld(stalled) && needed.isHeld(working) && needed.lapsedCount == 1)
    }

    @Test(arguments: [false, true], ["none", "operator", "quota"])
    func `a client that keeps reading is given up only for an operator or the quota`(
        isClient: Bool, need: String
    ) {
        let needed = NeededRevisions()
        _ = needed.hold(2, mayLapse: isClient)
        if need == "operator" { needed.makeUrgent(through: 3) }
        needed.setSpaceShort(need == "quota")
        #expect((needed.pressingThrough >= 3) == (need != "none"))
        let allowed = [1000, 1299, 1300].map { needed.allowsCompaction(at: 3, now: $0 * second) }
        #expect(allowed == [false, false, isClient && need != "none"])
    }

    @Test func `a read that had stalled before the operator came has 2 s to be spooled`() {
        let needed = NeededRevisions()
        needed.setStalled(needed.hold(2, mayLapse: true), since: 0)
        #expect(!needed.allowsCompaction(at: 3, now: 0))
        needed.makeUrgent(through: 3)
        #expect(
            [10, 11, 12].map { needed.allowsCompaction(at: 3, now: $0 * second) } == [false, false, true])
    }

    @Test func `a defragmentation finishes the compaction that a stalled read held back`() throws {
        let keyspace = try filled(3)
        var flusher = Flusher(keyspace, clock: { 3_000_000_000 })
        let pin = keyspace.pin()
        pin.setStalled(since: 0)
        _ = try keyspace.delete(.all)
        keyspace.put("z", "later")
        try keyspace.compact(at: 4)
        keyspace.enqueueFlush([], position: 1)
        for _ in 0..<3 { #expect(try flusher.flush().deleted == 0) }
        pin.setStalled(since: -30 * second)
        try flusher.defragment(finishesCompactions: true)
        #expect(try keyspace.environment.read().count(.key) == 1 && !pin.isIntact)
    }
}
