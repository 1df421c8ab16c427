import EtcdAPI
import FoundationEssentials

/// An election that was won. It is lost with its key or with its lease, which keeps itself alive.
public struct Leadership: Sendable {
    let client: Client
    let place: LeasedKey

    /// The key that holds what the leader says.
    public var key: Bytes { place.key }
    public var revision: Int64 { place.revision }
    /// Holds in a transaction only while nobody else can lead.
    public var isHeld: Condition { place.isHeld }
    package var lease: Lease { place.lease }

    /// Says something else; throws when the leadership is lost.
    public func proclaim(_ value: Bytes) async throws(EtcdError) {
        let response = try await client.transaction(if: [isHeld], then: [.put(key, value, lease: lease.id)])
        if !response.succeeded { throw .notLeader }
    }

    /// Lets the next candidate lead.
    public func resign() async throws(EtcdError) { try await place.lease.revoke() }

    /// Returns when the leadership is over or about to expire, or when the task is cancelled.
    public func ended() async { await place.ended() }
}

extension Client {
    /// Stands for an election, and returns when it is won. Programs with etcd's own client can take part in
    /// it.
    ///
    /// `value`: what others read of the leader, such as its address. `timeToLive`: how long there is no
    /// leader if this program dies.
    public func campaign(
        in election: Bytes, as value: Bytes, timeToLive: Duration = .seconds(60)
    ) async throws(EtcdError) -> Leadership {
        Leadership(
            client: self, place: try await Queue(self, election).enter(value, timeToLive: timeToLive))
    }

    /// Runs `body` while this program leads, and resigns when it ends.
    ///
    /// `body` is cancelled before the leadership can expire, and when its key is seen to be gone. The program
    /// then campaigns again, and runs `body` anew when it wins. So it does after a transient error of `body`.
    /// A `body` that resigns is cancelled too, but what it then returns or throws is the result.
    public func whileLeading<Result>(
        _ election: Bytes, as value: Bytes, timeToLive: Duration = .seconds(60),
        isolation: isolated (any Actor)? = #isolation, _ body: (Leadership) async throws -> Result
    ) async throws -> Result {
        // Wrong endpoints or certificates must not look like an election that another has won.
        _ = try await read(.key(Queue(self, election).prefix), within: timeout)
        while true {
            do {
                let leadership = try await campaign(in: election, as: value, timeToLive: timeToLive)
                return try await leadership.place.holding { try await body(leadership) }
            } catch let error as EtcdError {
                try await recover(from: error)
            }
        }
    }

    /// The key of the one who leads; nil: nobody does.
    public func leader(of election: Bytes) async throws(EtcdError) -> KeyValue? {
        try await Queue(self, election).first().kvs.first.map(KeyValue.init)
    }

    /// Who leads, now and whenever that or the leader's word changes.
    public func leaders(of election: Bytes) -> Leaders {
        Leaders(queue: Queue(self, election))
    }
}

/// The leaders of an election, one after the other; it ends with the task that reads it.
public struct Leaders: AsyncSequence, Sendable {
    public typealias Element = KeyValue
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = KeyValue
        public typealias Failure = EtcdError

        fileprivate let observer: ElectionObserver

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> KeyValue? {
            try await observer.next().kvs.first.map(KeyValue.init)
        }
    }

    let queue: Queue

    /// Each iterator begins with the current leader.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(observer: ElectionObserver(queue)) }
}

/// Reads an election: its oldest key, then what happens to that, until it is deleted.
package actor ElectionObserver {
    private let queue: Queue
    /// Of the leader's key; nil: the leader is to be looked for.
    private var watcher: Watcher?
    /// Once a server has responded, the observer waits through outages.
    private var hasBegun = false
    /// What was read and is not told yet, the next one last.
    private var waiting: [RangeResponse] = []

    init(_ queue: Queue) { self.queue = queue }

    package init(_ client: Client, _ election: Bytes) { queue = Queue(client, election) }

    /// The key of the leader, alone in the answer.
    package func next() async throws(EtcdError) -> RangeResponse {
        while true {
            if let told = waiting.popLast() { return told }
            if let watcher {
                try await read(watcher)
            } else {
                let found = try await queue.client.retrying(within: hasBegun ? nil : queue.client.timeout) {
                    @Sendable [queue] () async throws(EtcdError) in try await queue.first()
                }
                hasBegun = true
                let range = found.kvs.first.map { KeyRange.key(Bytes($0.key)) } ?? .prefix(queue.prefix)
                watcher = queue.client.changes(of: range, after: found.header.revision).watcher
                if !found.kvs.isEmpty { return found }
            }
        }
    }

    private func read(_ watcher: Watcher) async throws(EtcdError) {
        let response = try await watcher.next()
        var told: [RangeResponse] = []
        for event in response.events {
            if event.type == .delete || event.kv.createRevision == event.kv.modRevision {
                // The leader is gone, or the first candidate is there.
                self.watcher = nil
                break
            }
            var answer = RangeResponse()
            answer.header = response.header
            answer.kvs = [event.kv]
            told.append(answer)
        }
        if response.canceled { self.watcher = nil }
        waiting = told.reversed()
    }
}
