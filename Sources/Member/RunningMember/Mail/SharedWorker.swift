import Synchronization

/// The worker of a thread, behind a lock: another thread may use it while its own thread does not.
///
/// The lock is held for a whole turn. Only the thread of the worker waits for it;
/// the other user gives up when it is taken (`workIfFree`).
package final class SharedWorker<Worker: ~Copyable>: Sendable {
    /// Locked for the time of a turn.
    private let worker: Mutex<Worker>

    package init(_ worker: consuming sending Worker) { self.worker = Mutex(worker) }

    /// Waits until the worker is free, then calls `body` with it.
    package func work<Result: Sendable>(_ body: (inout Worker) -> Result) -> Result {
        worker.withLock { body(&$0) }
    }

    /// Calls `body` with the worker if it is free. Otherwise does nothing and returns nil.
    package func workIfFree<Result: Sendable>(_ body: (inout Worker) -> Result) -> Result? {
        worker.withLockIfAvailable { body(&$0) }
    }
}
