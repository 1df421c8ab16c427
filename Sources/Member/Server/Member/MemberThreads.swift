import Net
import RunningMember
import Synchronization

/// The running threads of a member, by their names.
final class MemberThreads: Sendable {
    private let running = Mutex<[String: OwnershipTransfer<Thread>]>([:])

    func start(_ name: String, _ body: @escaping @Sendable () -> Void) throws(NetError) {
        let thread = OwnershipTransfer(try Thread(name: name, body))
        running.withLock { $0[name] = thread }
    }

    /// Waits for the end of the thread, if one of this name was started.
    func join(_ name: String) {
        guard let thread = running.withLock({ $0.removeValue(forKey: name) }) else { return }
        thread.take().join()
    }
}
