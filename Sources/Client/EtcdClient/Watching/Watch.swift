import EtcdAPI
import FoundationEssentials

/// What happens to keys, in order and without a gap.
///
/// A watch that loses its server goes on at the next one behind what it has told. It ends with an error when
/// the server refuses it, or has compacted what comes next (`EtcdError.Code.outOfRange`), and with the task
/// that reads it.
///
///     for try await update in try await client.watch(.prefix("config/")) {
///         for event in update.events { print(event.kind, event.keyValue.key) }
///     }
public struct Watch: AsyncSequence, Sendable {
    /// Events that a server told at a time. Those of one transaction are never parted.
    public struct Update: Sendable {
        /// The revision up to which the watch has had all events. In a long history etcd names a later one.
        public let revision: Int64
        /// None where the server only says how far it is (`reportsProgress`).
        public let events: [Event]
    }

    public typealias Element = Update
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = Update
        public typealias Failure = EtcdError

        fileprivate let watcher: Watcher

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> Update? {
            let response = try await watcher.next()
            if response.canceled { throw EtcdError(ending: response) }
            return Update(revision: response.header.revision, events: response.events.map(Event.init))
        }
    }

    let watcher: Watcher

    /// Reads on where the last reader stopped; one reads at a time.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(watcher: watcher) }

    /// Returns nil if the next events are compacted.
    func nextEvents() async throws(EtcdError) -> [Event]? {
        var updates = makeAsyncIterator()
        do throws(EtcdError) { return try await updates.next(isolation: nil)?.events } catch {
            if error.code == .outOfRange { return nil }
            throw error
        }
    }
}

/// A write that a watch tells.
public struct Event: Hashable, Sendable {
    public enum Kind: Sendable { case put, delete }

    public let kind: Kind
    /// The key as it was written; of a deleted one, key and revision only.
    public let keyValue: KeyValue
    /// The key as it was before, where that was asked for and it existed.
    public let previous: KeyValue?

    init(_ event: EtcdAPI.Event) {
        kind = event.type == .delete ? .delete : .put
        keyValue = KeyValue(event.kv)
        previous = event.hasPrevKv ? KeyValue(event.prevKv) : nil
    }
}

extension Client {
    /// Watches keys, and returns when that has begun: nothing that is written later is missed.
    ///
    /// - Parameters:
    ///   - revision: The first that is told; nil: the next one.
    ///   - only: Tells events of this kind only; nil: all.
    ///   - returnsPrevious: Each event has the key as it was before too.
    ///   - reportsProgress: Now and then an update without events says how far the server is.
    public func watch(
        _ range: KeyRange, from revision: Int64? = nil, only kind: Event.Kind? = nil,
        returnsPrevious: Bool = false, reportsProgress: Bool = false
    ) async throws(EtcdError) -> Watch {
        var request = WatchCreateRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.startRevision = revision ?? 0
        request.prevKv = returnsPrevious
        request.progressNotify = reportsProgress
        if let kind { request.filters = [kind == .put ? .nodelete : .noput] }
        let watcher = self.watcher(request)
        try await watcher.begin()
        return Watch(watcher: watcher)
    }

    /// Returns when the keys have changed after `revision`, or when a compaction hides whether they have.
    func waitForChange(
        of range: KeyRange, after revision: Int64, only kind: Event.Kind? = nil
    ) async throws(EtcdError) {
        let changes = try await watch(range, from: revision + 1, only: kind)
        while try await changes.nextEvents()?.isEmpty == true {}
    }

    /// A watch that begins when it is first read.
    package func watcher(_ request: WatchCreateRequest) -> Watcher { Watcher(transport, request) }
}
