import Glibc
import Invariants
import Synchronization

/// SIGTERM and SIGINT. A thread of their own receives them.
///
/// Until `started` is called, a signal ends the process at once: a start may wait without end for names or
/// other members, and whatever it writes is made to survive a crash.
package final class Signals: Sendable {
    private static let handled = [SIGTERM, SIGINT]

    private let isStarting = Atomic(true)
    private let received = Atomic<Int32>(0)
    private let doorbell: Doorbell

    /// Blocks the signals for this thread and all it starts; SIGPIPE is ignored for the process.
    package static func block() {
        signal(SIGPIPE, SIG_IGN)
        var set = Self.set
        let result = unsafe pthread_sigmask(SIG_BLOCK, &set, nil)
        invariant(
            result == 0, "The system refused to block the signals that end the process: error \(result).")
    }

    /// `block` must have been called before any thread was started. `interrupted` is called on another thread
    /// before a signal ends the start.
    package init(interrupted: @escaping @Sendable (Int32) -> Void = { _ in }) throws(NetError) {
        doorbell = try Doorbell()
        let thread = try Thread(name: "signals") { [self] in
            var set = Self.set
            var number: Int32 = 0
            while unsafe sigwait(&set, &number) != 0 {}
            if isStarting.load(ordering: .acquiring) {
                interrupted(number)
                raiseAgain(number)
            }
            received.store(number, ordering: .releasing)
            doorbell.ring()
        }
        thread.detach()
    }

    /// From now on a signal is kept for `wait`.
    package func started() { isStarting.store(false, ordering: .releasing) }

    /// Sleeps until one of them has come.
    package func wait() -> Int32 {
        while received.load(ordering: .acquiring) == 0 { doorbell.wait() }
        return received.load(ordering: .acquiring)
    }

    /// Sleeps for a tenth of a second, or until SIGINT comes, and returns whether it has. `wait` must have
    /// returned before.
    package func pollInterrupt() -> Bool {
        var (set, timeout) = (Self.set, timespec(tv_sec: 0, tv_nsec: 100_000_000))
        return unsafe sigtimedwait(&set, nil, &timeout) == SIGINT
    }

    /// Ends the process as the signal would have, so that its parent sees "killed by"; as process 1, whose
    /// signals have no default action, with status 0.
    package func raiseAgain(_ number: Int32) -> Never {
        if getpid() != 1 {
            signal(number, SIG_DFL)
            var set = Self.set
            unsafe pthread_sigmask(SIG_UNBLOCK, &set, nil)
            kill(getpid(), number)
        }
        // `exit` would run destructors while other threads still use the objects.
        _exit(0)
    }

    package static func name(_ number: Int32) -> String { number == SIGINT ? "interrupt" : "terminated" }

    private static var set: sigset_t {
        var set = sigset_t()
        unsafe sigemptyset(&set)
        for number in handled { unsafe sigaddset(&set, number) }
        return set
    }
}
