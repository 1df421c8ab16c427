import Synchronization

/// Who holds the accepted connections of a `ConnectionBudget`, at all ports and on all event loops.
package final class ConnectionCensus: Sendable {
    private let counts = Mutex<[String: Int]>([:])
    private let lastShortage = Mutex<MonotonicTime?>(nil)

    package func add(_ address: String) { counts.withLock { $0[address, default: 0] += 1 } }

    package func remove(_ address: String) {
        counts.withLock { counts in counts[address] = counts[address].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }

    /// The address with the most connections.
    package var largestHolder: String? { counts.withLock { $0.max { $0.value < $1.value }?.key } }

    func noteShortage(at now: MonotonicTime) { lastShortage.withLock { $0 = now } }

    /// Whether a new connection waits at any port. Its listener notes that again after each pause.
    package func isShort(at now: MonotonicTime) -> Bool {
        lastShortage.withLock { $0 }.map { now - $0 <= NetLimits.acceptPause * 3 } ?? false
    }
}
