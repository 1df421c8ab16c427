import DequeModule
import Invariants

/// Whose turn something waits for: that of a client, and among its own work that of a part, such as one of
/// its connections.
@usableFromInline package struct Lane: Hashable, Sendable {
    @usableFromInline let client: Int
    @usableFromInline let part: Int

    @inlinable package init(client: Int, part: Int) {
        self.client = client
        self.part = part
    }
}

/// A queue in which clients take turns, and so do the parts of each client. Within a lane the order is kept.
/// So what a client waits for depends on the number of others, and not on how much they have queued.
///
/// Invariant: each lane that is not empty is named once in `parts` or in `skipped`, and each key of `parts`
/// once in `clients`.
@usableFromInline package struct FairQueue<Element> {
    @usableFromInline var lanes: [Lane: Deque<Element>] = [:]
    @usableFromInline var parts: [Int: Deque<Int>] = [:]
    @usableFromInline var clients: Deque<Int> = []
    @usableFromInline var skipped: [Lane] = []

    @inlinable package init() {}

    @inlinable package var isEmpty: Bool { lanes.isEmpty }

    @inlinable package func contains(_ lane: Lane) -> Bool { lanes[lane] != nil }

    /// The element whose turn it is.
    @inlinable var first: (element: Element, lane: Lane)? {
        guard let client = clients.first, let part = parts[client]?.first else { return nil }
        let lane = Lane(client: client, part: part)
        return lanes[lane]?.first.map { ($0, lane) }
    }

    @inlinable package mutating func append(_ element: Element, to lane: Lane) {
        if !contains(lane) { enter(lane) }
        lanes[lane, default: []].append(element)
    }

    /// Removes the first element, and ends the turn of its client.
    @inlinable package mutating func popFirst() -> Element? {
        guard let (element, lane) = first else { return nil }
        removeFirst(of: lane)
        endTurn(of: lane.client)
        return element
    }

    /// Removes `first`. Its client keeps the turn, for its next lane.
    @inlinable mutating func removeFirst(of lane: Lane) {
        _ = lanes[lane]?.popFirst()
        if lanes[lane]?.isEmpty == true { lanes[lane] = nil } else { parts[lane.client]?.append(lane.part) }
        leaveFront(lane)
    }

    @inlinable mutating func endTurn(of client: Int) {
        if clients.first == client { clients.append(clients.removeFirst()) }
    }

    /// Passes over the lane of `first` until `restoreSkipped`.
    @inlinable mutating func skip(_ lane: Lane) {
        skipped.append(lane)
        leaveFront(lane)
    }

    @inlinable mutating func restoreSkipped() {
        for lane in skipped { enter(lane) }
        skipped.removeAll(keepingCapacity: true)
    }

    @inlinable mutating func enter(_ lane: Lane) {
        if parts[lane.client] == nil { clients.append(lane.client) }
        parts[lane.client, default: []].append(lane.part)
    }

    @inlinable mutating func leaveFront(_ lane: Lane) {
        let part = parts[lane.client]?.popFirst()
        invariant(clients.first == lane.client && part == lane.part, "A lane was served out of its turn.")
        if parts[lane.client]?.isEmpty == true { parts[clients.removeFirst()] = nil }
    }
}

extension FairQueue: Sendable where Element: Sendable {}
