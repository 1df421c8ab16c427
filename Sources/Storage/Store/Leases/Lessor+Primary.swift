import Synchronization

/// The methods for leaders and for the event loops.
extension Lessor {
    /// The result of a keep-alive.
    package enum Renewal: Sendable, Equatable {
        /// The full TTL runs again, in seconds.
        case renewed(ttl: Int64)
        /// A checkpoint of 0 for this lease has to be applied before it is renewed. Otherwise a new leader
        /// would start from the old remaining time.
        case needsCheckpointReset
        /// The lease has expired and is being revoked. The answer is a TTL of 0 when it is gone.
        case expired
        /// There is no such lease, or it is retired. Its holder has to get a new one.
        case notFound
        case notPrimary
    }

    /// Has to be called at every tick of every event loop, unless renewals wait for entries that are not
    /// being applied. The time in which a loop does not call it hardly counts against leases (`LeaseClock`).
    package func serves(loop: Int, at now: Duration) {
        state.withLock { $0.clock.report(loop: loop, at: now) }
    }

    package func renew(id: Int64, at now: Duration) -> Renewal {
        state.withLock { state in
            guard state.isPrimary else { return .notPrimary }
            guard let lease = state.leases[id], !lease.isRetired else { return .notFound }
            let now = state.clock.time(at: now)
            if let expiry = lease.expiry, expiry <= now { return .expired }
            if lease.remainingTTL > 0 { return .needsCheckpointReset }
            state.setExpiry(id, to: now + .seconds(lease.fullTTL))
            return .renewed(ttl: lease.fullTTL)
        }
    }

    /// The answer of LeaseTimeToLive.
    package struct TimeToLive: Sendable, Equatable {
        /// Whole seconds, truncated; negative past the expiry; very large when not primary.
        package var remaining: Int64
        package var granted: Int64
        /// Empty unless asked for; in no order.
        package var keys: [[UInt8]]

        package init(remaining: Int64, granted: Int64, keys: [[UInt8]]) {
            self.remaining = remaining
            self.granted = granted
            self.keys = keys
        }
    }

    /// Nil for an unknown lease.
    package func timeToLive(id: Int64, wantsKeys: Bool, at now: Duration) -> TimeToLive? {
        var found = state.withLock { state in
            let now = state.clock.time(at: now)
            return state.timeToLive(id, at: now)
        }
        if wantsKeys { found?.keys = keys(of: id) }
        return found
    }

    /// The state of a lease as a leader knows it.
    package enum Standing: Sendable, Equatable {
        case lives(TimeToLive)
        case notFound
        /// This member is not the leader, which alone knows the remaining time.
        case notPrimary
    }

    package func standing(of id: Int64, wantsKeys: Bool, at now: Duration) -> Standing {
        // The keys come first: those of a lease that is being revoked are gone, and so is the lease then.
        let keys = wantsKeys ? keys(of: id) : []
        return state.withLock { state in
            guard state.isPrimary else { return .notPrimary }
            let now = state.clock.time(at: now)
            guard var found = state.timeToLive(id, at: now) else { return .notFound }
            found.keys = keys
            return .lives(found)
        }
    }

    /// Returns `found` with the present keys of the lease, or nil if that is gone.
    package func addingKeys(of id: Int64, to found: TimeToLive) -> TimeToLive? {
        // The keys come first, as above.
        let whole = TimeToLive(remaining: found.remaining, granted: found.granted, keys: keys(of: id))
        return exists(id: id) ? whole : nil
    }

    /// The ids of all leases in the order in which they expire. On a member that does not lead they are
    /// ascending.
    package func leases() -> [Int64] {
        // A renewal meanwhile copies one shard.
        let all = state.withLock { $0.leases }.map { (id: $0.key, expiry: $0.value.expiry) }
        let forever = Duration.seconds(Int64.max / 2)
        return all.sorted { ($0.expiry ?? forever, $0.id) < ($1.expiry ?? forever, $1.id) }.map(\.id)
    }

    package var leaseCount: Int { state.withLock { $0.leases.count } }

    package var isPrimary: Bool { state.withLock { $0.isPrimary } }

    /// Keys attached to a lease, in no order.
    package func keys(of id: Int64) -> [[UInt8]] {
        attached.withLock { $0.leases[id]?.keys }?.map(\.bytes) ?? []
    }

    package func keyCount(of id: Int64) -> Int { attached.withLock { $0.leases[id]?.keys.count ?? 0 } }

    /// Whether all keys of a lease lie in `intervals`. Asking again costs no second look at each key.
    func areKeys(of id: Int64, within intervals: KeyIntervals) -> Bool {
        if let known = attached.withLock({ $0.leases[id]?.isKnownToLie(within: intervals) }) { return known }
        // While this copy lives, a new key makes the lease copy all the others.
        guard let lease = attached.withLock({ $0.leases[id] }) else { return true }
        let outlier = lease.keys.first { !intervals.contain(key: $0.bytes) }
        attached.withLock { $0.leases[id]?.remember(outlier, of: intervals, asOf: lease.insertions) }
        return outlier == nil
    }

    /// Two keys between which, inclusively, all keys of a lease lie. Nil if it has none.
    func keyBounds(of id: Int64) -> (lowest: [UInt8], highest: [UInt8])? {
        attached.withLock { $0.leases[id].flatMap { $0.keys.isEmpty ? nil : $0.bounds } }
    }

    /// Makes this lessor primary. Every lease gets its whole time again, or what the last checkpoint left,
    /// and `extra` on top for the election, during which clients could not renew.
    ///
    /// With many leases at most 750 expire in any second. 1,000 a second can be revoked, so that the cluster
    /// has time for other work.
    package func promote(extending extra: Duration, at now: Duration) {
        state.withLock { state in
            let now = state.clock.time(at: now)
            (state.isPrimary, state.primarySince) = (true, now)
            var spread = ExpirySpread(
                of: state.leases.lazy.map(\.value.effectiveTTL), count: state.leases.count)
            let (start, pause) = (now + extra, state.checkpointPause(at: now, interval: checkpointInterval))
            var (expiries, checkpoints) = ([DueQueue.Item](), [DueQueue.Item]())
            expiries.reserveCapacity(state.leases.count)
            state.leases.updateEach { id, lease in
                let expiry = start + .seconds(spread.seconds(for: lease.effectiveTTL))
                (lease.expiry, lease.queuedExpiry) = (expiry, expiry)
                expiries.append(DueQueue.Item(due: expiry, id: id))
                lease.queuedCheckpoint =
                    lease.needsCheckpoint(after: pause, checkpointInterval) ? now + pause : nil
                if let due = lease.queuedCheckpoint { checkpoints.append(DueQueue.Item(due: due, id: id)) }
            }
            (state.expiries, state.checkpoints) = (DueQueue(expiries), DueQueue(checkpoints))
        }
    }

    /// Makes this lessor no longer primary: leases do not expire here any more, and no checkpoints are made.
    package func demote() {
        state.withLock { state in
            guard exchange(&state.isPrimary, with: false) else { return }
            state.hurriesCheckpoints = state.lastLook - state.primarySince < checkpointInterval
            (state.expiries, state.checkpoints) = (DueQueue(), DueQueue())
            state.leases.updateEach { ($1.expiry, $1.queuedExpiry, $1.queuedCheckpoint) = (nil, nil, nil) }
        }
    }

    /// Returns up to `limit` expired leases, which the caller revokes through the log. A lease whose
    /// revocation is not applied is returned again after `revokeRetryInterval`.
    package func expired(at now: Duration, limit: Int = Lessor.expiredBatchMax) -> [Int64] {
        state.withLock { state in
            let now = state.clock.time(at: now)
            var ids: [Int64] = []
            while ids.count < limit, let item = state.expiries.popDue(at: now) {
                guard var lease = state.leases[item.id], lease.queuedExpiry == item.due,
                    let expiry = lease.expiry
                else { continue }
                let isExpired = expiry <= now
                let next = isExpired ? now + revokeRetryInterval : expiry
                lease.queuedExpiry = next
                state.leases[item.id] = lease
                state.expiries.insert(item.id, due: next)
                if isExpired { ids.append(item.id) }
            }
            return ids
        }
    }

    /// Has to be called when the revocation of an expired lease was refused, for example while the leadership
    /// is transferred. `expired` returns the lease again after `refusedRetryInterval`.
    package func revokeRefused(id: Int64, at now: Duration) {
        state.withLock { state in
            let now = state.clock.time(at: now)
            guard state.isPrimary, let lease = state.leases[id], let expiry = lease.expiry, expiry <= now
            else { return }
            let next = now + Lessor.refusedRetryInterval
            state.leases[id]?.queuedExpiry = next
            state.expiries.insert(id, due: next)
        }
    }

    /// Returns up to `limit` leases that are due for a checkpoint, with their remaining time in seconds,
    /// rounded up.
    package func dueCheckpoints(
        at now: Duration, limit: Int = Lessor.checkpointBatchMax
    ) -> [(id: Int64, remainingTTL: Int64)] {
        state.withLock { state in
            let now = state.clock.time(at: now)
            state.lastLook = now
            var due: [(id: Int64, remainingTTL: Int64)] = []
            while due.count < limit, let item = state.checkpoints.popDue(at: now) {
                guard let lease = state.leases[item.id], lease.queuedCheckpoint == item.due,
                    let expiry = lease.expiry, expiry > now
                else { continue }
                let left = (expiry - now).components
                let remaining = left.seconds + (left.attoseconds > 0 ? 1 : 0)
                // Applying the checkpoint sets a new time; this one is for a proposal that gets lost.
                state.scheduleCheckpoint(item.id, at: now, interval: checkpointInterval)
                if remaining < lease.fullTTL {
                    due.append((item.id, remaining))
                } else if lease.remainingTTL > 0 {
                    due.append((item.id, 0))
                }
                // Else renewed a moment ago: nothing would be lost yet.
            }
            return due
        }
    }
}
