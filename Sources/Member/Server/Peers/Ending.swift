import Glibc
import Logging
import Net
import Raft
import Store
import Synchronization

/// Ends a member that was removed from its cluster, by waking the main thread as a signal does. If it has
/// served clients its exit status is 0, so that systemd does not start it again. If it was removed while it
/// was down its exit status is 1, as when its own data say that it was removed.
final class Ending: Sendable {
    private let logger: Logger
    private let isRemovalSeen = Atomic(false)
    private let hasServed = Atomic(false)

    /// How long a removed member goes on. In this time the others apply the removal, and the client that
    /// asked this member for it gets its answer.
    private static let grace: Duration = .seconds(1)

    init(logger: Logger) { self.logger = logger }

    /// Whether the member ends because it was removed.
    var isRemoved: Bool { isRemovalSeen.load(ordering: .acquiring) }

    /// The exit status of the process if the member was removed.
    var exitStatus: Int32 { hasServed.load(ordering: .acquiring) ? 0 : 1 }

    /// Has to be called when the member begins to serve clients.
    func serves() { hasServed.store(true, ordering: .releasing) }

    /// Has to be called when this member has applied its removal. The member ends after a second.
    func removed(after loop: EventLoop) {
        guard !isRemovalSeen.exchange(true, ordering: .acquiringAndReleasing) else { return }
        report()
        loop.schedule(after: Self.grace) { Ending.wakeMain() }
    }

    /// Has to be called when another member says that this one was removed. This member may never receive the
    /// entry itself.
    func removed(saidBy id: MemberID, after loop: EventLoop) {
        guard !isRemovalSeen.exchange(true, ordering: .acquiringAndReleasing) else { return }
        logger.warning("told of its removal", metadata: ["by": "\(id.hex)"])
        report()
        loop.schedule(after: Self.grace) { Ending.wakeMain() }
    }

    private func report() {
        logger.warning(
            "server error",
            metadata: ["error": "the member has been permanently removed from the cluster"])
    }

    private static func wakeMain() { kill(getpid(), SIGTERM) }
}
