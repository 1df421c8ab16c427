import Net
import TLS

/// Connects to peer URLs from one event loop, over TLS where they say https.
package final class PeerDialer {
    fileprivate let loop: EventLoop
    fileprivate let connector: Connector
    /// Nil: https URLs are refused.
    fileprivate let security: TLSContext?

    package init(loop: EventLoop, connector: Connector, security: TLSIdentity? = nil) {
        self.loop = loop
        self.connector = connector
        self.security = security.map { TLSContext($0) }
    }

    /// Calls `done` exactly once on the loop, never from within this call, unless the dial is cancelled
    /// before. It gets a connection that has no machine yet, or the reason why there is none. `timeout` is
    /// for the socket and the handshake together.
    func connect(
        _ url: PeerURL, timeout: Duration, _ done: @escaping (Result<Connection, PeerRequestError>) -> Void
    ) -> PeerDial {
        PeerDial(self, url, timeout, done)
    }
}

/// A connection on its way: connecting ──▶ greeting (TLS) ──▶ over.
final class PeerDial {
    private let dialer: PeerDialer
    private let url: PeerURL
    private var done: ((Result<Connection, PeerRequestError>) -> Void)?
    private var attempt: ConnectAttempt?
    private var greeting: Connection?
    private var timer: Timer?
    /// True when the host has taken the connection, whatever became of the handshake.
    private(set) var hasConnected = false

    fileprivate init(
        _ dialer: PeerDialer, _ url: PeerURL, _ timeout: Duration,
        _ done: @escaping (Result<Connection, PeerRequestError>) -> Void
    ) {
        self.dialer = dialer
        self.url = url
        self.done = done
        if url.isSecure {
            timer = dialer.loop.schedule(after: timeout) { [self] in finish(.failure(.timeout)) }
        }
        attempt = dialer.connector.connect(host: url.host, port: url.port, timeout: timeout) {
            [self] result in
            attempt = nil
            switch result {
            case .success(let connection): connected(connection)
            case .failure(let error): finish(.failure(.net(error)))
            }
        }
    }

    private func connected(_ connection: Connection) {
        hasConnected = true
        guard url.isSecure else { return finish(.success(connection)) }
        guard let context = dialer.security else {
            connection.close()
            return finish(.failure(.noSecurity))
        }
        greeting = connection
        TLSSession(connection, context, host: url.serverName) { [self] error in
            greeting = nil
            if let error { finish(.failure(.tls(error))) } else { finish(.success(connection)) }
        }
    }

    private func finish(_ result: Result<Connection, PeerRequestError>) {
        let done = done
        end()
        if let done { done(result) } else if case .success(let connection) = result { connection.close() }
    }

    /// Gives up without calling `done`.
    func cancel() { end() }

    private func end() {
        done = nil
        if let timer { dialer.loop.cancel(timer) }
        timer = nil
        attempt?.cancel()
        attempt = nil
        let connection = greeting
        greeting = nil
        connection?.close()
    }
}
