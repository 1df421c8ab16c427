/// Reads some keys, and then follows them revision by revision.
struct RangeFollower {
    enum Step {
        /// All keys: at first, and when a compaction or a restore has broken the history.
        case keys(GetResponse)
        case revision(Int64, [Event])
    }

    private let client: Client
    private let range: KeyRange
    /// Nil until the keys have been read.
    private var watch: Watch?
    /// Events that have arrived and were not returned yet.
    private var pending: ArraySlice<Event> = []

    init(_ client: Client, _ range: KeyRange) {
        self.client = client
        self.range = range
    }

    /// That of the watch which follows the keys that were read last.
    var contact: Contact? { watch?.watcher.contact }

    mutating func next(isolation: isolated (any Actor)? = #isolation) async throws(EtcdError) -> Step {
        if Task.isCancelled { throw .cancelled }
        while pending.isEmpty {
            guard let events = try await watch?.nextEvents() else {
                // Only the first read may time out, so that wrong endpoints are noticed.
                let found = try await client.read(range, within: watch == nil ? client.timeout : nil)
                watch = client.changes(of: range, after: found.revision)
                try await watch?.watcher.begin()
                return .keys(found)
            }
            pending = events[...]
        }
        let revision = pending[pending.startIndex].keyValue.modRevision
        let events = Array(pending.prefix { $0.keyValue.modRevision == revision })
        pending = pending.dropFirst(events.count)
        return .revision(revision, events)
    }
}
