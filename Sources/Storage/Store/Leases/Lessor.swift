import Invariants
import Synchronization

/// Keeps all leases and the keys attached to them, and on the leader the times at which they expire.
///
/// It has no clock: callers pass monotonic time, a `Duration` since an origin that is the same for all calls.
/// The apply thread grants, revokes, attaches and checkpoints. The event loops renew and read, and one of
/// them asks for expired leases. Only the lessor of the leader, the primary, knows expiries; on other members
/// a lease ends when its revocation is applied.
///
/// The caller stores the leases: it writes `LeaseRecord`s into the bucket `lease`.
package final class Lessor: Sendable {
    /// The most expired leases that one call returns: with a call each 100 ms they are 1,000 per second, as
    /// in etcd.
    package static let expiredBatchMax = 100
    /// The most leases that one call returns for a checkpoint: 2,000 per second.
    package static let checkpointBatchMax = 200
    /// Above this many leases a promotion spreads their expiries.
    static let spreadThreshold = 1000
    /// A promotion lets at most this many leases fall due in any one second.
    static let spreadPerSecond = 750
    static let refusedRetryInterval: Duration = .milliseconds(500)
    package static let ttlMax: Int64 = 9_000_000_000

    /// The least TTL that is stored, in seconds: `minimumTTL` at the default flags. It does not depend on the
    /// flags of this member, because all members must store the same.
    static let storedMinimumTTL: Int64 = 2

    /// The least TTL in seconds: the longest time that a change of the leader can take, rounded up. It
    /// depends on the flags of this member. A smaller TTL is raised to it before the lease is proposed, and a
    /// primary lets no lease expire sooner.
    package let minimumTTL: Int64
    /// Leases with more than this left are checkpointed this often.
    package let checkpointInterval: Duration
    /// After this time an expired lease whose revocation was not applied is returned again.
    package let revokeRetryInterval: Duration

    /// The keys that a revocation detaches under one hold of their lock: some 100 us.
    static let detachedKeysMax = 1024

    let state: Mutex<LessorState>
    /// Never locked together with `state`.
    let attached = Mutex(LeaseKeys())

    package init(
        minimumTTL: Int64, checkpointInterval: Duration = .seconds(300),
        revokeRetryInterval: Duration = .seconds(7)
    ) {
        invariant(minimumTTL > 0, "The shortest time to live of a lease must be above 0 seconds.")
        self.minimumTTL = minimumTTL
        self.checkpointInterval = checkpointInterval
        self.revokeRetryInterval = revokeRetryInterval
        state = Mutex(LessorState())
    }

    /// The minimum TTL in seconds for an election timeout: 1.5 times it, rounded up.
    package static func minimumTTL(electionTicks: Int, heartbeatMilliseconds: Int) -> Int64 {
        Int64((3 * electionTicks / 2 * heartbeatMilliseconds + 999) / 1000)
    }

    // Applying.

    /// Creates a lease and returns the record that the caller has to store.
    ///
    /// Throws `leaseTTLTooLarge`, `leaseExists`, and `leaseNotFound` for the id 0.
    package func grant(
        id: Int64, ttl: Int64, at now: Duration
    ) throws(StoreError) -> LeaseRecord {
        guard id != 0 else { throw .leaseNotFound }
        guard ttl <= Lessor.ttlMax else { throw .leaseTTLTooLarge }
        let granted = max(ttl, Lessor.storedMinimumTTL)
        let isNew = state.withLock { state in
            guard state.leases[id] == nil else { return false }
            let now = state.clock.time(at: now)
            state.leases[id] = LeaseState(ttl: granted, shortest: minimumTTL)
            if state.isPrimary { state.refresh(id, at: now, checkpointInterval: checkpointInterval) }
            return true
        }
        guard isNew else { throw .leaseExists }
        attached.withLock { $0.leases[id] = LeaseKeys.Attached() }
        return LeaseRecord(id: id, ttl: granted)
    }

    /// Removes a lease and returns its keys in ascending order, which the caller has to delete. Throws
    /// `leaseNotFound`.
    package func revoke(id: Int64) throws(StoreError) -> [[UInt8]] {
        guard state.withLock({ $0.remove(id) }) else { throw .leaseNotFound }
        let lease = attached.withLock { $0.leases.removeValue(forKey: id) }
        let keys = Array(lease?.keys ?? [])
        for start in stride(from: 0, to: keys.count, by: Lessor.detachedKeysMax) {
            attached.withLock { attached in
                for key in keys[start...].prefix(Lessor.detachedKeysMax) { attached.leaseOfKey[key] = nil }
            }
        }
        return lease?.sorted ?? []
    }

    package func exists(id: Int64) -> Bool { state.withLock { $0.leases[id] != nil } }

    /// Has to be called for every put: attaches `key` to the lease `id` (0: none) and detaches it from any
    /// other.
    package func attach(_ key: borrowing RawSpan, to id: Int64) {
        attached.withLock { attached in
            if id == 0 && attached.leaseOfKey.isEmpty { return }
            attached.attach(key.copied(0..<key.byteCount), to: id)
        }
    }

    /// Has to be called when a key is deleted.
    package func detach(_ key: [UInt8]) {
        attached.withLock { attached in
            if !attached.leaseOfKey.isEmpty { attached.attach(key, to: 0) }
        }
    }

    /// Whether any key has a lease. If not, `detach` need not be called.
    package var hasAttachedKeys: Bool { attached.withLock { !$0.leaseOfKey.isEmpty } }

    /// Stores the remaining time of a checkpoint. Returns the changed record, or nil for an unknown lease.
    package func checkpoint(id: Int64, remainingTTL: Int64, at now: Duration) -> LeaseRecord? {
        state.withLock { state in
            guard var lease = state.leases[id] else { return nil }
            lease.remainingTTL = remainingTTL
            lease.queuedCheckpoint = nil
            state.leases[id] = lease
            if state.isPrimary {
                let now = state.clock.time(at: now)
                state.scheduleCheckpoint(id, at: now, interval: checkpointInterval)
                state.correctCheckpoint(id, at: now)
            }
            return lease.record(id)
        }
    }

    /// Lets no present lease be renewed again, and returns their records by ascending id.
    ///
    /// Each has its whole TTL once more, because its holder may have renewed it just before the loss.
    package func retireAll() -> [LeaseRecord] {
        state.withLock { state in
            state.leases.updateEach { ($1.isRetired, $1.remainingTTL) = (true, 0) }
            return state.leases.map { $0.value.record($0.key) }
        }
        .sorted { $0.id < $1.id }
    }

    /// Replaces everything by the leases and attached keys of a database. A key whose lease does not exist
    /// gets none.
    package func restore(_ records: [LeaseRecord], attached: [(key: [UInt8], lease: Int64)]) {
        var keys = LeaseKeys()
        for record in records { keys.leases[record.id] = LeaseKeys.Attached() }
        for (key, lease) in attached where keys.leases[lease] != nil { keys.attach(key, to: lease) }
        self.attached.withLock { [keys] in $0 = keys }
        state.withLock { state in
            state = LessorState(clock: state.clock)
            for record in records {
                state.leases[record.id] = LeaseState(
                    ttl: record.ttl, shortest: minimumTTL, remainingTTL: record.remainingTTL,
                    isRetired: record.isRetired)
            }
        }
    }
}
