import Net
import Synchronization
import Telemetry

/// Finished calls on their way to the collector. Any thread may add some, and never waits: what finds the
/// queue full is lost, and counted.
package final class SpanQueue: Sendable {
    let settings: ExportSettings

    private struct State {
        var spans: [CallSpan] = []
        var isClosed = false
    }

    private let state = Mutex(State())
    let doorbell: Doorbell
    /// Calls whose spans no collector got.
    let lost: Counter

    package init(lost: Counter, settings: ExportSettings = ExportSettings()) throws(NetError) {
        self.settings = settings
        self.lost = lost
        doorbell = try Doorbell()
    }

    package func add(_ span: CallSpan) {
        let count: Int? = state.withLock { state in
            guard state.spans.count < settings.capacity, !state.isClosed else { return nil }
            state.spans.append(span)
            return state.spans.count
        }
        guard let count else { return lost.add() }
        // Fewer are fetched by the clock.
        if count == settings.batchMax { doorbell.ring() }
    }

    /// Takes no more. The exporter sends what there is, if that is quickly done, and ends.
    package func close() {
        state.withLock { $0.isClosed = true }
        doorbell.ring()
    }

    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// The next request's, the oldest first.
    func take() -> [CallSpan] {
        state.withLock { state in
            if state.spans.count <= settings.batchMax {
                var all: [CallSpan] = []
                swap(&all, &state.spans)
                return all
            }
            let batch = Array(state.spans.prefix(settings.batchMax))
            state.spans.removeFirst(settings.batchMax)
            return batch
        }
    }
}
