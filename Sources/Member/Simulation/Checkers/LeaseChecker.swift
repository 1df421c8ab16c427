/// Checks what the holders of leases and locks rely on: no lease ends by itself before the time that it was
/// last given has passed, and none is renewed after its end.
///
/// A client counts from the moment it sent a request. This also holds for a leader that was replaced and does
/// not know it yet, because it renews nothing before a quorum has confirmed that it leads. A lease may end
/// earlier by at most `skewPermille`, because clocks may run fast.
struct LeaseChecker {
    let skewPermille: UInt64

    private struct Lease {
        var ttl: Int64
        /// The lease must not end before this time.
        var validUntil: Moment
    }

    private var leases: [Int64: Lease] = [:]
    /// When the end of each lease was decided.
    private var ends: [Int64: Moment] = [:]
    private(set) var renewals = 0

    init(skewPermille: UInt64) { self.skewPermille = skewPermille }

    /// A client was told that it has the lease for `ttl` seconds. It had asked at `asked`.
    mutating func given(_ lease: Int64, ttl: Int64, asked: Moment) {
        if ttl <= 0 { return }
        renewals += 1
        let until = asked + UInt64(ttl) * 1_000_000 * (1000 - skewPermille) / 1000
        let known = leases[lease]?.validUntil ?? .start
        leases[lease] = Lease(ttl: ttl, validUntil: max(known, until))
    }

    mutating func ended(_ lease: Int64, at now: Moment) { ends[lease] = now }

    /// The reason why a member must not tell a client that asked at `asked` that the lease lives; nil if it
    /// may.
    func verdict(onLifeOf lease: Int64, asked: Moment) -> String? {
        guard let end = ends[lease], end < asked else { return nil }
        return "is told that the lease lives, which ended \((asked - end) / 1000) ms before it asked"
    }

    /// The reason why the lease must not end by itself now; nil if it may.
    func verdict(onExpiryOf lease: Int64, at now: Moment) -> String? {
        guard let lease = leases[lease], now < lease.validUntil else { return nil }
        let early = (lease.validUntil - now) / 1000
        return "a lease of \(lease.ttl) s ends \(early) ms before the time it was given is over"
    }

    /// The time by which every lease must have ended if none is renewed any more. `longest` is in seconds.
    /// `slack` is for changes of the leader, each of which gives leases an election timeout more.
    func end(from now: Moment, longest: Int64, slack: UInt64) -> Moment {
        now + UInt64(longest) * 1_000_000 * (1000 + skewPermille) / 1000 + slack
    }
}
