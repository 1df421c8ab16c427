import Synchronization

/// A function that any thread may set or call. `Body` is its type.
///
/// A function must never be the value of a `Mutex` itself. Swift wraps it in two more closures each time that
/// it passes through a generic `inout`, even if it is only read, so its calls get deeper until the stack
/// overflows. Here the function never leaves generic code as an `inout`.
package final class StoredCallback<Body: Sendable>: Sendable {
    private let stored = Mutex<Body?>(nil)

    package init() {}

    /// The function, or nil if none is set. No lock is held while it runs.
    package var body: Body? { stored.withLock { $0 } }

    package func set(_ body: Body) { stored.withLock { $0 = body } }

    /// Returns the function, and leaves none.
    package func take() -> Body? { stored.withLock { $0.take() } }
}
