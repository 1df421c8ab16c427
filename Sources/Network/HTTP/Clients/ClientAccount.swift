import Invariants
import Net
import Scheduling

/// Counts what one connection costs, or one call from within the process. Its `ClientLedger` adds that to the
/// client's record about once a second, so a request touches no table.
package final class ClientAccount {
    /// What is not in the record yet.
    var usage = ClientUsage()
    /// What it holds and waits for.
    package let share: Share
    /// The address with the port.
    package let remote: String
    let ledger: ClientLedger
    private(set) var record: ClientRecord
    /// Nil for a call from within the process, and after the connection has ended.
    var session: HTTP2ServerSession?
    /// The connection, until it has ended.
    var host: (any SessionHost)?
    /// The calls that are in the record.
    private(set) var settledCalls = 0
    /// Its part of the time of the last seconds, by which the busiest connection of a client is found.
    var recentTime = 0.0
    /// What decides its part in the time for watches since the last report, besides `usage` and open watches.
    /// The unit is a byte that was sent.
    var watchWeight = 0
    private var isOpen = true

    init(_ ledger: ClientLedger, number: Int, remote: String, record: ClientRecord) {
        self.ledger = ledger
        share = Share(ledger.scheduler, number: number, client: record.share)
        self.remote = remote
        self.record = record
        record.accounts += 1
    }

    package var name: ClientName { record.name }

    /// Unique among the accounts and records of the ledger.
    package var number: Int { share.number }

    /// When the connection was last found without unread answers.
    private var lastDrained = MonotonicTime(nanoseconds: 0)

    /// Whether its client has taken next to nothing for `HTTPLimits.stallTimeout`, although it had answers
    /// to read. It has to be asked at every tick while a call waits.
    package func hasStoppedReading() -> Bool {
        guard let session else { return false }
        if session.unsentBytes == 0 { lastDrained = session.now }
        return session.now >= max(session.lastProgress, lastDrained) + session.limits.stallTimeout
    }

    /// From now on the connection counts for this user, and so does what it has cost in the last second
    /// without one.
    package func identify(user: [UInt8]) {
        let isUser = record.name.kind == .user
        guard !isUser || record.name.bytes != user, isOpen, !user.isEmpty else { return }
        if isUser { settle() }
        record.accounts -= 1
        record = ledger.record(for: ClientName(.user, user))
        record.accounts += 1
        share.move(to: record.share)
    }

    package func countCall() { usage.calls += 1 }

    package func countRefusal() { usage.refusals += 1 }

    /// Keeps its part in the time for watches until the next report, which may come after its end.
    package func countEnded(watches: Int) {
        if watches == 0 { return }
        watchWeight += watches * ClientLedger.watchBytes
        ledger.formerWatchers[number] = self
    }

    /// Notes that its watches read old or large revisions, which takes time before anything is sent.
    package func countCatchingUp() { watchWeight += 1 << 20 }

    /// Counts the work of the event loop up to `end`, as far as nobody else was charged for it.
    package func charge(until end: MonotonicTime) { usage.time += ledger.lap(until: end) }

    /// Counts the work of another thread, which may end after the connection.
    package func charge(_ time: Duration) {
        usage.time += time.saturatedNanoseconds
        if !isOpen { settle() }
    }

    /// Moves the counts to the record.
    func settle() {
        recentTime += usage.time.value
        watchWeight += usage.sentBytes
        settledCalls += usage.calls
        record.add(usage, remote: remote, weight: recentTime)
        usage = ClientUsage()
    }

    func close() {
        guard isOpen else { return }
        isOpen = false
        (session, host) = (nil, nil)
        settle()
        record.accounts -= 1
        ledger.forget(self)
    }
}

/// What one client has cost on one event loop.
final class ClientRecord {
    let name: ClientName
    let share: ClientShare
    /// The number of open accounts that count for it.
    var accounts = 0
    private(set) var total = ClientUsage()
    private var present = ClientUsage()
    private var previous = ClientUsage()
    /// The address of its busiest connection.
    private(set) var remote = ""
    private var remoteWeight = 0.0

    init(_ name: ClientName, number: Int) {
        self.name = name
        share = ClientShare(number: number)
    }

    /// The usage in the present period and the one before.
    var recent: ClientUsage {
        var sum = previous
        sum += present
        return sum
    }

    func add(_ usage: ClientUsage, remote: String, weight: Double) {
        total += usage
        present += usage
        if weight >= remoteWeight { (self.remote, remoteWeight) = (remote, weight) }
    }

    func beginPeriod() {
        (previous, present) = (present, ClientUsage())
        remoteWeight /= 2
    }

    func isBusier(than other: ClientRecord) -> Bool {
        (recent.time.value, total.time.value) > (other.recent.time.value, other.total.time.value)
    }
}
