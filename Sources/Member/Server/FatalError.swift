import Glibc
import Logging

/// Ends the process when the member can no longer guarantee what it has acknowledged.
struct FatalError: Sendable {
    let log: DaemonLog

    init(log: DaemonLog) { self.log = log }

    /// Logs the message and exits with status 1. No answer that depends on what has failed was sent.
    func callAsFunction(_ message: String, file: String = #fileID, line: UInt = #line) -> Never {
        log.logger.critical("\(message)", file: file, function: #function, line: line)
        log.flush()
        // `exit` would run destructors while other threads still use the objects.
        _exit(1)
    }
}
