import Net

/// One accepted connection. It detects the protocol of the client and passes the bytes to the session of that
/// protocol.
///
/// States: sniffing ──HTTP/2 preface──▶ http2; sniffing ──anything else──▶ http1; all ──▶ closed. The first
/// bytes decide: "PRI " begins the preface of HTTP/2 and no request of HTTP/1.1 (RFC 9113 section 3.4). A
/// connection of HTTP/2 stays in the first state while it waits for `GRPCApplication.takesNewClients`.
final class HTTPConnection: ByteMachine, SessionHost {
    private enum Speaking {
        case sniffing([UInt8])
        case http2(HTTP2ServerSession)
        case http1(HTTP1Session)
        case closed
    }

    /// The first byte of every TLS connection (RFC 8446 section 5.1).
    private static let handshakeRecord: UInt8 = 22
    /// Smaller reads of HTTP/1.1 are charged only with their calls, so that a probe is no client.
    private static let uncountedBytesMax = 4096
    /// No client sends so much before its first request. One that does is not kept waiting.
    private static let greetingBytesMax = 1024
    /// How often a connection that waits asks the application again.
    private static let waitInterval: Duration = .milliseconds(100)

    private let server: HTTPServer
    private let connection: Connection
    private let handshakeDeadline: MonotonicTime
    private var speaking = Speaking.sniffing([])
    private var wakeUp = WakeUp()
    /// Made when plain HTTP first brings much input.
    private var backpressure: BodyBackpressure?
    /// The session and the backpressure each may stop the reading. It goes on when neither does.
    private var isPausedBySession = false
    /// The reason of the end if the session has none.
    private var endReason = EndReason.connectionLost
    /// All streams ask in the same pass, and one system call serves them.
    private var lastDelivery: (time: MonotonicTime, bytes: (sent: Int, arrived: Int))?

    init(server: HTTPServer, connection: Connection) {
        self.server = server
        self.connection = connection
        handshakeDeadline = connection.loop.now + server.configuration.limits.handshakeTimeout
        wake(at: handshakeDeadline)
    }

    // Calls from the connection.

    func received(_ bytes: UnsafeRawBufferPointer) {
        switch speaking {
        case .sniffing(let earlier): unsafe sniff(earlier, bytes)
        case .http2(let session): unsafe session.receive(bytes)
        case .http1(let session):
            unsafe session.receive(bytes)
            let isMuch = bytes.count > Self.uncountedBytesMax
            update(session.unfinishedBody, isMuch: isMuch)
            if isMuch { backpressure?.account.charge(until: .now()) }
        case .closed: break
        }
    }

    private func update(_ bodies: UnfinishedBodies, isMuch: Bool) {
        if backpressure == nil, let clients = server.clients,
            isMuch || bodies.heldBytes > clients.unreservedBytesMax
        {
            backpressure = BodyBackpressure(
                clients.open(remote: peerDescription, commonName: peerCommonName), of: self)
        }
        backpressure?.update(bodies, sizeMax: server.configuration.limits.webBodyBytesMax)
    }

    func pauseBody() { connection.pauseReading() }

    /// Reads on after its `BodyBackpressure` has waited. That time does not count against the client.
    func resumeBody() {
        if case .http1(let session) = speaking { session.restartReadTime() }
        if !isPausedBySession { connection.resumeReading() }
    }

    private func sniff(_ earlier: [UInt8], _ bytes: UnsafeRawBufferPointer) {
        var start = unsafe earlier + bytes
        if start.first == Self.handshakeRecord, !connection.isSecure {
            server.whenGreetedByTLS?(connection.peer)
            // No HTTP request begins like this. The line ends make the parser refuse it now; without them it
            // would wait for the rest of the headers.
            start += [UInt8(ascii: "\n"), UInt8(ascii: "\n")]
        }
        let mark: StaticString = "PRI "
        let isHTTP2: Bool
        if start.count >= mark.utf8CodeUnitCount {
            isHTTP2 = unsafe start.withUnsafeBytes { unsafe hasPrefix($0, mark) }
        } else if unsafe start.withUnsafeBytes({ unsafe isPrefix($0, of: mark) }) {
            speaking = .sniffing(start)
            return
        } else {
            isHTTP2 = false
        }
        if isHTTP2, server.grpc?.takesNewClients == false, Self.isMereGreeting(start) {
            speaking = .sniffing(start)
            return wake(at: now + Self.waitInterval)
        }
        guard choose(isHTTP2: isHTTP2) else {
            endReason = .refused
            return connection.close()
        }
        unsafe start.withUnsafeBytes { unsafe received($0) }
    }

    /// Whether the first bytes of an HTTP/2 connection have no frame of HEADERS (RFC 9113 section 4.1).
    private static func isMereGreeting(_ bytes: [UInt8]) -> Bool {
        var frame = HTTP2ServerSession.prefaceBytes.count
        while frame + 3 < bytes.count {
            if bytes[frame + 3] == 1 { return false }
            frame += 9 + bytes[frame..<frame + 3].reduce(0) { $0 << 8 | Int($1) }
        }
        return bytes.count <= greetingBytesMax
    }

    /// Creates the session. Returns false if this server has no application for the protocol.
    private func choose(isHTTP2: Bool) -> Bool {
        if isHTTP2 {
            let isOffered = server.offersHTTP2 && connection.isSecure
            guard let application = server.grpc ?? (isOffered ? NoMethods(server.clients) : nil) else {
                return false
            }
            speaking = .http2(
                HTTP2ServerSession(
                    configuration: server.configuration, application: application, pages: pages, host: self))
        } else {
            guard let application = server.web else { return false }
            speaking = .http1(
                HTTP1Session(
                    limits: server.configuration.limits, application: application, peer: connection.peer,
                    host: self))
        }
        return true
    }

    /// Plain requests over HTTP/2 are answered only with TLS, because only gRPC clients use HTTP/2 without
    /// it.
    private var pages: HTTP2Pages? {
        guard connection.isSecure else { return nil }
        return server.web.map { HTTP2Pages(application: $0, peer: connection.peer) }
    }

    func inputEnded() {
        endReason = .closedByClient
        if case .http1(let session) = speaking { session.inputEnded() } else { connection.close() }
    }

    func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        if let session = unsafe http2 {
            // No reference is counted, because the session is closed only after this call.
            return unsafe session._withUnsafeGuaranteedRef { unsafe $0.produce(into: buffer) }
        }
        if case .http1(let session) = speaking { return unsafe session.produce(into: buffer) }
        return 0
    }

    private var http2: Unmanaged<HTTP2ServerSession>? {
        if case .http2(let session) = speaking { unsafe .passUnretained(session) } else { nil }
    }

    var isSilent: Bool {
        if case .http2(let session) = speaking { session.isSilent } else { false }
    }

    func closed() {
        wakeUp.cancel(on: connection.loop)
        let ended = speaking
        speaking = .closed
        backpressure.take()?.close()
        server.forget(self)
        switch ended {
        case .http2(let session):
            endReason = session.endReason ?? endReason
            if endReason == .clientTooBusy { report(.frames, of: session.account) }
            session.closed()
        case .http1(let session):
            endReason = session.endReason ?? endReason
            session.closed()
        case .sniffing, .closed: break
        }
        server.whenEnded?(connection.peer, endReason, connection.failure)
    }

    /// Closes the connection after the open calls or the present answer have finished.
    func drain() {
        switch speaking {
        case .http2(let session): session.drain()
        case .http1(let session): session.drain()
        case .sniffing:
            endReason = .stopping
            connection.close()
        case .closed: break
        }
    }

    /// The address of the client without its port.
    private(set) lazy var host = connection.peer.host ?? peerDescription
    var lastRead: MonotonicTime { connection.lastRead }

    /// Whether no request is open, and the client has sent nothing for as long as a handshake may take.
    var isIdle: Bool {
        guard now - lastRead >= server.configuration.limits.handshakeTimeout, !connection.isBlocked else {
            return false
        }
        return switch speaking {
        case .http2(let session): session.streams.isEmpty && session.isAlive
        case .http1(let session): session.isReading
        case .sniffing, .closed: false
        }
    }

    /// Closes an idle connection. Its client connects again when it has a request.
    func evict() {
        endReason = .idle
        if case .http2(let session) = speaking { session.sendFinalGoAway() }
        connection.closeWhenFlushed()
    }

    private func report(_ limit: ClientLimit, of account: ClientAccount?) {
        var who = ["remote": peerDescription]
        who["client"] = account?.name.description
        server.whenLimited?(limit, who)
    }

    // Calls from the session.

    func report(_ limit: ClientLimit) {
        guard case .http2(let session) = speaking else { return report(limit, of: nil) }
        report(limit, of: session.account)
    }

    var now: MonotonicTime { connection.loop.now }
    func readClock() -> MonotonicTime { .now() }
    var peerDescription: String { connection.peer.description }
    var peerCommonName: [UInt8]? { connection.peerCommonName }
    var isSecure: Bool { connection.isSecure }
    func peerSecurity() -> PeerSecurity? { connection.peerSecurity() }
    var localAddress: SocketAddress? { connection.localAddress }
    func requestFlush() { connection.requestFlush() }
    func closeWhenFlushed() { connection.closeWhenFlushed() }
    func close() { connection.close() }

    var delivery: (sent: Int, arrived: Int)? {
        if lastDelivery?.time != now { lastDelivery = (now, connection.delivery) }
        return lastDelivery?.bytes
    }

    func pauseReading() {
        isPausedBySession = true
        connection.pauseReading()
    }

    func resumeReading() {
        isPausedBySession = false
        if backpressure?.isWaiting != true { connection.resumeReading() }
    }

    func wake(at time: MonotonicTime) {
        wakeUp.ask(at: time, on: connection.loop) { [unowned self] in tick() }
    }

    private func tick() {
        wakeUp.fired()
        switch speaking {
        case .sniffing(let earlier) where now < handshakeDeadline:
            wake(at: handshakeDeadline)
            unsafe sniff(earlier, UnsafeRawBufferPointer(start: nil, count: 0))
            requestFlush()
        case .sniffing:
            endReason = .idle
            connection.close()
        case .http2(let session):
            if !session.isGreeted, now >= handshakeDeadline {
                endReason = .idle
                return connection.close()
            }
            session.tick()
        case .http1(let session): if backpressure?.isWaiting != true { session.tick() }
        case .closed: break
        }
    }
}

/// True if the literal begins with these bytes.
private func isPrefix(_ bytes: UnsafeRawBufferPointer, of literal: StaticString) -> Bool {
    guard bytes.count <= literal.utf8CodeUnitCount else { return false }
    return unsafe isEqual(bytes, UnsafeRawBufferPointer(start: literal.utf8Start, count: bytes.count))
}
