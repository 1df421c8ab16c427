import EtcdAPI
import FoundationEssentials

/// Who has the oldest key of a queue has its turn: what locks and elections are made of (as in
/// etcd's client/v3/concurrency, so that programs in Go can stand in the same queue).
struct Queue: Sendable {
    let client: Client
    /// What the keys of all places begin with.
    let prefix: Bytes

    init(_ client: Client, _ name: Bytes) {
        self.client = client
        prefix = Bytes(name.array + [UInt8(ascii: "/")])
    }

    /// Stands in line, and returns when it is its turn. Who gives up or fails while waiting leaves the queue.
    func enter(_ value: Bytes, timeToLive: Duration) async throws(EtcdError) -> LeasedKey {
        try await client.acquire(timeToLive: timeToLive) { lease async throws(EtcdError) in
            guard let place = try await join(value, lease) else { return nil }
            // Each waits for the one just ahead, so a deletion wakes only one.
            while case let found = try await last(before: place.revision), let ahead = found.first {
                try await client.waitForChange(of: .key(ahead.key), after: found.revision, only: .delete)
            }
            return try await client.get(.key(place.key)).first?.createRevision == place.revision ? place : nil
        }
    }

    /// Takes the turn if nobody is in the queue, and throws `EtcdError.locked` otherwise.
    func enterIfEmpty(timeToLive: Duration) async throws(EtcdError) -> LeasedKey {
        try await client.acquire(timeToLive: timeToLive) { lease async throws(EtcdError) in
            guard let place = try await join("", lease) else { return nil }
            guard try await first().kvs.first?.createRevision == place.revision else { throw .locked }
            return place
        }
    }

    private func join(_ value: Bytes, _ lease: Lease) async throws(EtcdError) -> LeasedKey? {
        let key = Bytes(prefix.array + String(UInt64(bitPattern: lease.id.rawValue), radix: 16).utf8)
        return try await lease.hold(key, value, if: [.isMissing(key)])
    }

    /// The youngest key that was created before `revision`.
    private func last(before revision: Int64) async throws(EtcdError) -> GetResponse {
        var request = requestForOne(.descend)
        request.maxCreateRevision = revision - 1
        return GetResponse(try await client.ask(.range, request))
    }

    /// The oldest key: whose turn it is.
    func first() async throws(EtcdError) -> RangeResponse {
        try await client.ask(.range, requestForOne(.ascend))
    }

    private func requestForOne(_ order: RangeRequest.SortOrder) -> RangeRequest {
        let range = KeyRange.prefix(prefix)
        var request = RangeRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.sortTarget = .create
        request.sortOrder = order
        request.limit = 1
        return request
    }
}
