import Glibc
import OfflineCommands
import Synchronization

/// Ctrl-C and `kill`: they end the program as ever, until a command wants to end in order.
enum Interruption {
    private struct Waiter { let action: @Sendable () -> Void }

    /// Those who want to be told; the first signal is theirs.
    private static let waiting = Mutex<[Waiter]>([])
    private static let takesHangup = Atomic(false)
    /// A blocked signal arrives even if it is ignored, so SIGHUP is left alone under `nohup`.
    private static let signals = [SIGINT, SIGTERM] + (isIgnored(signal: SIGHUP) ? [] : [SIGHUP])

    /// Keeps the signals for `watch`; before any other thread is made, which would get them.
    static func begin() { mask(SIG_BLOCK) }

    /// Calls `action` at the first signal, once.
    static func whenItComes(_ action: @escaping @Sendable () -> Void) {
        waiting.withLock { $0.append(Waiter(action: action)) }
    }

    /// As `whenItComes`, and the loss of the terminal (SIGHUP) counts too.
    static func whenItComesOrTerminalCloses(_ action: @escaping @Sendable () -> Void) {
        whenItComes(action)
        takesHangup.store(true, ordering: .releasing)
    }

    /// Runs `body`, and cancels it at the first signal.
    static func cancelling<Result: Sendable, Failure: Error>(
        _ body: @escaping @Sendable () async throws(Failure) -> Result
    ) async throws -> Result {
        let task = Task { try await body() }
        whenItComes { task.cancel() }
        return try await task.value
    }

    /// Waits for a signal; false where `other` returned before one came.
    static func comes(before other: @escaping @Sendable () async -> Void) async -> Bool {
        await withCheckedContinuation { continuation in
            let first = First(continuation)
            whenItComes { first.resume(true) }
            Task {
                await other()
                first.resume(false)
            }
        }
    }

    /// Resumes with the first answer.
    private final class First: Sendable {
        private let continuation: Mutex<CheckedContinuation<Bool, Never>?>

        init(_ continuation: CheckedContinuation<Bool, Never>) { self.continuation = Mutex(continuation) }

        func resume(_ answer: Bool) { continuation.withLock { $0.take() }?.resume(returning: answer) }
    }

    /// Programs such as `timeout` send a signal to the process and then to its group: what comes so soon
    /// behind one that was taken is the same, and must not end what that has begun (a lock is given back).
    private static let echoTime: Duration = .seconds(1)

    /// Waits for signals for ever.
    static func watch() -> Never {
        var taken: ContinuousClock.Instant?
        while true {
            var set = signalSet()
            var signal: Int32 = 0
            // Both are read and written during the call only.
            guard unsafe sigwait(&set, &signal) == 0 else { continue }
            if signal == SIGHUP, !takesHangup.load(ordering: .acquiring) {
                mask(SIG_UNBLOCK)
                raise(signal)
            }
            let actions = waiting.withLock { waiting in
                defer { waiting = [] }
                return waiting
            }
            if !actions.isEmpty {
                taken = .now
            } else if taken.map({ .now - $0 > echoTime }) ?? true {
                mask(SIG_UNBLOCK)
                raise(signal)
            }
            for waiter in actions { waiter.action() }
        }
    }

    private static func signalSet() -> sigset_t {
        var set = sigset_t()
        unsafe sigemptyset(&set)
        for signal in signals { unsafe sigaddset(&set, signal) }
        return set
    }

    private static func mask(_ how: Int32) {
        var set = signalSet()
        // The old set is not asked for.
        unsafe pthread_sigmask(how, &set, nil)
    }
}
