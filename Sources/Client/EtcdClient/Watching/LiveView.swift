/// The state of some keys, and then their state after each revision that changes them.
///
/// It waits through an outage. If the revisions that it has missed are compacted, it skips to the newest
/// state. Every state is one that the store has had, so a transaction is never seen in part.
public struct LiveView: AsyncSequence, Sendable {
    /// All keys of the view at one revision.
    public struct State: Equatable, Sendable {
        public fileprivate(set) var revision: Int64 = 0
        public fileprivate(set) var keyValues: [Bytes: KeyValue] = [:]

        /// The value of a key, which is given with its prefix.
        public subscript(key: Bytes) -> Bytes? { keyValues[key]?.value }
    }

    public typealias Element = State
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = State
        public typealias Failure = EtcdError

        private let view: LiveView
        private var state = State()
        /// Nil until the keys have been read.
        private var watch: Watch?
        /// Events that have arrived and are not part of the state yet.
        private var pending: ArraySlice<Event> = []

        fileprivate init(_ view: LiveView) { self.view = view }

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> State? {
            if Task.isCancelled { throw .cancelled }
            while pending.isEmpty {
                guard let events = try await watch?.nextEvents() else {
                    // Only the first read may time out, so that wrong endpoints are noticed.
                    (state, watch) = try await view.read(within: watch == nil ? view.client.timeout : nil)
                    return state
                }
                pending = events[...]
            }
            state.revision = pending[pending.startIndex].keyValue.modRevision
            while let event = pending.first, event.keyValue.modRevision == state.revision {
                state.keyValues[event.keyValue.key] = event.kind == .put ? event.keyValue : nil
                pending.removeFirst()
            }
            return state
        }
    }

    fileprivate let client: Client
    fileprivate let range: KeyRange

    /// Each iterator begins with the newest state.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(self) }

    private func read(within time: Duration?) async throws(EtcdError) -> (State, Watch) {
        let found = try await client.read(range, within: time)
        let state = State(
            revision: found.revision, keyValues: Dictionary(found.map { ($0.key, $0) }) { $1 })
        return (state, try await client.watch(range, from: found.revision + 1))
    }
}

extension Client {
    /// Follows the state of some keys, such as a program's configuration.
    public func view(_ range: KeyRange) -> LiveView { LiveView(client: self, range: range) }
}
