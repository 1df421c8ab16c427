/// A lock that is held. It is lost when its lease is, which keeps itself alive.
public struct Lock: Sendable {
    let place: Queue.Place

    /// The key that stands for it; a transaction that checks that it exists is done under the lock only.
    public var key: Bytes { place.key }
    /// Grows with every holder: storage that refuses lower numbers is safe from one that lost the lock
    /// unnoticed.
    public var revision: Int64 { place.revision }

    /// Gives the lock to the next who waits for it.
    public func unlock() async throws(EtcdError) { try await place.lease.revoke() }

    /// Returns when the lock is held no more.
    public func ended() async { await place.lease.ended() }
}

extension Client {
    /// Waits for a lock, for as long as others have it. Programs with etcd's own client can share it.
    ///
    /// `timeToLive`: how long others wait if this program dies.
    public func lock(_ name: Bytes, timeToLive: Duration = .seconds(60)) async throws(EtcdError) -> Lock {
        Lock(place: try await Queue(self, name).enter("", timeToLive: timeToLive))
    }

    /// Runs `body` under a lock, and gives it back.
    public func withLock<Result>(
        _ name: Bytes, timeToLive: Duration = .seconds(60), isolation: isolated (any Actor)? = #isolation,
        _ body: (Lock) async throws -> Result
    ) async throws -> Result {
        let lock = try await lock(name, timeToLive: timeToLive)
        do {
            let result = try await body(lock)
            try await lock.unlock()
            return result
        } catch {
            await Task { do throws(EtcdError) { try await lock.unlock() } catch {} }.value
            throw error
        }
    }
}
