/// A lease that keeps itself alive until it is revoked, or nobody holds this object any more. Keys that were
/// put with it are deleted when it is over.
///
///     let lease = try await client.grantLease(timeToLive: .seconds(10))
///     try await client.put("workers/7", "here", lease: lease.id)
public final class Lease: Sendable {
    public let id: LeaseID
    /// How long it lasts after it was last renewed, as the server granted it.
    public let timeToLive: Duration
    let client: Client
    /// Opened when work begins that must have stopped before the lease expires.
    let working = Latch()
    /// Opened when the work under the lease revokes it, which is no loss.
    let revokedByWork = Latch()
    private let ending = Latch()
    private let keeping: Task<Void, Never>

    /// The leases under which the current task works.
    @TaskLocal private static var enclosing: [ObjectIdentifier] = []

    /// How long a task that has failed or is cancelled still waits for the revocation of its lease.
    private static let releaseTimeout: Duration = .seconds(1)

    init(_ client: Client, _ id: LeaseID, _ term: LeaseTerm, on transport: isolated Transport) {
        self.client = client
        self.id = id
        timeToLive = term.timeToLive
        keeping = transport.keepAlive(id, from: term, working: working, ending: ending)
    }

    deinit { keeping.cancel() }

    /// Returns when the lease is revoked, as soon as it can expire because no server has renewed it, or
    /// when the task is cancelled.
    public func ended() async { await ending.wait() }

    /// Ends the lease, and deletes its keys. A cancelled task still tries that, for a second at most.
    public func revoke() async throws(EtcdError) {
        if Self.enclosing.contains(ObjectIdentifier(self)), !ending.isOpen {
            // The end of the lease cancels this very task.
            revokedByWork.open()
            return await release()
        }
        do throws(EtcdError) { try await revoke(within: client.timeout) } catch {
            if Task.isCancelled { await release() }
            throw error
        }
    }

    /// Runs `body`, and cancels it when the lease ends. It has then failed, whatever it returns, unless
    /// it has revoked the lease itself.
    func whileAlive<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async -> Result<Value, any Error> {
        if !ending.isOpen {
            let result = await Self.$enclosing.withValue(Self.enclosing + [ObjectIdentifier(self)]) {
                await ending.cancelling(isolation: isolation, body)
            }
            if !ending.isOpen || revokedByWork.isOpen { return result }
        }
        return .failure(await client.transport.isClosed ? EtcdError.closed : EtcdError.sessionExpired)
    }

    var hasEnded: Bool { ending.isOpen }

    /// Stops the renewals, and cancels the work under the lease.
    func end() {
        keeping.cancel()
        ending.open()
    }

    /// Revokes the lease in the background, and waits briefly for that even if the task is cancelled.
    func release() async {
        let waiting = Task { await client.rest(Self.releaseTimeout) }
        Task {
            // Without a server the lease expires by itself.
            try? await revoke(within: timeToLive)
            waiting.cancel()
        }
        await waiting.value
    }

    private func revoke(within time: Duration?) async throws(EtcdError) {
        end()
        var mayBeRevoked = false
        try await client.retrying(within: time) { () async throws(EtcdError) in
            do throws(EtcdError) { try await client.revokeLease(id) } catch {
                if error.code == .notFound, mayBeRevoked { return }
                mayBeRevoked = true
                throw error
            }
        }
    }
}
