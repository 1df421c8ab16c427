import Backend
import Synchronization

/// Lets one thread at a time write the database, for as long as its disk writes take. The locks of this
/// module are never held that long.
@safe final class WriterLock: Sendable {
    private let isLocked = Atomic(false)
    private let gate = Gate()

    /// Waits until no other thread holds it.
    func lock() {
        if tryLock() { return }
        gate.wait { tryLock() }
    }

    func unlock() {
        isLocked.store(false, ordering: .releasing)
        gate.announce()
    }

    private func tryLock() -> Bool { !isLocked.exchange(true, ordering: .acquiring) }
}
