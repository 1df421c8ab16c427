import DequeModule
import HTTP
import Net
import Raft
import Replication

/// A check of health that waits until this member's WAL has `index`. A member whose disk hangs serves, but
/// must not pass for one that a quorum can count on.
struct WALWait {
    /// Nothing wakes an event loop for a sync, so it looks so often while something waits.
    fileprivate static let pollInterval = Duration.milliseconds(2)
    /// Further checks fail at once.
    fileprivate static let countMax = 4096

    let index: LogIndex
    let then: (_ isDurable: Bool) -> Void
}

extension EngineRequests {
    /// Calls `then` once the WAL has all that is applied by now, or with false when `Health` says that it
    /// hangs.
    func awaitWAL(then: @escaping (_ isDurable: Bool) -> Void) {
        guard walWaits.count < WALWait.countMax else { return then(false) }
        walWaits.append(WALWait(index: context.engine.status.applied, then: then))
        reviewWALWaits()
    }

    /// Has to be called in each pass while something waits.
    func reviewWALWaits() {
        let status = context.engine.status
        while let wait = walWaits.first, wait.index <= status.durable || status.health.hungDisk == .wal {
            walWaits.removeFirst().then(wait.index <= status.durable)
        }
        if !walWaits.isEmpty { responder.clients.loop?.beginPass(by: context.clock() + WALWait.pollInterval) }
    }
}
