import CPlatform
import Invariants
import Synchronization

/// Wakes a thread that may be asleep. If it is awake this costs an atomic exchange only.
///
/// States and who moves them:
///
///     awake ──(event loop, before epoll)──▶ polling ──(ring: writes the eventfd)──▶ rung
///       ├─────(other owner, in `wait`)────▶ waiting ──(ring: wakes the futex)─────▶ rung
///       └─────(ring: no system call)──────────────────────────────────────────────▶ rung
///     any state ──(owner, awake again)──▶ awake
///
/// The owner returns to `awake` before it reads its mailboxes. So an element that is pushed later rings
/// again, and no wake-up is lost. Any thread may ring; one thread owns and waits.
@usableFromInline package final class Doorbell: Sendable {
    private enum State {
        static let awake: UInt32 = 0
        static let polling: UInt32 = 1
        static let waiting: UInt32 = 2
        static let rung: UInt32 = 3
    }

    /// This is also the word of the futex. An `Atomic` never moves, so its address is that of its value.
    private let state = Atomic<UInt32>(State.awake)
    private let event: Descriptor

    package init() throws(NetError) {
        event = Descriptor(owning: try checked("eventfd", platform_eventfd_create()))
    }

    /// Wakes the owner, now or as soon as it wants to sleep. Any thread.
    @usableFromInline package func ring() {
        let before = state.exchange(State.rung, ordering: .acquiringAndReleasing)
        if before == State.waiting {
            unsafe withUnsafePointer(to: state) { unsafe platform_futex_wake($0) }
        } else if before == State.polling {
            let result = platform_eventfd_ring(event.number)
            invariant(
                result == 0,
                "The eventfd of a doorbell does not take a write, so its descriptor was closed or "
                    + "replaced.")
        }
    }

    /// Sleeps until rung or until `timeout` has passed (nil: for ever); true when rung. Owner only.
    /// It may return false early, after a signal or a late wake of an earlier ring.
    @discardableResult
    package func wait(timeout: Duration? = nil) -> Bool {
        let nanoseconds = timeout.map { max(0, $0.saturatedNanoseconds) } ?? -1
        if nanoseconds != 0, fallAsleep(as: State.waiting) {
            unsafe withUnsafePointer(to: state) { unsafe platform_futex_wait($0, State.waiting, nanoseconds) }
        }
        return endSleep()
    }

    /// Whether the owner sleeps, and nobody has rung yet. That may change at any time.
    package var isAsleep: Bool {
        let now = state.load(ordering: .relaxed)
        return now == State.polling || now == State.waiting
    }

    /// Says that an event loop is about to sleep in epoll; false when it was rung and must not.
    package func beginSleep() -> Bool { fallAsleep(as: State.polling) }

    private func fallAsleep(as asleep: UInt32) -> Bool {
        state.compareExchange(expected: State.awake, desired: asleep, ordering: .acquiringAndReleasing)
            .exchanged
    }

    /// Says that the owner is awake; true when it was rung since it last was.
    package func endSleep() -> Bool {
        state.exchange(State.awake, ordering: .acquiringAndReleasing) == State.rung
    }

    /// The eventfd, which an event loop watches edge-triggered and so never has to read.
    var descriptorNumber: Int32 { event.number }
}
