import EtcdAPI
import Net

/// A lease that keeps itself alive until it is revoked, or nobody holds this object any more. Keys that were
/// put with it are deleted when it is over.
///
///     let lease = try await client.grantLease(timeToLive: .seconds(10))
///     try await client.put("workers/7", "here", lease: lease.id)
public final class Lease: Sendable {
    public let id: LeaseID
    /// How long it lasts after it was last renewed, as the server granted it.
    public let timeToLive: Duration
    private let client: Client
    private let keeping: Task<Void, Never>

    init(_ client: Client, _ id: LeaseID, seconds: Int64) {
        self.client = client
        self.id = id
        timeToLive = .seconds(seconds)
        let (transport, timeToLive) = (client.transport, timeToLive)
        keeping = Task { await Self.keepAlive(id, timeToLive, transport) }
    }

    deinit { keeping.cancel() }

    /// Returns when the lease is over: revoked, or not renewed in time because no server answered.
    public func ended() async { await keeping.value }

    /// Ends the lease, and deletes its keys.
    public func revoke() async throws(EtcdError) {
        keeping.cancel()
        try await client.revokeLease(id)
    }

    /// Renews the lease three times in its time, as etcd's own client does.
    private static func keepAlive(_ id: LeaseID, _ timeToLive: Duration, _ transport: Transport) async {
        var request = LeaseKeepAliveRequest()
        request.id = id.rawValue
        let bytes = encoded(request)
        var end = MonotonicTime.now() + timeToLive
        while true {
            await transport.rest(timeToLive / 3)
            if Task.isCancelled { return }
            do throws(EtcdError) {
                let answer = try await transport.ask(
                    .leaseKeepAlive, bytes, within: max(end - MonotonicTime.now(), .zero))
                let renewed: LeaseKeepAliveResponse = try decoded(answer)
                if renewed.ttl <= 0 { return }
                end = MonotonicTime.now() + .seconds(renewed.ttl)
            } catch {
                return
            }
        }
    }
}
