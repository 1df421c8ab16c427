import Wire

/// The matches of a walk, in 32 bytes each, or in 16 without `SelectionOptions.wantsVersions`.
///
/// This list is all the memory that a large answer needs while its client reads it.
package struct MatchList: RandomAccessCollection, Sendable {
    /// The mod revision, then sub revision and size in one word. Where versions are kept, a second pair with
    /// the create revision and the version follows.
    private var pairs: [(Int64, Int64)] = []
    private let hasVersions: Bool
    /// The matches for which memory was asked. The real capacity depends on the state of the allocator, and
    /// would make a simulated run depend on it too.
    private var reservedCount = 0

    init(hasVersions: Bool) { self.hasVersions = hasVersions }

    /// Converts between numbers of matches and of pairs.
    private var shift: Int { hasVersions ? 1 : 0 }

    package var startIndex: Int { 0 }
    package var endIndex: Int { pairs.count &>> shift }
    package var count: Int { endIndex }
    package var isEmpty: Bool { pairs.isEmpty }
    var footprint: Int { (reservedCount &<< shift) * MemoryLayout<(Int64, Int64)>.stride }
    var capacity: Int { pairs.capacity &>> shift }

    package subscript(index: Int) -> Match {
        @inline(__always) get {
            let (modRevision, word) = pairs[index &<< shift]
            let (createRevision, version) = hasVersions ? pairs[2 * index + 1] : (0, 0)
            return Match(
                createRevision: createRevision, modRevision: modRevision, version: version,
                subFlags: UInt32(truncatingIfNeeded: word >> 32), size: UInt32(truncatingIfNeeded: word))
        }
    }

    package func makeIterator() -> Iterator { Iterator(list: self) }

    /// The standard iterator would allocate memory for each match when another module uses it.
    package struct Iterator: IteratorProtocol {
        let list: MatchList
        var index = 0

        package mutating func next() -> Match? {
            guard index < list.count else { return nil }
            defer { index += 1 }
            return list[index]
        }
    }

    mutating func append(_ match: Match) { _ = append(0..<1) { _ in match } }

    /// Appends the matches of those slots that have one, and returns the sum of their `Match.fieldSize`.
    @inline(__always) mutating func append(_ slots: Range<Int>, _ match: (Int) -> Match?) -> Int {
        guard !slots.isEmpty else { return 0 }
        let needed = count + slots.count
        if needed > reservedCount { reservedCount = Swift.max(needed, 2 * reservedCount) }
        var bytes = 0
        pairs.append(addingCapacity: slots.count << shift) { [hasVersions] pairs in
            for slot in slots {
                guard let match = match(slot) else { continue }
                pairs.append((match.modRevision, Int64(match.subFlags) << 32 | Int64(match.size)))
                if hasVersions { pairs.append((match.createRevision, match.version)) }
                bytes += match.fieldSize
            }
        }
        return bytes
    }

    mutating func reserveCapacity(_ count: Int) {
        reservedCount = Swift.max(reservedCount, count)
        pairs.reserveCapacity(count << shift)
    }

    /// The sum of `Match.fieldSize` of the matches at these positions.
    package func fieldBytes(of range: Range<Int>) -> Int { range.reduce(0) { $0 + self[$1].fieldSize } }
}
