import HTTP
import Logging
import Net
import Synchronization
import Telemetry
import Testing

@testable import Tracing

/// A collector on a thread of its own, which answers as it is told.
private final class Collector: Sendable {
    private let thread: Mutex<Thread?>
    private let state: State
    let port: UInt16

    final class State: GRPCApplication, Sendable {
        let sizes = Mutex<[Int]>([])
        let status: GRPCStatus?
        let doorbell: Doorbell
        let isStopped = Mutex(false)

        /// Nil: it answers nothing.
        init(_ status: GRPCStatus?) throws {
            self.status = status
            doorbell = try Doorbell()
        }

        func opened(_ call: GRPCCall) { call.handler = Handler(state: self) }
    }

    private final class Handler: GRPCHandler {
        private let state: State
        init(state: State) { self.state = state }

        func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
            let size = bytes.byteCount
            state.sizes.withLock { $0.append(size) }
            guard let status = state.status else { return }
            if status.code == .ok { call.send([]) }
            call.finish(status)
        }

        func cancelled(_ call: GRPCCall) {}
    }

    init(answering status: GRPCStatus?) throws {
        let state = try State(status)
        self.state = state
        let socket = try ListeningSocket(.tcp(host: "127.0.0.1", port: 0))
        port = socket.port
        thread = Mutex(
            try Thread(name: "collector") {
                do {
                    let loop = try EventLoop(doorbell: state.doorbell)
                    let server = HTTPServer(
                        loop: loop,
                        configuration: HTTPConfiguration(
                            routes: GRPCRoutes([
                                "/opentelemetry.proto.collector.trace.v1.TraceService/Export"
                            ])),
                        grpc: state, web: nil, budget: ConnectionBudget(limit: 10))
                    try server.serve(socket)
                    loop.onWake { if state.isStopped.withLock({ $0 }) { loop.stop() } }
                    loop.run()
                    server.close()
                } catch {
                    preconditionFailure("\(error)")
                }
            })
    }

    var requests: [Int] { state.sizes.withLock { $0 } }

    func stop() {
        state.isStopped.withLock { $0 = true }
        state.doorbell.ring()
        if let thread = thread.withLock({ $0.take() }) { thread.join() }
    }
}

/// An exporter that runs until `stop`.
private final class Running {
    let queue: SpanQueue
    let lost = Counter()
    let lines = Lines()
    private var thread: Thread?

    init(port: UInt16) throws {
        queue = try SpanQueue(lost: lost)
        let lines = lines
        let queue = queue
        thread = try Thread(name: "traces") {
            do throws(NetError) {
                let exporter = try SpanExporter(
                    queue: queue, address: .init(host: "127.0.0.1", port: port),
                    resource: Resource(serviceName: "test", instanceID: ""),
                    logger: Logger(label: "test") { _ in lines })
                exporter.run()
            } catch {
                preconditionFailure("\(error)")
            }
        }
    }

    func add(_ count: Int) {
        for number in 0..<count {
            queue.add(
                CallSpan(
                    trace: TraceID(high: 1, low: UInt64(number)), span: 1, path: "/s/m", began: 1, ended: 2))
        }
    }

    func stop() {
        queue.close()
        if let thread = thread.take() { thread.join() }
    }
}

/// Keeps the lines of a log.
private final class Lines: LogHandler, Sendable {
    private let texts = Mutex<[String]>([])
    var metadata: Logger.Metadata {
        get { [:] }
        set {}
    }
    var logLevel: Logger.Level {
        get { .trace }
        set {}
    }
    subscript(metadataKey _: String) -> Logger.Metadata.Value? {
        get { nil }
        set {}
    }
    func log(event: LogEvent) { texts.withLock { $0.append("\(event.message)") } }
    var all: [String] { texts.withLock { $0 } }
}

@Suite(.timeLimit(.minutes(1))) struct ExportTests {
    @Test func `what is queued when the member stops is still sent, in batches`() throws {
        let collector = try Collector(answering: .ok)
        let running = try Running(port: collector.port)
        running.add(1500)
        running.stop()
        collector.stop()
        #expect(collector.requests.count >= 3)
        #expect(running.lost.value == 0)
        #expect(running.lines.all == [])
    }

    @Test func `calls beyond the queue's bound are lost and counted`() throws {
        let lost = Counter()
        let queue = try SpanQueue(lost: lost)
        let span = CallSpan(trace: TraceID(high: 1, low: 1), span: 1, path: "/s/m", began: 1, ended: 2)
        for _ in 0..<queue.settings.capacity + 10 { queue.add(span) }
        #expect(lost.value == 10)
        #expect(queue.take().count == queue.settings.batchMax)
    }

    @Test func `a collector that refuses costs the traces, and one line in the log`() throws {
        let collector = try Collector(answering: GRPCStatus(.unimplemented, "no traces here"))
        let running = try Running(port: collector.port)
        running.add(1200)
        while collector.requests.count < 2 { _ = try Doorbell().wait(timeout: .milliseconds(5)) }
        running.stop()
        collector.stop()
        #expect(running.lost.value == 1200)
        #expect(running.lines.all.count == 1)
    }

    @Test(arguments: [true, false])
    func `a collector that is missing or says nothing delays no end`(isThere: Bool) throws {
        let collector = try Collector(answering: nil)
        if !isThere { collector.stop() }
        let running = try Running(port: collector.port)
        running.add(600)
        let began = MonotonicTime.now()
        running.stop()
        #expect(MonotonicTime.now() - began < .seconds(5))
        #expect(running.lost.value == 600)
        if isThere { collector.stop() }
    }
}
