import Glibc
import GoFlags
import Logging
import Telemetry

/// Why the gateway does not start; `description` is the text for the operator.
struct ForwardingFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// The program `etcd gateway`, which runs until a signal ends the process.
package enum ForwardingProgram {
    /// `words` are the arguments after `gateway`. Does not return.
    package static func main(_ words: [String]) -> Never {
        do {
            switch try ForwardingOptions.parse(words) {
            case .help:
                print(ForwardingOptions.usage, terminator: "")
                exit(0)
            case .start(let options): run(options, try LogSink(["stderr"]))
            }
        } catch {
            let bytes = Array("\(error)\n".utf8)
            // write reads bytes.count bytes of the array.
            _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
        }
        exit(1)
    }

    private static func run(_ options: ForwardingOptions, _ sink: LogSink) {
        let logger = Logger(label: "etcd") { _ in ZapLogHandler(sink: sink, format: .json, level: .info) }
        if !options.ignored.isEmpty {
            logger.warning("\(StartLine.ignoredWarning)", metadata: ["words": "\(options.ignored)"])
        }
        do {
            try Forwarder(options, logger).run()
        } catch {
            logger.critical("\(error)")
            sink.flush()
            // `exit` would run destructors while the thread of the log still uses the objects.
            _exit(1)
        }
    }
}
