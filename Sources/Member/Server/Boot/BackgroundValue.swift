import Net
import Synchronization

/// Computes a value on a thread of its own while the creator of this object does something else.
final class BackgroundValue<Value: Sendable, Failure: Error>: Sendable {
    private let body: @Sendable () throws(Failure) -> Value
    private let outcome = Mutex<Result<Value, Failure>?>(nil)
    /// The thread until it is joined.
    private let thread = Mutex<Thread?>(nil)

    /// Starts the computation. If no thread can be started, `value` does it.
    init(_ name: String, _ body: @escaping @Sendable () throws(Failure) -> Value) {
        self.body = body
        thread.withLock { $0 = try? Thread(name: name) { self.work() } }
    }

    private func work() {
        let result: Result<Value, Failure>
        do throws(Failure) { result = .success(try body()) } catch { result = .failure(error) }
        outcome.withLock { $0 = result }
    }

    /// Waits for the result.
    func value() throws(Failure) -> Value {
        if let thread = thread.withLock({ $0.take() }) { thread.join() }
        if let result = outcome.withLock({ $0 }) { return try result.get() }
        return try body()
    }
}
