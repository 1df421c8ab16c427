import Doctor
import EtcdAPI
import EtcdClient
import Gateway
import HTTP
import Net
import TLS
import Undo
import Wire

/// The console of `etcdctl ui`: a server on the loopback address that is a client of the cluster.
///
/// Whoever can use it has the rights of that client. So every path begins with a secret, which other users of
/// the machine and other pages in the browser do not know. A cookie would be sent to every port of the host.
package struct LocalConsole: Sendable {
    private static let host = "127.0.0.1"
    private static let secretBytes = 16
    /// Further connections wait in the backlog.
    private static let connectionsMax = 256

    fileprivate let client: Client
    fileprivate let access: ClusterAccess
    fileprivate let settings: ConsolePages.Settings
    fileprivate let secretPath = "/" + (0..<secretBytes).map { _ in hexByte(.random(in: 0...255)) }.joined()
    private let socket: ListeningSocket

    /// Listens at `port`, or at a free one if that is 0. `client` must be made of `configuration`.
    package init(
        _ client: Client, _ configuration: Configuration, _ etcdctl: SuggestedCommand, times: RevisionTimes,
        port: UInt16, isReadOnly: Bool
    ) throws(NetError) {
        self.client = client
        access = ClusterAccess(client: configuration, etcdctl: etcdctl)
        settings = .init(isReadOnly: isReadOnly, times: times, localUser: configuration.user ?? "")
        socket = try ListeningSocket(.tcp(host: Self.host, port: port))
    }

    package var url: String { "http://\(Self.host):\(socket.port)\(secretPath)/ui/" }

    /// Serves on a thread of its own until the process ends.
    package func serve() async throws {
        try await withCheckedThrowingContinuation { (end: CheckedContinuation<Void, any Error>) in
            do {
                try Thread(name: "console") { end.resume(with: Result { try run() }) }.detach()
            } catch {
                end.resume(throwing: error)
            }
        }
    }

    private func run() throws {
        let loop = try EventLoop(doorbell: Doorbell())
        let http = HTTPConfiguration(routes: GRPCRoutes(Method.paths))
        let server = HTTPServer(
            loop: loop, configuration: http, grpc: nil, web: LocalEndpoints(self, http, loop),
            budget: ConnectionBudget(limit: Self.connectionsMax))
        try server.serve(socket)
        withExtendedLifetime(server) { loop.run() }
    }
}

/// Has below the secret path what the page needs of a member's client port.
private final class LocalEndpoints: WebApplication {
    private let console: LocalConsole
    private let pages: ConsolePages
    private let gateway: Gateway

    init(_ console: LocalConsole, _ http: HTTPConfiguration, _ loop: EventLoop) {
        self.console = console
        pages = ConsolePages(console.settings, loop: loop)
        let calls = ForwardedCalls(console.client, timeout: console.access.client.timeout, loop: loop)
        gateway = Gateway(
            calls: GRPCInnerCalls(configuration: http, application: calls), configuration: http, loop: loop,
            usesCertificates: { false })
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        guard hasSecret(request.path), isOfOwnPage(request) else {
            return responder.respond(
                .error(403, "Open the URL that etcdctl ui has printed. Each run has its own."))
        }
        var request = request
        request.path.removeFirst(console.secretPath.count)
        if let refusal = pages.refusal(ofChange: request) { return responder.respond(refusal) }
        if ConsolePages.serves(request.path) { return pages.handle(request, responder) { console.access } }
        guard request.path == "/metrics" else { return gateway.handle(request, responder) }
        pages.answer(responder) { [client = console.client] in
            guard let page = try? await client.page("/metrics"), page.status == 200 else { return .notFound }
            return .text(page.text)
        }
    }

    /// The time that this takes does not tell how much of a guess was right.
    private func hasSecret(_ path: String) -> Bool {
        let secret = console.secretPath.utf8
        return path.utf8.count > secret.count && zip(path.utf8, secret).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }

    /// Another page is refused even with the secret. The port is free to differ, as it may behind `ssh -L`.
    private func isOfOwnPage(_ request: WebRequest) -> Bool {
        let host = request.header("Host") ?? ""
        return ["127.0.0.1", "::1", "localhost"].contains(AccessControl.hostName(host))
            && [nil, "http://\(host)"].contains(request.header("Origin"))
    }
}

extension Configuration {
    /// The name by which a cluster with authentication knows this client; nil if a token names it.
    fileprivate var user: String? {
        if token != nil { return nil }
        let own = TLSSettings(
            certificateFile: tls?.certificate, keyFile: tls?.key, peer: .anyone, protocols: [])
        return credentials?.name ?? (try? TLSCredentials(.client, own))?.commonName
    }
}
