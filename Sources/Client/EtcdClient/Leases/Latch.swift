import Synchronization

/// Something that happens once, and for which any number of tasks may wait.
final class Latch: Sendable {
    private struct State {
        var isOpen = false
        var observers: [Int: @Sendable () -> Void] = [:]
        var lastNumber = 0
    }

    private let state = Mutex(State())

    var isOpen: Bool { state.withLock { $0.isOpen } }

    /// Calls the observers on this thread.
    func open() {
        let observers = state.withLock { state in
            defer { state.observers = [:] }
            state.isOpen = true
            return state.observers
        }
        for observer in observers.values { observer() }
    }

    /// Returns when the latch is open, or when the task is cancelled.
    func wait() async {
        let (stream, continuation) = AsyncStream<Void>.makeStream()
        let observer = observe { continuation.finish() }
        for await _ in stream {}
        forget(observer)
    }

    /// Runs `body`, and cancels it when the latch opens. The thread that opens the latch does that itself,
    /// so it also reaches a body that keeps all of Swift's threads busy.
    func cancelling<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async -> Result<Value, any Error> {
        await withoutActuallyEscaping(body) { body in
            let work = BorrowedWork(body)
            let task = Task { await work.run() }
            let observer = observe { task.cancel() }
            await withTaskCancellationHandler(
                operation: { await task.value }, onCancel: { task.cancel() }, isolation: isolation)
            forget(observer)
            return work
        }.result
    }

    private func observe(_ observer: @escaping @Sendable () -> Void) -> Int {
        let (number, isOpen) = state.withLock { state in
            state.lastNumber += 1
            if !state.isOpen { state.observers[state.lastNumber] = observer }
            return (state.lastNumber, state.isOpen)
        }
        if isOpen { observer() }
        return number
    }

    private func forget(_ number: Int) { state.withLock { $0.observers[number] = nil } }
}

/// Carries a closure that is not `Sendable` to another task, and its result back. That is safe because the
/// owner is suspended until the task has ended, and a closure of an actor still runs on that actor.
private final class BorrowedWork<Value>: @unchecked Sendable {
    private var body: (() async throws -> Value)?
    private(set) var result: Result<Value, any Error> = .failure(CancellationError())

    init(_ body: @escaping () async throws -> Value) { self.body = body }

    /// Drops the closure, which must not escape although the task may keep this object a little longer.
    func run() async {
        guard let body = body.take() else { return }
        do { result = .success(try await body()) } catch { result = .failure(error) }
    }
}
