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
            let (outline, list) = try await watcher.nextMessage()
            if outline.canceled { throw EtcdError(ending: outline) }
            return Update(revision: outline.header.revision, events: try list.events())
        }
    }

    let watcher: Watcher

    /// Reads on where the last reader stopped. A second task that reads meanwhile gets an error.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(watcher: watcher) }

    /// Returns nil if the next events are compacted, or lost to a restore.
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
        var request = WatchCreateRequest(range, from: revision ?? 0, only: kind)
        request.prevKv = returnsPrevious
        request.progressNotify = reportsProgress
        let watcher = self.watcher(request)
        try await watcher.begin()
        return Watch(watcher: watcher)
    }

    /// A watch behind a revision that the store has had. It begins when it is first read, and a restore ends
    /// it as a compaction does.
    func changes(of range: KeyRange, after revision: Int64, only kind: Event.Kind? = nil) -> Watch {
        let request = WatchCreateRequest(range, from: revision + 1, only: kind)
        return Watch(watcher: Watcher(transport, request, endsAtRestore: true))
    }

    /// Returns when the keys have changed after `revision`, or when a compaction hides whether they have.
    func waitForChange(
        of range: KeyRange, after revision: Int64, only kind: Event.Kind? = nil
    ) async throws(EtcdError) {
        let changes = changes(of: range, after: revision, only: kind)
        while try await changes.nextEvents()?.isEmpty == true {}
    }

    /// A watch that begins when it is first read.
    package func watcher(_ request: WatchCreateRequest) -> Watcher { Watcher(transport, request) }
}

extension WatchCreateRequest {
    fileprivate init(_ range: KeyRange, from revision: Int64, only kind: Event.Kind?) {
        self.init()
        key = Data(range.key)
        rangeEnd = Data(range.end)
        startRevision = revision
        if let kind { filters = [kind == .put ? .nodelete : .noput] }
    }
}
