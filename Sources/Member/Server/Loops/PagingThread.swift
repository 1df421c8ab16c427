import Backend
import Net
import Pacing
import RunningMember
import Synchronization

/// The thread of the `PageLoader`, which waits for the database's disk so that no event loop has to.
final class PagingThread: Sendable {
    let requests: PageRequests
    private let bell: Doorbell
    private let isStopping = Atomic(false)

    init() throws(NetError) {
        let bell = try Doorbell()
        (self.bell, requests) = (bell, PageRequests { bell.ring() })
    }

    /// Runs until `stop` is called. `locksPages` is --memory-mlock.
    func run(_ environment: Environment, pacer: Pacer, activity: Activity, locksPages: Bool) {
        let lockedSizeMax: (() -> PackedSize)? = locksPages ? { DatabaseMemory.lockedSizeMax() } : nil
        var loader = PageLoader(environment, requests, pacer: pacer, lockedSizeMax: lockedSizeMax) {
            PackedSize(DatabaseMemory.room(locksPages: locksPages))
        }
        while !isStopping.load(ordering: .acquiring) {
            bell.wait(timeout: activity.during { loader.step() })
        }
    }

    func stop() {
        isStopping.store(true, ordering: .releasing)
        bell.ring()
    }
}
