import Logging
import Synchronization

/// Keeps what is logged: the messages, each with its `reason` behind it if it has one.
package final class LoggedLines: Sendable {
    private let kept = Mutex<[String]>([])

    package init() {}

    package var texts: [String] { kept.withLock { $0 } }

    /// What came since the last call.
    package func take() -> [String] {
        kept.withLock { lines in
            defer { lines = [] }
            return lines
        }
    }

    package var logger: Logger { Logger(label: "test") { _ in Handler(lines: self) } }

    private struct Handler: LogHandler {
        let lines: LoggedLines
        var metadata: Logger.Metadata = [:]
        var metadataProvider: Logger.MetadataProvider?
        var logLevel = Logger.Level.info

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            let reason = event.metadata?["reason"].map { " (\($0))" } ?? ""
            lines.kept.withLock { $0.append("\(event.message)" + reason) }
        }
    }
}
