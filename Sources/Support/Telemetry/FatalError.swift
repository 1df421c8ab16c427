import Glibc
import Logging

/// Ends the process when the member can no longer guarantee what it has acknowledged.
package struct FatalError: Sendable {
    package let logger: Logger
    /// Waits until the lines so far are written, a second at most.
    package let flush: @Sendable () -> Void

    package init(_ logger: Logger, flush: @escaping @Sendable () -> Void) {
        (self.logger, self.flush) = (logger, flush)
    }

    /// Logs the message and exits with status 1. No answer that depends on what has failed was sent.
    package func callAsFunction(_ message: String, file: String = #fileID, line: UInt = #line) -> Never {
        logger.critical("\(message)", file: file, function: #function, line: line)
        flush()
        // `exit` would run destructors while other threads still use the objects.
        _exit(1)
    }
}
