import Net

/// Runs asynchronous work for an event loop, and brings its results back to the thread of that loop.
final class LoopTasks<Value: Sendable> {
    private let capacity: Int
    private let results: Mailbox<(number: Int, value: Value)>
    private var waiting: [Int: (Value) -> Void] = [:]
    private var count = 0

    init(_ loop: EventLoop, capacity: Int) {
        self.capacity = capacity
        results = Mailbox(doorbell: loop.doorbell, capacity: capacity)
        loop.onWake { [weak self] in self?.deliver() }
    }

    /// Returns nil and does nothing while `capacity` tasks are under way.
    func start(
        _ work: @escaping @Sendable () async -> Value, then: @escaping (Value) -> Void
    ) -> Task<Void, Never>? {
        guard waiting.count < capacity else { return nil }
        count += 1
        waiting[count] = then
        // The mailbox has room for all that wait.
        return Task { [results, count] in _ = results.push((count, await work())) }
    }

    private func deliver() {
        if waiting.isEmpty { return }
        var batch: [(number: Int, value: Value)] = []
        results.drain(into: &batch)
        for (number, value) in batch { waiting.removeValue(forKey: number)?(value) }
    }
}
