import HeapModule

/// One walk upward through the log that lagging watchers share.
///
/// It begins at the lowest cursor, and each watcher joins when the walk reaches its own. Those that it has
/// passed wait for the next round. So a round reads each revision once, however many watchers there are.
struct Sweep {
    /// A watcher that may join. Its cursor may have moved on since.
    struct Candidate: Comparable {
        var next: Int64
        let watcher: WatcherID

        static func < (left: Candidate, right: Candidate) -> Bool {
            (left.next, left.watcher.generation) < (right.next, right.watcher.generation)
        }
    }

    /// The members that may watch the same keys. With more, every change would make its revision heavy.
    private static let crowdMax = 1024
    /// A member counts for so many of these if its stream has another one. With more than 64 on one stream,
    /// each would get too little of the room to make a response of.
    private static let sharingWeight = 16

    /// No member lacks a revision below it.
    var cursor: Int64 = 0
    /// True while the members leave, at the end of a round.
    var isEnding = false
    var ahead = Heap<Candidate>()
    /// The candidates for the next round.
    var passed: [Candidate] = []
    /// By their slots.
    private(set) var members: [Int] = []
    private(set) var index = WatcherIndex()
    /// The room that the streams of the members had when they joined, together.
    private(set) var room = 0
    private var places = ListPlaces()
    private var weights: [Int: Int] = [:]
    private var crowds: [KeyRange: Int] = [:]
    private var streams: [UInt64: (room: Int, members: Int)] = [:]

    mutating func beginRound() {
        isEnding = false
        if !passed.isEmpty { ahead.insert(contentsOf: exchange(&passed, with: [])) }
    }

    /// Returns false if too many members watch the same keys.
    mutating func add(_ member: WatchHub.Admitted, _ details: WatcherDetails) -> Bool {
        let weight = streams[details.stream] == nil ? 1 : Self.sharingWeight
        guard crowds[details.range, default: 0] + weight <= Self.crowdMax else { return false }
        if members.isEmpty { cursor = member.next }
        if weight == 1 { room += member.room }
        weights[member.slot] = weight
        crowds[details.range, default: 0] += weight
        streams[details.stream, default: (member.room, 0)].members += 1
        places.append(member.slot, to: &members)
        index.insert(member.slot, details.range)
        return true
    }

    mutating func remove(_ slot: Int, _ details: WatcherDetails) {
        places.remove(slot, from: &members)
        index.remove(slot, details.range)
        crowds[details.range, default: 0] -= weights.removeValue(forKey: slot) ?? 0
        if crowds[details.range] == 0 { crowds[details.range] = nil }
        streams[details.stream]?.members -= 1
        if streams[details.stream]?.members == 0 {
            room -= streams.removeValue(forKey: details.stream)?.room ?? 0
        }
    }
}

/// One walk over a heavy revision that finds the first and the last change in each of some ranges.
struct Survey {
    /// The next change to look at.
    var cursor: Revision
    var isDone = false
    /// It has the places in `found`.
    private(set) var index = WatcherIndex()
    private var places: [KeyRange: Int] = [:]
    private var found: [Range<Int64>] = []

    init(of revision: Int64) { cursor = Revision(main: revision) }

    mutating func add(_ range: KeyRange) {
        guard places[range] == nil else { return }
        places[range] = found.count
        index.insert(found.count, range)
        found.append(0..<0)
    }

    mutating func note(_ sub: Int64, at place: Int) {
        found[place] = (found[place].isEmpty ? sub : found[place].lowerBound)..<sub + 1
    }

    /// The sub revisions among which the changes of a range lie; nil if the survey does not know.
    func subs(of range: KeyRange, in revision: Int64) -> Range<Int64>? {
        isDone && revision == cursor.main ? places[range].map { found[$0] } : nil
    }
}
