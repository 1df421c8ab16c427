import EtcdClient

/// The work that the benchmarks time beside Go's client (GoWork/main.go).
enum TimedWork: String {
    case puts, gets, lists, history, view, locks, queue

    /// Returns how many calls, keys or events there were.
    func run(_ count: Int, with client: Client) async throws -> Int {
        let keys = KeyRange.prefix("/small/")
        switch self {
        case .puts: for _ in 0..<count { try await client.put("key", "value") }
        case .gets: for _ in 0..<count { _ = try await client.get("key") }
        case .lists: return try await client.get(keys).count
        case .view: for try await state in client.view(keys) { return state.keyValues.count }
        case .history:
            var seen = 0
            for try await update in try await client.watch(keys, from: 1) {
                seen += update.events.count
                if seen >= count { break }
            }
        case .locks: for _ in 0..<count { try await client.withLock("lock") { _ in } }
        case .queue:
            let queue = client.workQueue("queue")
            for _ in 0..<count {
                try await queue.add("item")
                try await queue.withNext { _ in }
            }
        }
        return count
    }
}
