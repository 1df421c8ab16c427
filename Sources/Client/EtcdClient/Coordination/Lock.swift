/// A lock that is held. It is lost with its key or with its lease, which keeps itself alive.
public struct Lock: Sendable {
    let place: LeasedKey

    /// The key that stands for it; a transaction that checks that it exists is done under the lock only.
    public var key: Bytes { place.key }
    /// Grows with every holder: storage that refuses lower numbers is safe from one that lost the lock
    /// unnoticed.
    public var revision: Int64 { place.revision }
    /// Holds in a transaction only while nobody else can have the lock.
    public var isHeld: Condition { place.isHeld }
    package var lease: Lease { place.lease }

    /// Runs `body`, and then unlocks. `body` is cancelled before the lease can expire, and when the key is
    /// seen to be gone. This then throws `EtcdError.Code.aborted`, whatever `body` returns.
    public func run<Result>(
        isolation: isolated (any Actor)? = #isolation, _ body: (Lock) async throws -> Result
    ) async throws -> Result {
        try await place.holding { try await body(self) }
    }

    /// Gives the lock to the next who waits for it.
    public func unlock() async throws(EtcdError) { try await place.lease.revoke() }

    /// Returns when the lock is held no more or is about to expire, or when the task is cancelled.
    public func ended() async { await place.ended() }
}

extension Client {
    /// Waits for a lock, for as long as others have it. Programs with etcd's own client can share it.
    ///
    /// `timeToLive`: how long others wait if this program dies.
    public func lock(_ name: Bytes, timeToLive: Duration = .seconds(60)) async throws(EtcdError) -> Lock {
        Lock(place: try await Queue(self, name).enter("", timeToLive: timeToLive))
    }

    /// Takes a lock if it is free, and returns nil otherwise.
    public func tryLock(_ name: Bytes, timeToLive: Duration = .seconds(60)) async throws(EtcdError) -> Lock? {
        do throws(EtcdError) {
            return Lock(place: try await Queue(self, name).enterIfEmpty(timeToLive: timeToLive))
        } catch {
            if error.message == EtcdError.locked.message { return nil }
            throw error
        }
    }

    /// Waits for a lock, and runs `body` under it as `Lock.run` does.
    public func withLock<Result>(
        _ name: Bytes, timeToLive: Duration = .seconds(60), isolation: isolated (any Actor)? = #isolation,
        _ body: (Lock) async throws -> Result
    ) async throws -> Result {
        try await lock(name, timeToLive: timeToLive).run(body)
    }
}
