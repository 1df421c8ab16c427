import Logging

/// A key that this program holds by a lease of its own: a lock, a leadership, a registration, or the claim
/// to an item of a queue.
struct LeasedKey: Sendable {
    let key: Bytes
    /// The revision that created the key.
    let revision: Int64
    let lease: Lease

    var isHeld: Condition { .createRevision(of: key, .equal, revision) }

    /// Returns when the key or its lease is lost, or when the task is cancelled.
    func ended() async {
        let watching = watchForLoss()
        await lease.ended()
        watching.cancel()
    }

    /// Runs `body`, cancels it if the key or its lease is lost, and gives the key up afterwards.
    func holding<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        let watching = watchForLoss()
        let result = await lease.whileAlive(body)
        watching.cancel()
        if lease.revokedByWork.isOpen { return try result.get() }
        guard case .success(let value) = result else {
            await lease.release()
            return try result.get()
        }
        // The work is done, so a failure matters only if it shows that the lease was lost before.
        do throws(EtcdError) { try await lease.revoke() } catch {
            if error.code == .notFound { throw EtcdError.sessionExpired }
        }
        return value
    }

    /// Ends the lease when it is about to expire or the key is gone. If the server refuses the watch, the
    /// renewals alone notice a loss.
    private func watchForLoss() -> Task<Void, any Error> {
        lease.working.open()
        return Task {
            while true {
                let found = try await lease.client.read(.key(key), within: nil)
                guard found.first?.createRevision == revision else { break }
                try await lease.client.waitForChange(of: .key(key), after: found.revision, only: .delete)
            }
            if !lease.hasEnded {
                lease.client.logger?.warning(
                    "a key that was held in etcd is gone", metadata: ["key": "\(key)"])
            }
            lease.end()
        }
    }
}

extension Lease {
    /// Puts a key with this lease if the conditions hold. Returns nil unless the key then has this lease,
    /// which it may also have from an earlier attempt whose response was lost.
    func hold(
        _ key: Bytes, _ value: Bytes, if conditions: [Condition]
    ) async throws(EtcdError) -> LeasedKey? {
        let response = try await client.transaction(
            if: conditions, then: [.put(key, value, lease: id), .get(.key(key))], else: [.get(.key(key))])
        guard case .get(let found) = response.answers.last, let stored = found.first, stored.lease == id
        else { return nil }
        return LeasedKey(key: key, revision: stored.createRevision, lease: self)
    }
}

extension Client {
    /// Grants a lease, and repeats `attempt` after transient errors while that lease lives. If it fails or
    /// is cancelled, the lease is revoked with whatever was put.
    func acquire(
        timeToLive: Duration, _ attempt: @Sendable (Lease) async throws(EtcdError) -> LeasedKey?
    ) async throws(EtcdError) -> LeasedKey {
        // A lease whose grant was not acknowledged has no keys, and expires by itself.
        let lease = try await retrying(within: timeout) { () async throws(EtcdError) in
            try await grantLease(timeToLive: timeToLive)
        }
        let result = await lease.whileAlive {
            try await retrying { () async throws(EtcdError) in try await attempt(lease) }
        }
        if case .success(let held?) = result { return held }
        await lease.release()
        if case .failure(let error as EtcdError) = result, error.code != .notFound { throw error }
        throw .sessionExpired
    }
}
