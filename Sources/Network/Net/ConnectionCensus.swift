import Synchronization

/// Who holds the accepted connections of a `ConnectionBudget`, at all ports and on all event loops.
package final class ConnectionCensus: Sendable {
    private let counts = Mutex<[String: Int]>([:])
    private let lastShortage = Mutex<MonotonicTime?>(nil)
    private let idleCounts = Mutex<[ObjectIdentifier: (address: String, count: Int, expiry: MonotonicTime)]>(
        [:])

    package func add(_ address: String) { counts.withLock { $0[address, default: 0] += 1 } }

    package func remove(_ address: String) {
        counts.withLock { counts in counts[address] = counts[address].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }

    /// The address with the most connections.
    package var largestHolder: String? { counts.withLock { $0.max { $0.value < $1.value }?.key } }

    /// Notes how many connections of an address are idle at one server. That counts until `expiry`.
    package func noteIdle(_ count: Int, of address: String, at server: AnyObject, expiry: MonotonicTime) {
        let server = ObjectIdentifier(server)
        idleCounts.withLock { $0[server] = (address, count, expiry) }
    }

    /// Whether more than half of all connections of an address are known to be idle. One server cannot tell
    /// that, because chance may have given it all the idle ones.
    package func isMostlyIdle(_ address: String, at now: MonotonicTime) -> Bool {
        let notes = idleCounts.withLock { $0.values.filter { $0.address == address && now < $0.expiry } }
        return notes.reduce(0) { $0 + $1.count } > counts.withLock { $0[address] ?? 0 } / 2
    }

    func noteShortage(at now: MonotonicTime) { lastShortage.withLock { $0 = now } }

    /// Whether a new connection waits at any port. Its listener notes that again after each pause.
    package func isShort(at now: MonotonicTime) -> Bool {
        lastShortage.withLock { $0 }.map { now - $0 <= NetLimits.acceptPause * 3 } ?? false
    }
}
