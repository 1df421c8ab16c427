import HTTP
import Logging
import Net
import TLS
import Telemetry
import Wire

/// Sends finished calls to a collector, on a thread of its own: OTLP over gRPC.
///
///     idle ──there are spans──▶ dialling ──▶ exporting ──taken──▶ idle
///                                  └───no answer, or "later"──▶ resting ──▶ idle, with the same spans
///
/// One request is under way at a time. Meanwhile the queue fills, and what it has no room for is lost.
package final class SpanExporter {
    /// Where the collector listens.
    package struct Address: Sendable {
        package var host: String
        package var port: UInt16

        package init(host: String, port: UInt16) {
            self.host = host
            self.port = port
        }

        var text: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }
    }

    private static let dialTimeout: Duration = .seconds(5)
    private static let restsMin: Duration = .seconds(1)
    private static let restsMax: Duration = .seconds(30)
    /// For what is left when the member stops.
    private static let lastTime: Duration = .seconds(1)

    private enum State {
        case idle
        case dialling(ConnectAttempt)
        /// Connected, and waiting for the end of the TLS handshake until the timer fires.
        case securing(Timer)
        case exporting(GRPCClientCall)
        case resting(Timer)
    }

    private let queue: SpanQueue
    private let address: Address
    private let resource: Resource
    private let logger: Logger
    private let loop: EventLoop
    private let connector: Connector
    private let headers: GRPCRequestHeaders
    private var connection: GRPCClientConnection?
    private var state = State.idle
    /// The calls of the request under way.
    private var batch: [CallSpan] = []
    /// How often they were sent.
    private var attemptCount = 0
    private var rest = SpanExporter.restsMin
    private var isEnding = false
    /// The log was told that the collector does not take them.
    private var isFailing = false
    private var toldLost: UInt64 = 0
    private var lossLines = LineBudget(lines: 1, per: .seconds(60))

    /// To be made on the thread that runs it.
    package init(
        queue: SpanQueue, address: Address, resource: Resource, logger: Logger
    ) throws(NetError) {
        self.queue = queue
        self.address = address
        self.resource = resource
        self.logger = logger
        loop = try EventLoop(doorbell: queue.doorbell)
        connector = Connector(loop: loop, budget: ConnectionBudget(limit: 2))
        headers = GRPCRequestHeaders(
            path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
            scheme: queue.settings.security == nil ? "http" : "https", authority: address.text,
            metadata: queue.settings.headers.map { (name: $0.key, value: $0.value) })
    }

    /// Exports until the queue is closed.
    package func run() {
        loop.onWake { [unowned self] in
            if queue.isClosed, !isEnding { end() }
            proceed()
        }
        tick()
        loop.run()
        connection?.close()
        queue.lost.add(batch.count + leftOver())
    }

    private func tick() {
        proceed()
        tellLosses()
        loop.schedule(after: queue.settings.interval) { [unowned self] in tick() }
    }

    /// The member stops, and does not wait for a collector that fails.
    private func end() {
        isEnding = true
        if isFailing { return loop.stop() }
        loop.schedule(after: Self.lastTime) { [unowned self] in loop.stop() }
    }

    private func leftOver() -> Int {
        var count = 0
        while true {
            let spans = queue.take()
            if spans.isEmpty { return count }
            count += spans.count
        }
    }

    /// Begins the next request, if none is under way and there is something to send.
    private func proceed() {
        guard case .idle = state else { return }
        if batch.isEmpty { batch = queue.take() }
        if batch.isEmpty {
            if isEnding { loop.stop() }
            return
        }
        if let connection, connection.acceptsCalls { return export(on: connection) }
        connection?.close()
        connection = nil
        dial()
    }

    private func dial() {
        state = .dialling(
            connector.connect(host: address.host, port: address.port, timeout: Self.dialTimeout) {
                [unowned self] result in
                switch result {
                case .success(let socket):
                    if let security = queue.settings.security {
                        secure(socket, security)
                    } else {
                        use(socket)
                    }
                case .failure(let error): postpone("\(error)")
                }
            })
    }

    /// Reads the files of TLS for each connection, so that renewed certificates are used.
    private func secure(_ socket: Connection, _ settings: TLSSettings) {
        do throws(TLSError) {
            let context = try TLSContext(.client, settings)
            state = .securing(
                loop.schedule(after: Self.dialTimeout) { [unowned self] in
                    postpone("the TLS handshake timed out")
                    socket.close()
                })
            TLSSession(socket, context, host: address.host) { [unowned self] error in
                guard case .securing(let timer) = state else { return }
                loop.cancel(timer)
                if let error { postpone(error.description) } else { use(socket) }
            }
        } catch {
            socket.close()
            postpone(error.description)
        }
    }

    private func use(_ socket: Connection) {
        let made = GRPCClientConnection(socket, GRPCClientConfiguration(limits: HTTPLimits()), whenClosed: {})
        connection = made
        export(on: made)
    }

    private func export(on connection: GRPCClientConnection) {
        let call = GRPCClientCall(headers, deadline: loop.now + queue.settings.timeout, self)
        call.send(ExportRequest.encode(batch, of: resource))
        call.halfClose()
        state = .exporting(call)
        if !connection.begin(call) { postpone("the connection was closed") }
    }

    /// Tries the same spans again, after a pause that grows.
    private func postpone(_ reason: String) {
        fail(reason)
        if isEnding { return loop.stop() }
        state = .resting(
            loop.schedule(after: rest) { [unowned self] in
                state = .idle
                proceed()
            })
        rest = min(rest * 2, Self.restsMax)
    }

    private func fail(_ reason: String) {
        if isFailing { return }
        isFailing = true
        logger.warning(
            "traces cannot be sent; it is tried again, and those that are lost are counted",
            metadata: ["collector": "\(address.text)", "error": "\(reason)"])
    }

    /// Of a collector that fails the log has heard.
    private func tellLosses() {
        let lost = queue.lost.value
        guard !isFailing, lost > toldLost, lossLines.take(at: loop.now.nanoseconds) != nil else { return }
        logger.warning(
            "traces were lost: calls end faster than the collector takes them",
            metadata: [
                "collector": "\(address.text)", "lost-calls": .stringConvertible(lost - toldLost),
            ])
        toldLost = lost
    }

    private func succeeded() {
        guard isFailing else { return }
        isFailing = false
        let lost = queue.lost.value
        logger.info(
            "traces are sent again",
            metadata: [
                "collector": "\(address.text)", "lost-calls": .stringConvertible(lost - toldLost),
            ])
        toldLost = lost
    }
}

extension SpanExporter: GRPCResponseHandler {
    /// An answer says at most that some spans were refused, which nobody can mend here.
    package func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {}

    package func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        guard case .exporting(let mine) = state, mine === call else { return }
        attemptCount += 1
        if attemptCount < Self.attempts(after: status.code) {
            return postpone("\(status.code.rawValue): \(status.message)")
        }
        if status.code == .ok {
            succeeded()
        } else {
            queue.lost.add(batch.count)
            fail("refused with code \(status.code.rawValue): \(status.message)")
        }
        (batch, attemptCount, rest) = ([], 0, Self.restsMin)
        state = .idle
        proceed()
    }

    /// How often a request is sent that ends with this code (OTLP specification, "Failures" of OTLP/gRPC).
    /// There is a limit, because a request that the collector never takes would hold up all later ones.
    private static func attempts(after code: GRPCCode) -> Int {
        switch code {
        // With the pauses between them these take a minute, as in etcd.
        case .cancelled, .deadlineExceeded, .aborted, .outOfRange, .unavailable, .dataLoss: 7
        // The collector is busy for a moment, or the request is too large for it.
        case .resourceExhausted: 2
        default: 1
        }
    }
}
