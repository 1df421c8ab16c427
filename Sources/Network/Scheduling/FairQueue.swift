import DequeModule
import Invariants

/// Whose turn something waits for: that of a client, and among its own work that of a part, such as one of
/// its connections.
package struct Lane: Hashable, Sendable {
    let client: Int
    let part: Int

    package init(client: Int, part: Int) {
        self.client = client
        self.part = part
    }
}

/// A queue in which clients take turns, and so do the parts of each client. Within a lane the order is kept.
/// So what a client waits for depends on the number of others, and not on how much they have queued.
///
/// Invariant: each lane that is not empty is named once in `parts` or in `skipped`, and each key of `parts`
/// once in `clients`.
package struct FairQueue<Element> {
    private var lanes: [Lane: Deque<Element>] = [:]
    private var parts: [Int: Deque<Int>] = [:]
    private var clients: Deque<Int> = []
    private var skipped: [Lane] = []

    package init() {}

    package var isEmpty: Bool { lanes.isEmpty }

    package func contains(_ lane: Lane) -> Bool { lanes[lane] != nil }

    /// The element whose turn it is.
    var first: (element: Element, lane: Lane)? {
        guard let client = clients.first, let part = parts[client]?.first else { return nil }
        let lane = Lane(client: client, part: part)
        return lanes[lane]?.first.map { ($0, lane) }
    }

    package mutating func append(_ element: Element, to lane: Lane) {
        if !contains(lane) { enter(lane) }
        lanes[lane, default: []].append(element)
    }

    /// Puts back an element whose turn was not used. It comes next.
    package mutating func prepend(_ element: Element, to lane: Lane) {
        invariant(skipped.isEmpty, "An element was put back while lanes are skipped.")
        if parts[lane.client] != nil, let place = clients.firstIndex(of: lane.client) {
            clients.remove(at: place)
        }
        if contains(lane), let place = parts[lane.client]?.firstIndex(of: lane.part) {
            parts[lane.client]?.remove(at: place)
        }
        clients.prepend(lane.client)
        parts[lane.client, default: []].prepend(lane.part)
        lanes[lane, default: []].prepend(element)
    }

    /// Removes the first element, and ends the turn of its client.
    package mutating func popFirst() -> Element? {
        guard let (element, lane) = first else { return nil }
        removeFirst(of: lane)
        endTurn(of: lane.client)
        return element
    }

    /// Removes `first`. Its client keeps the turn, for its next lane.
    mutating func removeFirst(of lane: Lane) {
        _ = lanes[lane]?.popFirst()
        if lanes[lane]?.isEmpty == true { lanes[lane] = nil } else { parts[lane.client]?.append(lane.part) }
        leaveFront(lane)
    }

    mutating func endTurn(of client: Int) {
        if clients.first == client { clients.append(clients.removeFirst()) }
    }

    /// Passes over the lane of `first` until `restoreSkipped`.
    mutating func skip(_ lane: Lane) {
        skipped.append(lane)
        leaveFront(lane)
    }

    mutating func restoreSkipped() {
        for lane in skipped { enter(lane) }
        skipped.removeAll(keepingCapacity: true)
    }

    private mutating func enter(_ lane: Lane) {
        if parts[lane.client] == nil { clients.append(lane.client) }
        parts[lane.client, default: []].append(lane.part)
    }

    private mutating func leaveFront(_ lane: Lane) {
        let part = parts[lane.client]?.popFirst()
        invariant(clients.first == lane.client && part == lane.part, "A lane was served out of its turn.")
        if parts[lane.client]?.isEmpty == true { parts[clients.removeFirst()] = nil }
    }
}

extension FairQueue: Sendable where Element: Sendable {}
