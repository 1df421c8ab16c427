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
package struct FairQueue<Element> {
    /// Each lane that is not empty is named once in `parts`, and its client once in `clients`.
    private var lanes: [Lane: ArraySlice<Element>] = [:]
    private var parts: [Int: ArraySlice<Int>] = [:]
    private var clients: ArraySlice<Int> = []

    package init() {}

    package var isEmpty: Bool { clients.isEmpty }

    package func contains(_ lane: Lane) -> Bool { lanes[lane] != nil }

    package mutating func append(_ element: Element, to lane: Lane) {
        if !contains(lane) {
            if parts[lane.client] == nil { clients.append(lane.client) }
            parts[lane.client, default: []].append(lane.part)
        }
        lanes[lane, default: []].append(element)
    }

    package mutating func popFirst() -> Element? {
        guard let client = clients.popFirst(), let part = parts[client]?.popFirst() else { return nil }
        let lane = Lane(client: client, part: part)
        let element = lanes[lane]?.popFirst()
        if lanes[lane]?.isEmpty == true { lanes[lane] = nil } else { parts[client]?.append(part) }
        if parts[client]?.isEmpty == true { parts[client] = nil } else { clients.append(client) }
        return element
    }
}

extension FairQueue: Sendable where Element: Sendable {}
