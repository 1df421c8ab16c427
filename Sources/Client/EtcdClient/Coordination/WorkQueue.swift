import Wire

/// A queue whose items go to workers first in, first out. An item stays in the store until its work is done,
/// and returns to its place if its worker fails or dies. So each item is worked on at least once.
///
///     NAME/items/ID    the value. IDs sort in the order in which the items were added.
///     NAME/claims/ID   exists while a worker has the item, and has that worker's lease.
public struct WorkQueue: Sendable {
    /// An item that this program has claimed.
    public struct Item: Sendable {
        /// The item's key, which is the same each time that the item is handed out.
        public let key: Bytes
        public let value: Bytes
        /// Holds in a transaction only while no other worker can have the item.
        public let isHeld: Condition
    }

    let client: Client
    let name: Bytes

    var items: Bytes { Bytes(name.array + "/items/".utf8) }
    var claims: Bytes { Bytes(name.array + "/claims/".utf8) }

    /// Adds an item behind all whose `add` has returned. If it throws, the item may still have been added.
    public func add(_ value: Bytes) async throws(EtcdError) {
        // Each addition raises the revision, which so orders the items without a counter to compete for.
        let revision = String(try await client.read(.key(items), within: client.timeout).revision)
        let place = zeroPadded(revision, to: String(Int64.max).count)
        let key = Bytes(items.array + "\(place)-\(UInt64.random(in: 0 ... .max))".utf8)
        _ = try await client.retrying(within: client.timeout) { () async throws(EtcdError) in
            try await client.put(key, value)
        }
    }

    /// Waits for the oldest item that no worker has, and removes it once `body` has returned. If the claim is
    /// lost, `body` is cancelled and this throws `EtcdError.Code.aborted`.
    ///
    /// `timeToLive`: how long the item waits if this program dies.
    public func withNext<Value>(
        timeToLive: Duration = .seconds(10), isolation: isolated (any Actor)? = #isolation,
        _ body: (Item) async throws -> Value
    ) async throws -> Value {
        let claim = try await client.acquire(timeToLive: timeToLive, claimNext)
        let key = Bytes(items.array + claim.key.dropFirst(claims.count))
        return try await claim.holding {
            guard let stored = try await client.read(.key(key), within: nil).first else {
                throw EtcdError.sessionExpired
            }
            let value = try await body(Item(key: key, value: stored.value, isHeld: claim.isHeld))
            let removal = try await client.retrying { () async throws(EtcdError) in
                try await client.transaction(if: [claim.isHeld], then: [.delete(.key(key))])
            }
            guard removal.succeeded else { throw EtcdError.sessionExpired }
            return value
        }
    }

    /// Works on one item after the other as `withNext` does, and goes on after lost claims, transient errors
    /// and NOSPACE. It ends by throwing: when the task is cancelled, or at any other error of `body`.
    public func work(
        timeToLive: Duration = .seconds(10), isolation: isolated (any Actor)? = #isolation,
        _ body: (Item) async throws -> Void
    ) async throws {
        // Wrong endpoints or certificates must not look like an empty queue.
        _ = try await client.read(.key(items), within: client.timeout)
        while true {
            do { try await withNext(timeToLive: timeToLive, body) } catch let error as EtcdError {
                try await client.recover(from: error)
            }
        }
    }
}

extension Client {
    /// The queue whose keys begin with `name/`. It need not be created.
    public func workQueue(_ name: Bytes) -> WorkQueue { WorkQueue(client: self, name: name) }
}
