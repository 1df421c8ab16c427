import Synchronization

/// Passes one value to the thread that will own it.
package final class OwnershipTransfer<Value: ~Copyable & Sendable>: Sendable {
    private let value: Mutex<Value?>

    package init(_ value: consuming Value) { self.value = Mutex(value) }

    /// Returns the value. Has to be called once.
    package func take() -> Value {
        var taken: Value? = nil
        value.withLock { swap(&$0, &taken) }
        guard let taken = taken.take() else {
            fatalError("A value that was handed to one thread was taken twice.")
        }
        return taken
    }
}
