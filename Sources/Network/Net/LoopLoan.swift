import CPlatform
import Synchronization

/// Lends an event loop to another thread while its own sleeps in epoll, so that a few bytes can be written to
/// its connections without a wake-up.
///
///     owned ◀──(owner)──▶ free ◀──(guest)──▶ lent ──(owner wakes)──▶ awaited ──(guest leaves)──▶ owned
///
/// A guest never waits. The owner waits for one guest at most, which must not wait for anything itself.
package final class LoopLoan: @unchecked Sendable {
    // Sendable: `visit`, and the loop behind it, are used only by the thread that `state` names. Each change
    // of that thread is a releasing store and an acquiring load of `state`.
    private enum State {
        static let owned: UInt32 = 0
        static let free: UInt32 = 1
        static let lent: UInt32 = 2
        static let awaited: UInt32 = 3
    }

    /// This is also the word of the futex.
    private let state = Atomic<UInt32>(State.owned)
    /// Set by `EventLoop.lend`.
    package var visit: () -> Void = {}

    package init() {}

    /// Runs the loop's work for guests on the calling thread. Does nothing and returns false unless the loop
    /// sleeps and has no other guest.
    package func borrow() -> Bool {
        guard move(from: State.free, to: State.lent) else { return false }
        visit()
        if move(from: State.lent, to: State.free) { return true }
        state.store(State.owned, ordering: .releasing)
        unsafe withUnsafePointer(to: state) { unsafe platform_futex_wake($0) }
        return true
    }

    /// The owner does not touch the loop from now until `reclaim` has returned.
    package func offer() { state.store(State.free, ordering: .releasing) }

    package func reclaim() {
        while !move(from: State.free, to: State.owned) {
            guard move(from: State.lent, to: State.awaited) else { continue }
            while state.load(ordering: .acquiring) == State.awaited {
                unsafe withUnsafePointer(to: state) { unsafe platform_futex_wait($0, State.awaited, -1) }
            }
            return
        }
    }

    private func move(from old: UInt32, to new: UInt32) -> Bool {
        state.compareExchange(expected: old, desired: new, ordering: .acquiringAndReleasing).exchanged
    }
}
