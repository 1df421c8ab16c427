import HTTP
import Net
import TLS

/// An answer to a plain request for a page, such as `/health`.
package struct WebPage: Sendable {
    package var status = 0
    /// The server's clock, as it writes it into its answers (RFC 9110 section 6.6.1).
    package var date: String?
    package var body: [UInt8] = []

    package var text: String { String(decoding: body, as: UTF8.self) }
}

extension Client {
    /// A page of the endpoint in use.
    package func page(_ path: String) async throws(EtcdError) -> WebPage { try await transport.page(path) }

    /// As they were given.
    package var endpoints: [String] { transport.configuration.endpoints }
}

extension Transport {
    /// Asks for a page over a connection of its own; it has the time that a dial has, twice.
    func page(_ path: String) async throws(EtcdError) -> WebPage {
        let endpoint = try failover().endpoint
        let context = try security(endpoint, protocols: ["http/1.1"])
        let result: Result<WebPage, EtcdError> = await withCheckedContinuation { continuation in
            let fetch = PageFetch(endpoint, path) { continuation.resume(returning: $0) }
            fetch.proxy = configuration.proxy?.leading(to: endpoint)
            fetch.begin(connector, loop, context, configuration.tls?.serverName, configuration.attemptTimeout)
        }
        return try result.get()
    }
}

/// One request for a page, and its answer, for which `done` is called once.
package final class PageFetch: HTTPExchange {
    private let endpoint: Endpoint
    private let path: String
    private var done: ((Result<WebPage, EtcdError>) -> Void)?
    private var socket: Connection?
    private var connection: HTTPClientConnection?
    private var page = WebPage()
    fileprivate var proxy: HTTPProxy?

    package init(
        _ endpoint: Endpoint, _ path: String, _ done: @escaping (Result<WebPage, EtcdError>) -> Void
    ) {
        self.endpoint = endpoint
        self.path = path
        self.done = done
    }

    /// Connects and asks. `context`: what TLS is spoken with; nil: none is. The answer has the time of a
    /// dial.
    package func begin(
        _ connector: Connector, _ loop: EventLoop, _ context: TLSContext?, _ serverName: String?,
        _ dialTimeout: Duration
    ) {
        let first = proxy?.address ?? endpoint
        _ = connector.connect(host: first.host, port: first.port, timeout: dialTimeout) {
            [self] result in
            switch result {
            case .success(let socket): tunnel(socket) { [self] in greet(socket, context, serverName) }
            case .failure(let error): end(.failure(EtcdError(.unavailable, "\(error)")))
            }
        }
        loop.schedule(after: dialTimeout * 2) { [self] in
            end(.failure(EtcdError(.deadlineExceeded, "no answer in time")))
        }
    }

    private func tunnel(_ socket: Connection, then proceed: @escaping () -> Void) {
        self.socket = socket
        guard let proxy else { return proceed() }
        ProxyTunnel(socket, proxy, to: endpoint) { [self] failure in
            if let failure { end(.failure(EtcdError(.unavailable, failure))) } else { proceed() }
        }
    }

    private func greet(_ socket: Connection, _ context: TLSContext?, _ serverName: String?) {
        guard let context else { return ask(socket) }
        TLSSession(socket, context, host: serverName ?? endpoint.serverName) { [self] error in
            if let error { end(.failure(EtcdError(.unavailable, error.description))) } else { ask(socket) }
        }
    }

    private func ask(_ socket: Connection) {
        if done == nil { return }
        let connection = HTTPClientConnection(socket)
        self.connection = connection
        guard connection.isIdle else {
            return end(.failure(EtcdError(.unavailable, "the connection was lost")))
        }
        connection.send(HTTP1Request(method: "GET", target: path, host: endpoint.authority), self)
    }

    /// The first ending counts.
    private func end(_ result: Result<WebPage, EtcdError>) {
        guard let done = done.take() else { return }
        done(result)
        if let connection { connection.close() } else { socket?.close() }
        connection = nil
        socket = nil
    }

    package func began(_ head: HTTP1ResponseHead) {
        page.status = head.status
        page.date = head.header("date")
    }

    package func received(_ bytes: borrowing RawSpan) {
        // The buffer does not leave the closure.
        unsafe bytes.withUnsafeBytes { unsafe page.body.append(contentsOf: $0) }
    }

    package func ended() { end(.success(page)) }

    package func failed(_ error: HTTPClientError) { end(.failure(EtcdError(.unavailable, "\(error)"))) }
}
