extension Dictionary where Key == UInt64 {
    /// Visits all streams of a table by call id. Those with waiting requests come last and in the order of
    /// their calls, so that no order of requests depends on hashes and a simulated run can be repeated.
    func forEachStream(isWaiting: (Value) -> Bool, _ body: (Value) -> Void) {
        var waiting: [(id: UInt64, stream: Value)] = []
        for (id, stream) in self {
            if isWaiting(stream) { waiting.append((id, stream)) } else { body(stream) }
        }
        if waiting.isEmpty { return }
        for (_, stream) in waiting.sorted(by: { $0.id < $1.id }) { body(stream) }
    }
}
