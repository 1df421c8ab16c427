import CPlatform

/// The reads that go on later and have no view of the database meanwhile (`Selection.park`, `ReadPin`): their
/// revisions, and the time until which compaction keeps the records that they need.
struct ParkedReads {
    /// Identifies a parked selection or a pin.
    struct Ticket: Hashable {
        fileprivate var number: Int
    }

    /// Times are nanoseconds of the monotonic clock.
    private struct Read {
        var revision: Int64
        var latest: Int64
        var waitingSince: Int64?

        var until: Int64 { waitingSince.map { min(latest, $0 + Limits.parkedTime) } ?? latest }
    }

    private var reads: [Ticket: Read] = [:]
    private var last = 0

    /// Adds a read that waits for its client.
    mutating func add(revision: Int64) -> Ticket {
        let now = platform_monotonic_ns()
        let ticket = pin(revision: revision, now: now)
        setWaiting(true, ticket, now: now)
        return ticket
    }

    /// Adds a read that the member works on.
    mutating func pin(revision: Int64, now: Int64) -> Ticket {
        last += 1
        let ticket = Ticket(number: last)
        reads[ticket] = Read(revision: revision, latest: now + Limits.pinnedTime)
        return ticket
    }

    /// A read whose time is over does not get more.
    mutating func setWaiting(_ isWaiting: Bool, _ ticket: Ticket, now: Int64) {
        guard var read = reads[ticket], read.until > now else { return }
        read.waitingSince = isWaiting ? read.waitingSince ?? now : nil
        reads[ticket] = read
    }

    /// Has to be called when the client of a waiting read has taken a part of it.
    mutating func renew(_ ticket: Ticket) {
        let now = platform_monotonic_ns()
        if holds(ticket, now: now) { reads[ticket]?.waitingSince = now }
    }

    mutating func remove(_ ticket: Ticket) { reads[ticket] = nil }

    /// Whether the time of the read is not over.
    func holds(_ ticket: Ticket, now: Int64) -> Bool { reads[ticket].map { $0.until > now } ?? false }

    /// Whether one whose time is not over reads at a revision below this.
    func isNeeded(below revision: Int64) -> Bool {
        if reads.isEmpty { return false }
        let now = platform_monotonic_ns()
        return reads.values.contains { $0.revision < revision && $0.until > now }
    }
}
