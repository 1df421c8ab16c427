import Glibc
import GoFlags
import Logging
import Net
import Telemetry
import Wire

/// The program `etcd grpc-proxy`: from its words to the last signal.
package enum ProxyProgram {
    /// `words`: those behind `grpc-proxy`. Does not return.
    package static func main(_ words: [String]) -> Never {
        switch ProxyCommand.parse(words) {
        case .help:
            print(ProxyCommand.usage)
            exit(0)
        case .refused(let reason):
            fail("\(reason)\nRun 'etcd grpc-proxy start --help' for usage.")
        case .start(let options):
            Signals.block()
            do {
                try run(options, try Signals())
            } catch {
                fail("\(error)")
            }
        }
    }

    private static func fail(_ text: String) -> Never {
        let bytes = Array("Error: \(Secrets.hidden(inURLsOf: text))\n".utf8)
        // write reads bytes.count bytes of the array.
        _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
        exit(1)
    }

    private static func run(_ options: ProxyOptions, _ signals: Signals) throws -> Never {
        let sockets = try ProxySockets(options)
        guard let budget = ConnectionBudget.ofDescriptorLimit() else {
            throw ProxyFailure(
                "the file descriptor limit is too low: raise LimitNOFILE or ulimit -n above 150")
        }
        let sink = try LogSink(["stderr"])
        let logger = Logger(label: "etcd") { _ in
            ZapLogHandler(sink: sink, format: .json, level: options.isVerbose ? .debug : .info)
        }
        signals.started()
        if !options.ignored.isEmpty {
            logger.warning("\(StartLine.ignoredWarning)", metadata: ["words": "\(options.ignored)"])
        }
        let doorbell = try Doorbell()
        let stopping = Mailbox<Int32>(doorbell: doorbell, capacity: 1)
        let thread = try Thread(name: "proxy") {
            do {
                let loop = try EventLoop(doorbell: doorbell)
                let proxy = try Proxy(options, sockets, budget: budget, loop: loop, logger)
                loop.onWake {
                    var signals: [Int32] = []
                    stopping.drain(into: &signals)
                    if !signals.isEmpty { proxy.stop() }
                }
                logger.info("started gRPC proxy", metadata: ["address": "\(options.listenAddress)"])
                // The value is copied at once; nothing here changes the environment.
                let socket = unsafe getenv("NOTIFY_SOCKET").map { unsafe String(cString: $0) }
                _ = ServiceNotifier.ready(socket: socket)
                proxy.run()
            } catch {
                sink.flush()
                fail("\(error)")
            }
        }
        let signal = signals.wait()
        logger.info("received signal; shutting down", metadata: ["signal": "\(Signals.name(signal))"])
        stopping.push(signal)
        thread.join()
        sink.flush()
        signals.raiseAgain(signal)
    }
}
