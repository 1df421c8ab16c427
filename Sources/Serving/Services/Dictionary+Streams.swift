/// Spreads the visits of many streams over several ticks. Each takes about a microsecond, so 40,000 streams
/// that nobody reads would otherwise take almost half a core, and stop their loop for 20 ms at a time.
struct StreamRota {
    private static let (streamsPerTick, ticksMax) = (2048, 9)

    private var (tick, period): (UInt64, UInt64) = (0, 1)

    /// Begins the next tick. The period changes only when all streams have had their turn.
    mutating func advance(streamCount: Int) {
        tick = (tick + 1) % period
        if tick == 0 { period = UInt64(min(1 + streamCount / Self.streamsPerTick, Self.ticksMax)) }
    }

    func isDue(_ call: UInt64) -> Bool { call % period == tick }
}

extension Dictionary where Key == UInt64 {
    /// Visits the due streams of a table by call id. Those with waiting requests come last and in the
    /// order of their calls, so that no order of requests depends on hashes and a simulation can be repeated.
    func forEachStream(
        by rota: StreamRota = StreamRota(), isWaiting: (Value) -> Bool, _ body: (Value) -> Void
    ) {
        var waiting: [(id: UInt64, stream: Value)] = []
        // The other streams are not even retained.
        for place in indices where rota.isDue(keys[place]) {
            let (id, stream) = self[place]
            if isWaiting(stream) { waiting.append((id, stream)) } else { body(stream) }
        }
        if waiting.isEmpty { return }
        for (_, stream) in waiting.sorted(by: { $0.id < $1.id }) { body(stream) }
    }
}
