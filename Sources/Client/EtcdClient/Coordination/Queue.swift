import EtcdAPI
import FoundationEssentials

/// Who has the oldest key of a queue has its turn: what locks and elections are made of (as in
/// etcd's client/v3/concurrency, so that programs in Go can stand in the same queue).
struct Queue: Sendable {
    /// A key with a lease of its own in the queue.
    struct Place: Sendable {
        let key: Bytes
        /// The revision that created the key.
        let revision: Int64
        let lease: Lease
    }

    let client: Client
    /// What the keys of all places begin with.
    let prefix: Bytes

    init(_ client: Client, _ name: Bytes) {
        self.client = client
        prefix = Bytes(name.array + [UInt8(ascii: "/")])
    }

    /// Stands in line, and returns when it is its turn. Who gives up or fails while waiting leaves the queue.
    func enter(_ value: Bytes, timeToLive: Duration) async throws(EtcdError) -> Place {
        let lease = try await client.grantLease(timeToLive: timeToLive)
        do throws(EtcdError) {
            let key = Bytes(
                prefix.array + Array(String(UInt64(bitPattern: lease.id.rawValue), radix: 16).utf8))
            let put = try await client.put(key, value, lease: lease.id)
            try await waitForTurn(put.revision)
            if try await client.get(.key(key)).isEmpty {
                throw EtcdError(.aborted, "mutex: session is expired")
            }
            return Place(key: key, revision: put.revision, lease: lease)
        } catch {
            // Not as part of the task, which may be cancelled. Without a server the lease ends by itself.
            await Task { do throws(EtcdError) { try await lease.revoke() } catch {} }.value
            throw error
        }
    }

    /// Waits until all that came before `revision` are gone: for the youngest of them, which is woken by its
    /// own.
    private func waitForTurn(_ revision: Int64) async throws(EtcdError) {
        while true {
            let range = KeyRange.prefix(prefix)
            var request = RangeRequest()
            request.key = Data(range.key)
            request.rangeEnd = Data(range.end)
            request.sortTarget = .create
            request.sortOrder = .descend
            request.limit = 1
            request.maxCreateRevision = revision - 1
            let response: RangeResponse = try await client.ask(.range, request)
            guard let ahead = response.kvs.first else { return }
            try await waitForDeletion(of: Bytes(ahead.key), after: response.header.revision)
        }
    }

    private func waitForDeletion(of key: Bytes, after revision: Int64) async throws(EtcdError) {
        do throws(EtcdError) {
            for try await update in try await client.watch(.key(key), from: revision + 1, only: .delete)
            where !update.events.isEmpty { return }
        } catch {
            if error.code != .outOfRange { throw error }  // compacted meanwhile: whoever is ahead now tells
        }
    }

    /// The oldest key: whose turn it is.
    func first() async throws(EtcdError) -> RangeResponse {
        let range = KeyRange.prefix(prefix)
        var request = RangeRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.sortTarget = .create
        request.sortOrder = .ascend
        request.limit = 1
        return try await client.ask(.range, request)
    }
}
