import HeapModule

/// A moment of a run, in simulated microseconds since its start.
struct Moment: Comparable, Hashable {
    var microseconds: UInt64

    init(_ microseconds: UInt64) { self.microseconds = microseconds }

    static let start = Moment(0)
    static func < (a: Moment, b: Moment) -> Bool { a.microseconds < b.microseconds }
    static func + (a: Moment, microseconds: UInt64) -> Moment { Moment(a.microseconds + microseconds) }
    /// Microseconds from `b` to `a`; 0 when `a` comes first.
    static func - (a: Moment, b: Moment) -> UInt64 {
        a.microseconds > b.microseconds ? a.microseconds - b.microseconds : 0
    }
}

/// The future events by their time. Events of the same time happen in the order in which they were added.
///
/// A heap of small keys. The events themselves are in `slots` and are not moved.
struct EventQueue {
    private struct Key: Comparable {
        var at: UInt64
        var order: UInt64
        var slot: Int

        static func < (a: Key, b: Key) -> Bool { a.at != b.at ? a.at < b.at : a.order < b.order }
    }

    private var heap = Heap<Key>()
    private var slots: [Event?] = []
    private var free: [Int] = []
    private var order: UInt64 = 0

    var count: Int { heap.count }

    mutating func add(_ event: consuming Event, at moment: Moment) {
        let slot = free.popLast() ?? slots.count
        if slot == slots.count { slots.append(event) } else { slots[slot] = event }
        order += 1
        heap.insert(Key(at: moment.microseconds, order: order, slot: slot))
    }

    /// Removes and returns the next event; nil when there is none.
    mutating func next() -> (at: Moment, event: Event)? {
        guard let first = heap.popMin() else { return nil }
        free.append(first.slot)
        guard let event = slots[first.slot].take() else {
            fatalError("The queue of events names an event that was already taken.")
        }
        return (Moment(first.at), event)
    }
}
