import EtcdAPI
import HTTP
import Invariants
import Net
import TLS

/// One connection to one of several endpoints, kept alive: what it loses it dials again.
///
///     idle ──begin──▶ dialling ──▶ greeting ──▶ connected ──lost──▶ idle
///      ▲                 └───────────┴─refused: next endpoint, after a pause─┘
///
/// A call that finds no connection waits for the dial that is running; when that fails, it ends with code 14
/// and the dial's error. Nothing is repeated: whether a lost call may be asked again is its caller's to know.
///
/// A channel that has dialled lives until `close`.
package final class Channel {
    package typealias Metadata = [(name: String, value: String)]

    /// Asks a member without a leader to refuse the call.
    package static let requireLeader = (name: "hasleader", value: "true")

    private enum State {
        case idle
        /// No dial before the pause is over.
        case resting
        case dialling(ConnectAttempt)
        /// Connected, and waiting for the tunnel of a proxy or for TLS.
        case greeting(Connection)
        case connected(GRPCClientConnection)
        case closed
    }

    private let loop: EventLoop
    private let connector: Connector
    private let configuration: GRPCClientConfiguration
    private let endpoints: [Endpoint]
    private let security: TLSContext?
    /// Who the servers' certificates must be for, where that is not the endpoint's host.
    private let serverName: String?
    let dialTimeout: Duration
    /// Gives a greeting up.
    private var dialEnd: Timer?
    /// Socket and greeting have the dial's time together.
    private var dialDeadline = MonotonicTime(nanoseconds: 0)
    private var state = State.idle
    private var waiting: [GRPCClientCall] = []
    /// Earlier connections that take no more calls, and still have some.
    private var draining: [GRPCClientConnection] = []
    /// The endpoint in use or to be dialled next.
    private var current: Int
    /// By method, those of its last call.
    private var headers: [(more: Metadata, all: GRPCRequestHeaders)?]
    /// Sent with every call (`token`); set it and later calls carry it.
    package var token: String? {
        didSet { forgetHeaders() }
    }
    /// Streams end when their server has lost its leader (`hasleader`), so that another can be asked.
    package var requiresLeader = false
    var proxy: HTTPProxy?

    private static let pause: Duration = .milliseconds(100)

    /// `first`: the place of the endpoint that is dialled first. `connector` and `security` must be of
    /// the same loop; an endpoint that asks for TLS needs the latter.
    package init(
        _ endpoints: [Endpoint], first: Int = 0, connector: Connector, loop: EventLoop,
        configuration: GRPCClientConfiguration, security: TLSContext? = nil,
        serverName: String? = nil, dialTimeout: Duration = .seconds(5)
    ) {
        invariant(
            !endpoints.isEmpty, "A channel was made without an endpoint, so it has nothing to connect to.")
        self.loop = loop
        self.connector = connector
        self.configuration = configuration
        self.endpoints = endpoints
        self.security = security
        self.serverName = serverName
        self.dialTimeout = dialTimeout
        current = first % endpoints.count
        headers = Array(repeating: nil, count: Method.allCases.count)
    }

    /// How many endpoints it may lead to.
    package var endpointCount: Int { endpoints.count }

    /// The endpoint in use, or to be dialled next.
    package var endpoint: Endpoint { endpoints[current] }

    /// How often it has dialled: tells a connection from the one before.
    package private(set) var dialCount = 0

    package var isConnected: Bool { if case .connected = state { true } else { false } }

    var acceptsCalls: Bool {
        if case .connected(let connection) = state { connection.acceptsCalls } else { false }
    }

    /// One message, then no more. `metadata`: of this call, besides what all have.
    @discardableResult
    package func ask(
        _ method: Method, _ message: [UInt8], tag: Int = 0, deadline: MonotonicTime? = nil,
        metadata: Metadata = [], _ handler: any GRPCResponseHandler
    ) -> GRPCClientCall {
        let call = GRPCClientCall(headers(method, metadata), tag: tag, deadline: deadline, handler)
        call.send(message)
        call.halfClose()
        begin(call)
        return call
    }

    /// A call whose messages follow.
    package func open(
        _ method: Method, tag: Int = 0, deadline: MonotonicTime? = nil,
        metadata: Metadata = [], _ handler: any GRPCResponseHandler
    ) -> GRPCClientCall {
        let call = GRPCClientCall(headers(method, metadata), tag: tag, deadline: deadline, handler)
        begin(call)
        return call
    }

    /// `more`: fields besides those of every call.
    func headers(_ method: Method, _ more: Metadata) -> GRPCRequestHeaders {
        if let known = headers[method.rawValue], known.more.elementsEqual(more, by: ==) { return known.all }
        let made = GRPCRequestHeaders(
            path: method.path, scheme: context(endpoint) == nil ? "http" : "https",
            authority: endpoint.authority, metadata: metadata(method) + more)
        headers[method.rawValue] = (more, made)
        return made
    }

    private func metadata(_ method: Method) -> [(String, String)] {
        var fields: [(String, String)] = []
        // An old token is no part of asking for a new one.
        if let token, method != .authenticate { fields.append(("token", token)) }
        if requiresLeader, method == .watch || method == .leaseKeepAlive {
            fields.append(Self.requireLeader)
        }
        return fields
    }

    private func forgetHeaders() { headers = Array(repeating: nil, count: Method.allCases.count) }

    func begin(_ call: GRPCClientCall) {
        guard call.isOpen else { return }  // given up while it waited for a connection
        if case .connected(let connection) = state {
            if connection.begin(call) { return }
            // It takes no more calls (GOAWAY): it ends by itself, and another takes its place.
            drain()
        }
        if case .closed = state {
            return call.fail(GRPCStatus(.cancelled, "grpc: the client connection is closing"))
        }
        waiting.append(call)
        if case .idle = state { dial() }
    }

    private func dial() {
        dialCount += 1
        dialDeadline = loop.now + dialTimeout
        let proxy = proxy?.leading(to: endpoint)
        let first = proxy?.address ?? endpoint
        state = .dialling(
            connector.connect(host: first.host, port: first.port, timeout: dialTimeout) { [self] result in
                dialled(result, proxy)
            })
    }

    private func dialled(_ result: Result<Connection, NetError>, _ proxy: HTTPProxy?) {
        switch result {
        case .success(let socket):
            if let proxy { tunnel(socket, proxy) } else { reached(socket) }
        case .failure(let error):
            refused("Error while dialing: " + (proxy?.failure("is not reached: \(error)") ?? dialText(error)))
        }
    }

    private func tunnel(_ socket: Connection, _ proxy: HTTPProxy) {
        func ended(_ failure: String?) {
            guard case .greeting(let mine) = state, mine === socket else { return }
            cancelDialEnd()
            if let failure { refused("Error while dialing: \(failure)") } else { reached(socket) }
        }
        beginHandshake(socket) { ended(proxy.failure("does not answer")) }
        ProxyTunnel(socket, proxy, to: endpoint, done: ended)
    }

    private func reached(_ socket: Connection) {
        if let context = context(endpoint) { greet(socket, context) } else { connected(socket) }
    }

    /// As Go says it, with the address.
    private func dialText(_ error: NetError) -> String {
        guard case .system("dial tcp", let errno) = error else { return "dial tcp: \(error)" }
        if error.isTimeout { return "dial tcp \(endpoint.authority): i/o timeout" }
        return NetError.system(call: "dial tcp \(endpoint.authority): connect", errno: errno).description
    }

    /// What TLS is spoken with there; nil: none is.
    private func context(_ endpoint: Endpoint) -> TLSContext? {
        switch endpoint.security {
        case .plain: return nil
        case .asGiven: return security
        case .secure:
            invariant(
                security != nil,
                "An endpoint has the scheme https, but the channel was made without TLS settings.")
            return security
        }
    }

    private func beginHandshake(_ socket: Connection, timedOut: @escaping () -> Void) {
        state = .greeting(socket)
        dialEnd = loop.schedule(after: max(dialDeadline - loop.now, .zero)) {
            timedOut()
            socket.close()
        }
    }

    private func greet(_ socket: Connection, _ context: TLSContext) {
        beginHandshake(socket) { [self] in greeted(socket, "context deadline exceeded") }
        TLSSession(socket, context, host: serverName ?? endpoint.serverName) { [self] error in
            greeted(socket, error?.description)
        }
    }

    /// The connection is secure, or `failure` says why it never will be.
    private func greeted(_ socket: Connection, _ failure: String?) {
        guard case .greeting(let mine) = state, mine === socket else { return }
        cancelDialEnd()
        if let failure { refused("authentication handshake failed: \(failure)") } else { connected(socket) }
    }

    private func cancelDialEnd() {
        if let dialEnd { loop.cancel(dialEnd) }
        dialEnd = nil
    }

    /// Nothing listens there that could be asked: the next endpoint has its turn, after a pause.
    private func refused(_ reason: String) {
        state = .resting
        let failed = takeWaiting()
        current = (current + 1) % endpoints.count
        forgetHeaders()
        let text = "connection error: desc = \"transport: \(reason)\""
        for call in failed { call.fail(GRPCStatus(.unavailable, text)) }
        loop.schedule(after: Self.pause) { [self] in rested() }
    }

    /// Gives up the endpoint in use, which takes connections and serves nobody: the next has its turn.
    package func leaveEndpoint() {
        let was = state
        switch was {
        case .idle, .connected: state = .idle
        default: return
        }
        current = (current + 1) % endpoints.count
        forgetHeaders()
        if case .connected(let connection) = was { connection.close() }
    }

    /// Lets the connection close when its calls have ended, or gives up the dial. The next call dials again.
    func drain() {
        switch state {
        case .connected(let connection):
            state = .idle
            draining.append(connection)
            connection.drain()
        case .dialling, .greeting: stop(entering: .idle, .endpointLeft)
        case .idle, .resting, .closed: break
        }
    }

    private func connected(_ socket: Connection) {
        var made: GRPCClientConnection?
        let connection = GRPCClientConnection(socket, configuration) { [self] in
            draining.removeAll { $0 === made }
            guard let made, case .connected(let mine) = state, mine === made else { return }
            state = .idle
        }
        made = connection
        state = .connected(connection)
        for call in takeWaiting() { begin(call) }
    }

    private func takeWaiting() -> [GRPCClientCall] {
        var taken: [GRPCClientCall] = []
        swap(&taken, &waiting)
        return taken
    }

    private func rested() {
        guard case .resting = state else { return }
        state = .idle
        waiting.removeAll { !$0.isOpen }
        if !waiting.isEmpty { dial() }
    }

    /// Cuts the connection: open calls end with code 14, waiting ones and later ones with code 1.
    package func close() {
        stop(entering: .closed, GRPCStatus(.cancelled, "grpc: the client connection is closing"))
        for connection in draining { connection.close() }
    }

    /// The calls that wait for a connection end with `status`.
    private func stop(entering next: State, _ status: GRPCStatus) {
        let was = state
        state = next
        switch was {
        case .dialling(let attempt): attempt.cancel()
        case .greeting(let socket):
            cancelDialEnd()
            socket.close()
        case .connected(let connection): connection.close()
        case .idle, .resting, .closed: break
        }
        for call in takeWaiting() { call.fail(status) }
    }
}
