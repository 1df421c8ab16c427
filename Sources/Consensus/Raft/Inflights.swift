/// The append messages sent to one follower and not yet acknowledged: a sliding window (Raft thesis §10.2.1).
///
/// They are kept in a ring buffer that doubles up to `countMax`, so that an idle follower takes no memory.
struct Inflights {
    private struct Sent {
        var last: LogIndex
        var bytes: Int
    }

    let countMax: Int
    let bytesMax: Int
    private var ring: [Sent] = []
    private var start = 0
    private(set) var count = 0
    private(set) var bytes = 0

    init(countMax: Int, bytesMax: Int) {
        invariant(
            countMax > 0 && bytesMax > 0,
            "The limits for unacknowledged messages must be above 0, or nothing could be sent.")
        self.countMax = countMax
        self.bytesMax = bytesMax
    }

    var isFull: Bool { count == countMax || bytes >= bytesMax }

    /// Notes a message whose newest entry is `last`; requires `!isFull`, and a `last` above all earlier ones.
    mutating func add(last: LogIndex, bytes size: Int) {
        invariant(
            !isFull, "A message was sent to a member that may get no more before it acknowledges some.")
        if count == ring.count { grow() }
        ring[(start + count) % ring.count] = Sent(last: last, bytes: size)
        count += 1
        bytes += size
    }

    /// Frees every message whose newest entry is at most `index`.
    mutating func free(through index: LogIndex) {
        while count > 0, ring[start].last <= index { freeFirst() }
    }

    /// Counts the oldest messages up to `index` as one, with all their bytes, until half the places are free.
    mutating func join(through index: LogIndex) {
        while count > 1, count > countMax / 2, case let second = (start + 1) % ring.count,
            ring[second].last <= index
        {
            ring[second].bytes += ring[start].bytes
            (start, count) = (second, count - 1)
        }
    }

    /// Frees the oldest message; requires one.
    mutating func freeFirst() {
        invariant(count > 0, "An unacknowledged message was removed, but there is none.")
        bytes -= ring[start].bytes
        start = (start + 1) % ring.count
        count -= 1
    }

    mutating func removeAll() {
        start = 0
        count = 0
        bytes = 0
    }

    private mutating func grow() {
        var larger: [Sent] = []
        let capacity = min(max(ring.count * 2, 4), countMax)
        larger.reserveCapacity(capacity)
        for offset in 0..<count { larger.append(ring[(start + offset) % ring.count]) }
        while larger.count < capacity { larger.append(Sent(last: LogIndex(0), bytes: 0)) }
        ring = larger
        start = 0
    }
}
