import Logging
import Synchronization

/// Logs which client has reached a limit. Each limit has its own few lines a minute, so that a client which
/// keeps running into one does not hide the others.
package final class LimitLog: Sendable {
    private let logger: Logger
    private let budgets = Mutex<[String: LineBudget]>([:])

    package init(_ logger: Logger) { self.logger = logger }

    /// `now` is in nanoseconds of the monotonic clock. `who` has the fields that name the client.
    package func write(limit: String, _ explanation: String, who: [String: String], at now: Int64) {
        let untold = budgets.withLock {
            $0[limit, default: LineBudget(lines: 6, per: .seconds(60))].take(at: now)
        }
        guard let untold else { return }
        var metadata = who.mapValues(Logger.MetadataValue.string)
        metadata["limit"] = .string(limit)
        if untold > 0 { metadata["untold-lines"] = .stringConvertible(untold) }
        logger.warning("a client has reached a limit: \(explanation)", metadata: metadata)
    }
}
