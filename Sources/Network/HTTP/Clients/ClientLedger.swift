import Invariants
import Net
import Scheduling

/// What one client costs on one event loop, as of the last `ClientLedger.report`.
package struct ClientReport: Sendable {
    package var name: ClientName
    /// The address and port of its busiest connection.
    package var remote: String
    package var connections: Int
    package var watches = 0
    package var heldBytes = 0
    package var total: ClientUsage
    /// The usage within the last `recentTime`.
    package var recent: ClientUsage
    package var recentTime: Duration
}

/// One open connection, as of the last `ClientLedger.connections`.
package struct ConnectionReport: Sendable {
    package var client: ClientName
    package var remote: String
    package var commonName: [UInt8]?
    package var security: PeerSecurity?
    package var calls: Int
    package var watches: Int

    /// Those that could not connect again come first, and then those whose certificate ends soonest.
    fileprivate var urgency: Int64 {
        security?.refusal != nil
            ? .min : security?.formerAuthority != nil ? .min + 1 : security?.expiry ?? .max
    }
}

/// Counts what the clients of one event loop cost. It belongs to the thread of that loop.
///
/// Time is counted in laps: whoever is charged pays for the time since the last charge, or since the pass
/// began. A small request is charged with the clock reading that ends its call; the clock is read for that
/// purpose only after large reads and writes. So the little time for reading a small write may go to the next
/// client that is charged in the same pass.
package final class ClientLedger {
    /// The number of clients without a connection that are remembered, and the number of clients in a report.
    /// The busiest ones are kept.
    package static let clientsMax = 256
    package static let connectionsMax = 1024
    /// A watch that gets no event costs about as much as an event of this size.
    static let watchBytes = 64
    /// "Recent" is the present period and the one before.
    private static let period: Duration = .seconds(5)

    package let scheduler: Scheduler
    /// Nil where sessions run without an event loop.
    package var loop: EventLoop?
    /// The connections that have claims, small or grown windows, or are not read.
    var sessions: [HTTP2ServerSession] = []
    var bodies: [BodyBackpressure] = []
    private var accounts: [Int: ClientAccount] = [:]
    private var records: [ClientName: ClientRecord] = [:]
    /// The number of records at which those without a connection are thinned out.
    private var recordsMax = 2 * ClientLedger.clientsMax
    private var lastNumber = 0
    private var lapBegan: MonotonicTime
    private var periodBegan: MonotonicTime
    private var recentBegan: MonotonicTime
    /// The time for delivering events, which is shared out among the connections with watches.
    private var watchTime = LifetimeSum()
    /// The accounts whose watches have ended since the last report, by number.
    var formerWatchers: [Int: ClientAccount] = [:]

    package init(limits: ServingLimits = ServingLimits(), now: MonotonicTime) {
        scheduler = Scheduler(limits)
        (lapBegan, periodBegan, recentBegan) = (now, now, now)
    }

    /// The number of clients that are remembered.
    var count: Int { records.count }

    func open(remote: String, commonName: [UInt8]?) -> ClientAccount {
        let record = record(for: ClientName(remote: remote, commonName: commonName))
        lastNumber += 1
        let account = ClientAccount(self, number: lastNumber, remote: remote, record: record)
        accounts[account.number] = account
        return account
    }

    func forget(_ account: ClientAccount) { accounts[account.number] = nil }

    func record(for name: ClientName) -> ClientRecord {
        if let known = records[name] { return known }
        if records.count >= recordsMax {
            let absent = records.values.filter { $0.accounts == 0 }.sorted { $0.isBusier(than: $1) }
            for record in absent.dropFirst(Self.clientsMax) { records[record.name] = nil }
            recordsMax = 2 * max(records.count, Self.clientsMax)
        }
        lastNumber += 1
        let record = ClientRecord(name, number: lastNumber)
        records[name] = record
        return record
    }

    /// Returns the nanoseconds of the lap that ends now.
    func lap(until end: MonotonicTime) -> Int64 {
        let began = max(lapBegan, loop?.now ?? lapBegan)
        lapBegan = max(end, began)
        return lapBegan.nanoseconds - began.nanoseconds
    }

    /// Counts the work up to `end` as the delivery of events.
    package func chargeWatches(until end: MonotonicTime) { watchTime += lap(until: end) }

    /// Settles all accounts and returns the busiest clients. `watches` has the number of watches by
    /// `ClientAccount.number`.
    package func report(watches: [Int: Int], now: MonotonicTime) -> [ClientReport] {
        shareWatchTime(watches)
        var open: [Int: Int] = [:]
        for account in accounts.values {
            account.settle()
            account.watchWeight = 0
            open[account.share.client.number, default: 0] += watches[account.number] ?? 0
        }
        if now - periodBegan >= Self.period { beginPeriod(now) }
        let busiest = records.values.filter { $0.accounts > 0 || $0.total.calls > 0 }
            .sorted { $0.isBusier(than: $1) }
        return busiest.prefix(Self.clientsMax).map { record in
            ClientReport(
                name: record.name, remote: record.remote, connections: record.accounts,
                watches: open[record.share.number] ?? 0, heldBytes: record.share.held.bytes,
                total: record.total, recent: record.recent, recentTime: now - recentBegan)
        }
    }

    /// Returns up to `connectionsMax` of the open connections, and the number of all. It has to follow
    /// `report`.
    package func connections(watches: [Int: Int]) -> (listed: [ConnectionReport], count: Int) {
        var all: [ConnectionReport] = accounts.values.compactMap { account in
            guard let host = account.host else { return nil }
            return ConnectionReport(
                client: account.name, remote: account.remote, commonName: host.peerCommonName,
                security: host.peerSecurity(), calls: account.settledCalls,
                watches: watches[account.number] ?? 0)
        }
        if all.count <= Self.connectionsMax { return (all, all.count) }
        let order = all.indices.map { (all[$0].urgency, -all[$0].calls, $0) }.sorted(by: <)
        all = order.prefix(Self.connectionsMax).map { all[$0.2] }
        return (all, order.count)
    }

    /// An event costs about as much as its bytes.
    private func shareWatchTime(_ watches: [Int: Int]) {
        var watchers = formerWatchers
        formerWatchers = [:]
        for number in watches.keys { watchers[number] = accounts[number] ?? watchers[number] }
        let weights = watchers.values.map { account in
            let open = watches[account.number, default: 0] * Self.watchBytes
            return (account, Double(account.usage.sentBytes + account.watchWeight + open))
        }
        let sum = weights.reduce(1) { $0 + $1.1 }
        for (account, weight) in weights {
            account.charge(.nanoseconds(Int64(watchTime.value * weight / sum)))
        }
        watchTime = LifetimeSum()
    }

    private func beginPeriod(_ now: MonotonicTime) {
        (recentBegan, periodBegan) = (periodBegan, now)
        for record in records.values { record.beginPeriod() }
        for account in accounts.values { account.recentTime /= 2 }
    }
}

/// Drives the scheduler, and the connections that it holds back.
extension ClientLedger {
    var unreservedBytesMax: Int { scheduler.limits.unreservedRequestBytesMax }

    private func exceeds(_ resource: Resource, times factor: Int = 1) -> Bool {
        scheduler.held[resource] > factor * scheduler.limits.room(for: resource)
    }

    /// True while connections with many requests under way are not read.
    var isFullOfRequests: Bool { exceeds(.smallRequests) || exceeds(.largeRequests) }

    /// True while that also holds in the middle of a large message.
    var isOverfullOfRequests: Bool { exceeds(.smallRequests, times: 2) }

    /// True while connections whose requests wait for room may send no more.
    var isCrowded: Bool { exceeds(.waitingRequests) }

    /// Runs the tasks that can go on, and lets connections be read again. Has to be called in every pass.
    package func endOfPass(clock: () -> MonotonicTime) {
        scheduler.run { accounts[$0.number]?.charge(until: clock()) }
        for session in sessions where session.isHeldBack { session.pauseOrResume() }
    }

    /// Lets reservations lapse, and restores windows. Has to be called about every 100 ms.
    package func tick() {
        var stalledBytes = 0
        for session in sessions { session.tickMemory(stalledBytes: &stalledBytes) }
        sessions.removeAll { !$0.memory.isFollowed }
        bodies = bodies.filter { $0.tick() }
        loop?.readsLittle = sessions.contains { $0.memory.isPaused } || bodies.contains { $0.isWaiting }
        scheduler.tick()
    }
}
