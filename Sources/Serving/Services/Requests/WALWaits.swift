import DequeModule
import HTTP
import Net
import Raft
import Replication

/// The checks of health that wait until this member's WAL has what it has applied. A member whose disk hangs
/// serves, but must not pass for one that a quorum can count on.
struct WALWaits {
    private struct Wait {
        let index: LogIndex
        let deadline: MonotonicTime
        let then: (_ isDurable: Bool) -> Void
    }

    /// Nothing wakes an event loop for a sync, so it looks so often while something waits.
    static let pollInterval = Duration.milliseconds(2)
    /// Further checks fail at once.
    private static let countMax = 4096

    private var waits: Deque<Wait> = []

    var isEmpty: Bool { waits.isEmpty }

    fileprivate mutating func add(_ index: LogIndex, at now: MonotonicTime, _ then: @escaping (Bool) -> Void)
        -> Bool
    {
        guard waits.count < Self.countMax else { return false }
        waits.append(Wait(index: index, deadline: now + HealthProbe.diskTimeMax, then: then))
        return true
    }

    /// Takes out the oldest wait if it is over, and returns the call that ends it.
    fileprivate mutating func takeEnded(durable: LogIndex, at now: MonotonicTime) -> (() -> Void)? {
        guard let wait = waits.first, wait.index <= durable || wait.deadline <= now else { return nil }
        waits.removeFirst()
        return { wait.then(wait.index <= durable) }
    }
}

extension EngineRequests {
    /// Calls `then` once the WAL has all that is applied by now, or with false after
    /// `HealthProbe.diskTimeMax`.
    func awaitWAL(then: @escaping (_ isDurable: Bool) -> Void) {
        let status = context.engine.status
        if status.applied <= status.durable { return then(true) }
        if !walWaits.add(status.applied, at: context.clock(), then) { then(false) }
    }

    /// Ends the waits that are over at this time.
    func reviewWALWaits(at now: MonotonicTime) {
        let durable = context.engine.status.durable
        while let end = walWaits.takeEnded(durable: durable, at: now) { end() }
        if !walWaits.isEmpty { responder.clients.loop?.beginPass(by: now + WALWaits.pollInterval) }
    }
}
