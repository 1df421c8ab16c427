import CPlatform
import Logging
import Synchronization

/// Logs the progress of reading the database once a second, if that takes longer than a second.
final class LoadingLog: Sendable {
    private static let interval: Int64 = 1_000_000_000

    private let logger: Logger
    private let path: String
    /// The time of the next line on the monotonic clock.
    private let nextLine: Mutex<Int64>

    init(_ logger: Logger, path: String) {
        self.logger = logger
        self.path = path
        nextLine = Mutex(platform_monotonic_ns() + Self.interval)
    }

    /// May be called by any thread.
    func note(done: Int, of all: Int) {
        let now = platform_monotonic_ns()
        let isDue = nextLine.withLock { next in
            guard now >= next else { return false }
            next = now + Self.interval
            return true
        }
        guard isDue, all > 0 else { return }
        logger.info(
            "reading the database",
            metadata: ["path": "\(path)", "percent": .stringConvertible(min(done, all) * 100 / all)])
    }
}
