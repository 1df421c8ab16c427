/// Streams in the order in which they get their turn.
///
/// It is a ring that doubles when it is full, so that neither end moves any other stream.
struct HTTP2StreamQueue {
    /// The number of slots is 0 or a power of two.
    private var slots: [HTTP2Stream?] = []
    private var start = 0
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }
    var first: HTTP2Stream? { isEmpty ? nil : slots[start] }

    mutating func append(_ stream: HTTP2Stream) {
        if count == slots.count { grow() }
        slots[slot(count)] = stream
        count += 1
    }

    mutating func popFirst() -> HTTP2Stream? {
        if isEmpty { return nil }
        let stream = slots[start].take()
        start = slot(1)
        count -= 1
        return stream
    }

    /// Removes the closed streams, which would only be passed over.
    mutating func removeClosed() {
        let old = self
        removeAll()
        for place in 0..<old.count {
            if let stream = old.slots[old.slot(place)], stream.isListed { append(stream) }
        }
    }

    mutating func removeAll() { self = HTTP2StreamQueue() }

    /// The slot of the stream that has `place` others before it.
    private func slot(_ place: Int) -> Int { (start + place) & (slots.count - 1) }

    private mutating func grow() {
        let added = [HTTP2Stream?](repeating: nil, count: max(4, slots.count))
        slots = Array(slots[start...]) + Array(slots[..<start]) + added
        start = 0
    }
}
