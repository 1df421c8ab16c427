/// One lease, without its id.
struct LeaseState {
    /// Granted, in seconds, as every member stores it.
    let ttl: Int64
    /// This member's `Lessor.minimumTTL`.
    let shortest: Int64
    /// As the last checkpoint said, in seconds; 0: none since the last renewal.
    var remainingTTL: Int64 = 0
    /// See `LeaseRecord.isRetired`.
    var isRetired = false
    /// Nil: for ever (not primary).
    var expiry: Duration?
    /// When the entry of the expiry queue that holds for this lease falls due.
    var queuedExpiry: Duration?
    /// When the entry of the checkpoint queue that holds for this lease falls due.
    var queuedCheckpoint: Duration?
    var holder: LeaseHolder?
    /// When `holder` was last heard of, in milliseconds.
    var heldAt: Int64 = 0

    func record(_ id: Int64) -> LeaseRecord {
        LeaseRecord(id: id, ttl: ttl, remainingTTL: remainingTTL, isRetired: isRetired)
    }

    mutating func hold(by holder: LeaseHolder, at now: Duration) {
        let (seconds, attoseconds) = now.components
        (self.holder, heldAt) = (holder, seconds * 1000 + attoseconds / 1_000_000_000_000_000)
    }

    /// What is left after a leader change: the checkpointed rest, else everything.
    var effectiveTTL: Int64 { remainingTTL > 0 ? remainingTTL : fullTTL }

    /// What a renewal gives.
    var fullTTL: Int64 { max(ttl, shortest) }

    func needsCheckpoint(after pause: Duration, _ interval: Duration) -> Bool {
        .seconds(fullTTL) > interval && .seconds(effectiveTTL) > pause
    }

    /// Returns true if the lease needs a new entry in the expiry queue. A later expiry is noticed when the
    /// queued entry falls due.
    mutating func setExpiry(_ time: Duration) -> Bool {
        expiry = time
        if let queuedExpiry, queuedExpiry <= time { return false }
        queuedExpiry = time
        return true
    }
}

/// What the lessor's lock protects. Its times are those of `clock`.
///
/// Invariant: while primary every lease has an expiry and one queue entry due no later than it.
struct LessorState {
    var leases = ShardedDictionary<Int64, LeaseState>()
    var clock = LeaseClock()
    var isPrimary = false
    var expiries = DueQueue()
    var checkpoints = DueQueue()
    var primarySince = Duration.zero
    /// When this member has last looked for checkpoints that are due.
    var lastLook = Duration.zero
    /// Whether its last time as primary ended before any checkpoint was due. Each leader starts the leases
    /// anew, so among such leaders they would never end. Checkpoints then begin soon, at doubling intervals.
    var hurriesCheckpoints = false

    private static let hurriedIntervalMin = Duration.seconds(5)

    /// False if there is no such lease.
    mutating func remove(_ id: Int64) -> Bool {
        guard leases.removeValue(forKey: id) != nil else { return false }
        expiries.dropStale(leaseCount: leases.count) { [leases] in leases[$0]?.queuedExpiry }
        checkpoints.dropStale(leaseCount: leases.count) { [leases] in leases[$0]?.queuedCheckpoint }
        return true
    }

    /// Without its keys.
    func timeToLive(_ id: Int64, at now: Duration) -> Lessor.TimeToLive? {
        guard let lease = leases[id] else { return nil }
        // Go's longest duration, in whole seconds: what etcd shows for "for ever".
        let remaining = lease.expiry.map { ($0 - now).components.seconds } ?? 9_223_372_036
        return Lessor.TimeToLive(remaining: remaining, granted: lease.fullTTL, keys: [])
    }

    /// Starts the lease's time again at `now`.
    mutating func refresh(_ id: Int64, at now: Duration, checkpointInterval: Duration) {
        guard let lease = leases[id] else { return }
        setExpiry(id, to: now + .seconds(lease.effectiveTTL))
        scheduleCheckpoint(id, at: now, interval: checkpointInterval)
    }

    mutating func setExpiry(_ id: Int64, to expiry: Duration) {
        if leases[id]?.setExpiry(expiry) == true { expiries.insert(id, due: expiry) }
    }

    /// A checkpoint says less than the lease has left when it was renewed while the checkpoint was under way:
    /// the next leader would end it early. What holds now is then written at once.
    mutating func correctCheckpoint(_ id: Int64, at now: Duration) {
        guard let lease = leases[id], lease.remainingTTL > 0, let expiry = lease.expiry,
            expiry - now > .seconds(lease.remainingTTL)
        else { return }
        leases[id]?.queuedCheckpoint = now
        checkpoints.insert(id, due: now)
    }

    /// The time until the next checkpoint of a lease.
    func checkpointPause(at now: Duration, interval: Duration) -> Duration {
        hurriesCheckpoints ? min(interval, max(now - primarySince, Self.hurriedIntervalMin)) : interval
    }

    mutating func scheduleCheckpoint(_ id: Int64, at now: Duration, interval: Duration) {
        let pause = checkpointPause(at: now, interval: interval)
        guard leases[id]?.needsCheckpoint(after: pause, interval) == true else { return }
        let due = now + pause
        leases[id]?.queuedCheckpoint = due
        checkpoints.insert(id, due: due)
    }
}
