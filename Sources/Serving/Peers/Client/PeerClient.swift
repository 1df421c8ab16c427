import HTTP
import Net

/// HTTP/1.1 requests to other members on one event loop, each answered exactly once.
///
/// Connections are kept for a while and used again. A GET on a kept connection that is lost before anything
/// of the answer came is made once more on a fresh one: the server had closed it as idle. A POST is not, for
/// it may have arrived, and what it asks must not be done twice.
package final class PeerClient {
    /// A larger body of an answer ends the request with `.tooLarge`.
    static let bodyBytesMax = 4 << 20
    /// The number of connections kept for each member, and the time for it: less than the 5 s for which a
    /// peer port waits for a request.
    private static let keptPerMemberMax = 16
    private static let keptFor: Duration = .milliseconds(4500)

    let loop: EventLoop
    /// What is added to the timeout of every request, for members that are far apart.
    package var latencyAllowance = Duration.zero
    private let dialer: PeerDialer
    private var kept: [PeerURL: [HTTPClientConnection]] = [:]
    private var open: [ObjectIdentifier: Exchange] = [:]

    package init(loop: EventLoop, dialer: PeerDialer) {
        self.loop = loop
        self.dialer = dialer
    }

    /// Makes a request. `url` is scheme and authority (`http://10.0.0.1:2380`), `path` begins with a slash
    /// and may hold a query. `answer` is called once on the loop, never from within this call.
    @discardableResult
    package func request(
        _ method: String, url: String, path: String, headers: [WebHeader] = [], body: [UInt8] = [],
        timeout: Duration, _ answer: @escaping (Result<WebResponse, PeerRequestError>) -> Void
    ) -> PeerRequest {
        guard let target = PeerURL(url) else {
            loop.schedule(after: .zero) { answer(.failure(.badURL(url))) }
            return PeerRequest(exchange: nil)
        }
        let request = HTTP1Request(
            method: method, target: path, host: target.authority, headers: headers,
            body: body.isEmpty ? .none : .bytes(body))
        let exchange = Exchange(self, target, request, answer)
        open[ObjectIdentifier(exchange)] = exchange
        exchange.begin(timeout: timeout + latencyAllowance)
        return PeerRequest(exchange: exchange)
    }

    /// Closes every connection and drops every request without an answer.
    package func close() {
        for exchange in Array(open.values) { exchange.abandon() }
        open = [:]
        for connection in kept.values.joined() { connection.close() }
        kept = [:]
    }

    fileprivate func takeKept(_ url: PeerURL) -> HTTPClientConnection? {
        while let connection = kept[url]?.popLast() {
            if connection.isIdle, loop.now - connection.lastRead < Self.keptFor { return connection }
            connection.close()
        }
        return nil
    }

    fileprivate func keep(_ connection: HTTPClientConnection, _ url: PeerURL) {
        guard connection.isIdle, kept[url, default: []].count < Self.keptPerMemberMax else {
            return connection.close()
        }
        kept[url, default: []].append(connection)
        loop.schedule(after: Self.keptFor) { [weak self, weak connection] in
            guard let self, let connection else { return }
            closeIfUnused(connection, url)
        }
    }

    private func closeIfUnused(_ connection: HTTPClientConnection, _ url: PeerURL) {
        guard let place = kept[url]?.firstIndex(where: { $0 === connection }),
            loop.now - connection.lastRead >= Self.keptFor
        else { return }
        kept[url]?.remove(at: place)
        if kept[url]?.isEmpty == true { kept[url] = nil }
        connection.close()
    }

    fileprivate func connect(
        _ url: PeerURL, timeout: Duration, _ done: @escaping (Result<Connection, PeerRequestError>) -> Void
    ) -> PeerDial {
        dialer.connect(url, timeout: timeout, done)
    }

    fileprivate func forget(_ exchange: Exchange) { open[ObjectIdentifier(exchange)] = nil }
}

/// A request that was made.
package struct PeerRequest {
    fileprivate weak var exchange: Exchange?

    /// Closes its connection if it is on its way. It then gets no answer.
    package func abandon() { exchange?.abandon() }
}

/// One request on its way: connecting ──▶ asking ──▶ answered.
private final class Exchange: HTTPExchange {
    private unowned let client: PeerClient
    private let url: PeerURL
    private let request: HTTP1Request
    private var answer: ((Result<WebResponse, PeerRequestError>) -> Void)?
    private var attempt: PeerDial?
    private var connection: HTTPClientConnection?
    private var isOnKeptConnection = false
    private var timer: Timer?
    private var deadline = MonotonicTime(nanoseconds: 0)
    private var response: WebResponse?

    init(
        _ client: PeerClient, _ url: PeerURL, _ request: HTTP1Request,
        _ answer: @escaping (Result<WebResponse, PeerRequestError>) -> Void
    ) {
        self.client = client
        self.url = url
        self.request = request
        self.answer = answer
    }

    func begin(timeout: Duration) {
        deadline = client.loop.now + timeout
        timer = client.loop.schedule(at: deadline) { [self] in finish(.failure(.timeout)) }
        if let kept = client.takeKept(url) {
            isOnKeptConnection = true
            ask(kept)
        } else {
            dial()
        }
    }

    /// Ends the request without an answer.
    func abandon() {
        answer = nil
        finish(.failure(.closed))
    }

    private func dial() {
        attempt = client.connect(url, timeout: deadline - client.loop.now) { [self] result in
            attempt = nil
            switch result {
            case .success(let connection): ask(HTTPClientConnection(connection))
            case .failure(let error): finish(.failure(error))
            }
        }
    }

    private func ask(_ connection: HTTPClientConnection) {
        guard connection.isIdle else { return finish(.failure(.closed)) }
        self.connection = connection
        connection.send(request, self)
    }

    func began(_ head: HTTP1ResponseHead) {
        response = WebResponse(status: head.status, headers: head.headers)
    }

    func received(_ bytes: borrowing RawSpan) {
        guard let count = response?.body.count, count + bytes.byteCount <= PeerClient.bodyBytesMax else {
            return finish(.failure(.tooLarge))
        }
        // Safe: the buffer does not leave the closure; append copies it.
        unsafe bytes.withUnsafeBytes { unsafe response?.body.append(contentsOf: $0) }
    }

    func ended() {
        guard let connection, let response else { return }
        self.connection = nil
        client.keep(connection, url)
        finish(.success(response))
    }

    func failed(_ error: HTTPClientError) {
        guard connection != nil else { return }
        connection = nil
        if isOnKeptConnection, response == nil, error == .closed, request.method == "GET" {
            isOnKeptConnection = false
            return dial()
        }
        finish(.failure(PeerRequestError(error)))
    }

    private func finish(_ result: Result<WebResponse, PeerRequestError>) {
        if let timer { client.loop.cancel(timer) }
        timer = nil
        attempt?.cancel()
        attempt = nil
        let connection = connection
        self.connection = nil
        connection?.close()
        client.forget(self)
        let answer = answer
        self.answer = nil
        answer?(result)
    }
}
