import Backend
import Glibc
import Pacing
import Synchronization
import Testing

@testable import MVCC

@Suite struct ReadWriteLockTests {
    @Test func `a writer that waits comes between two holds of one that goes on`() {
        let lock = ReadWriteLock()
        let isHeld = Atomic(false)
        let order = Mutex<[String]>([])
        let waiting: @Sendable () -> Void = {
            while !isHeld.load(ordering: .acquiring) { sched_yield() }
            lock.write { order.withLock { $0.append("waiting") } }
        }
        beside(threads: 1, waiting) {
            lock.write {
                isHeld.store(true, ordering: .releasing)
                while !lock.hasWaitingWriter { sched_yield() }
            }
            lock.writeAfterOthers { order.withLock { $0.append("again") } }
        }
        #expect(order.withLock { $0 } == ["waiting", "again"])
    }
}
