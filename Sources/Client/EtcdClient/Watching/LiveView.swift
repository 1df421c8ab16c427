/// The state of some keys, and then their state after each revision that changes them.
///
/// It waits through an outage. If the revisions that it has missed are compacted, or the store is restored,
/// it skips to the newest state. Every state is one that the store has had, so a transaction is never seen in
/// part.
public struct LiveView: AsyncSequence, Sendable {
    typealias Tables = Recycler<[Bytes: KeyValue], Event>

    /// All keys of the view at one revision.
    public struct State: Equatable, Sendable {
        public let revision: Int64
        fileprivate let table: Tables.Version
        fileprivate let contact: Contact?

        /// True while the view is cut off from the cluster, so that the keys may have changed unseen. It
        /// changes on a state that the program keeps, for as long as the program iterates over the view.
        public var isStale: Bool { contact?.isLost ?? true }

        public var keyValues: [Bytes: KeyValue] { table.value }

        /// The value of a key, which is given with its prefix.
        public subscript(key: Bytes) -> Bytes? { keyValues[key]?.value }

        public static func == (left: State, right: State) -> Bool {
            left.revision == right.revision && left.keyValues == right.keyValues
        }
    }

    public typealias Element = State
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = State
        public typealias Failure = EtcdError

        private var follower: RangeFollower
        private(set) var tables = Tables([:], apply: Self.apply)

        fileprivate init(_ view: LiveView) { follower = RangeFollower(view.client, view.range) }

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> State? {
            switch try await follower.next() {
            case .keys(let found):
                var table = [Bytes: KeyValue](minimumCapacity: found.count)
                for pair in found { table[pair.key] = pair }
                tables = Tables(table, apply: Self.apply)
                return State(revision: found.revision, table: tables.newest, contact: follower.contact)
            case .revision(let revision, let events):
                tables.advance(by: events)
                return State(revision: revision, table: tables.newest, contact: follower.contact)
            }
        }

        private static func apply(_ event: Event, to table: inout [Bytes: KeyValue]) {
            table[event.keyValue.key] = event.kind == .put ? event.keyValue : nil
        }
    }

    fileprivate let client: Client
    fileprivate let range: KeyRange

    /// Each iterator begins with the newest state.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(self) }
}

extension LiveView.State: CustomReflectable {
    /// A state is printed with its keys.
    public var customMirror: Mirror {
        Mirror(self, children: ["revision": revision, "keyValues": keyValues], displayStyle: .struct)
    }
}

extension Client {
    /// Follows the state of some keys, such as a program's configuration.
    public func view(_ range: KeyRange) -> LiveView { LiveView(client: self, range: range) }
}
