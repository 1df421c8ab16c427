import CPlatform

/// Hands out the records of a compaction in the order of revisions, which is their order in the database.
///
/// They come in the order in which they were superseded. Deleted in that order, the records of one block
/// would go in many transactions, and each would write the rest of the block again. To sort millions at once
/// would hold up the flushes, so they are dealt into piles by revision, and a pile is sorted in its turn.
struct DeletionOrder {
    typealias Item = SupersededRecords.Item
    /// Records in any order, in pieces of which none is empty.
    private typealias Pile = [[Item]]

    /// The piles into which a large one is dealt.
    private static let fanOut = 64

    /// The pile of the lowest revisions is the last.
    private var piles: [Pile]
    private let runMax: Int

    init(_ pieces: [[Item]], runMax: Int = Limits.compactionRunMax) {
        piles = [pieces.filter { !$0.isEmpty }].filter { !$0.isEmpty }
        self.runMax = runMax
    }

    var isEmpty: Bool { piles.isEmpty }

    /// The next records, sorted; none at the end. They are more than `runMax` only if all have one main
    /// revision.
    mutating func takeRun() -> [Item] {
        while let pile = piles.popLast() {
            guard pile.reduce(0, { $0 + $1.count }) > runMax, case let mains = Self.mains(of: pile),
                mains.count > 1
            else { return Self.sorted(pile) }
            piles += Self.deal(consume pile, over: mains).reversed()
        }
        return []
    }

    private static func mains(of pile: Pile) -> ClosedRange<Int64> {
        var (low, high) = (Int64.max, Int64.min)
        for piece in pile {
            for item in piece { (low, high) = (min(low, item.main), max(high, item.main)) }
            platform_thread_yield()
        }
        return low...high
    }

    /// Frees each piece as soon as it is dealt. The new piles are in the order of revisions.
    private static func deal(_ pile: consuming Pile, over mains: ClosedRange<Int64>) -> [Pile] {
        let width = (mains.upperBound - mains.lowerBound) / Int64(fanOut) + 1
        var piles = [Pile](repeating: [], count: fanOut)
        var open = [[Item]](repeating: [], count: fanOut)
        pile.reverse()
        while let piece = pile.popLast() {
            for item in piece {
                let place = Int((item.main - mains.lowerBound) / width)
                open[place].append(item)
                guard open[place].count == SupersededRecords.chunkItems else { continue }
                piles[place].append(open[place])
                open[place] = []
            }
            platform_thread_yield()
        }
        return zip(piles, open).map { $1.isEmpty ? $0 : $0 + [$1] }.filter { !$0.isEmpty }
    }

    private static func sorted(_ pile: Pile) -> [Item] {
        var comparisons = 0
        return pile.joined().sorted {
            comparisons += 1
            if comparisons % Limits.yieldComparisons == 0 { platform_thread_yield() }
            return $0.revision < $1.revision
        }
    }
}
