import DaemonConfiguration
import Glibc
import HTTP
import Logging
import Net
import Recovery
import Services

/// The listening sockets of a member. They are bound before anything else starts, so that an address in use
/// ends the start without consequences, and early clients wait in the backlog.
struct Sockets: Sendable {
    /// For gRPC and HTTP; only for gRPC if there are `web` sockets.
    var client: [Port] = []
    /// For HTTP only (--listen-client-http-urls).
    var web: [Port] = []
    /// For health pages and metrics only (--listen-metrics-urls).
    var metrics: [Port] = []
    var peer: [Port] = []

    /// One address, and whether it accepts TLS, plain connections, or both: an http and an https URL may have
    /// the same address.
    struct Port: Sendable {
        let socket: ListeningSocket
        let takesPlain: Bool
        let takesTLS: Bool
    }

    /// The public address of a cloud's machine is usually not on any of its interfaces.
    static let addressAdvice =
        "Use an address of this machine, or 0.0.0.0 for all; a public address belongs in the advertised URLs"

    /// For a member that listens nowhere.
    init() {}

    /// Binds the sockets for all URLs of the configuration.
    init(_ listeners: ServerConfiguration.Listeners) throws(BootError) {
        peer = try Self.bind(listeners.peerURLs, listeners, "listen-peer-urls")
        client = try Self.bind(listeners.clientURLs, listeners, "listen-client-urls")
        web = try Self.bind(listeners.clientHTTPURLs, listeners, "listen-client-http-urls")
        metrics = try Self.bind(listeners.metricsURLs, listeners, "listen-metrics-urls")
    }

    /// Writes etcd's lines letter for letter, because test fixtures wait for them and read the port there.
    func logServing(to logger: Logger) {
        for (ports, traffic) in [(client, web.isEmpty ? "grpc+http" : "grpc"), (web, "http")] {
            for port in ports {
                let fields: Logger.Metadata = [
                    "traffic": "\(traffic)", "address": "\(port.socket.boundAddress)",
                ]
                if port.takesPlain {
                    logger.info(
                        "serving client traffic insecurely; this is strongly discouraged!", metadata: fields)
                }
                if port.takesTLS { logger.info("serving client traffic securely", metadata: fields) }
            }
        }
    }

    private static func bind(
        _ urls: [ListenURL], _ listeners: ServerConfiguration.Listeners, _ flag: String
    ) throws(BootError) -> [Port] {
        var ports: [Port] = []
        var bound: Set<String> = []
        for url in urls where bound.insert(url.address).inserted {
            if url.port == nil, !url.scheme.isSocketFile {
                throw .configuration("--\(flag): listen tcp \(url.address): invalid port")
            }
            let address: ListenAddress =
                url.scheme.isSocketFile
                ? .unix(path: url.address) : .tcp(host: url.systemHost, port: url.port ?? 0)
            do throws(NetError) {
                let schemes = urls.filter { $0.address == url.address }.map(\.scheme.isSecure)
                ports.append(
                    Port(
                        socket: try ListeningSocket(address, reusePort: listeners.reusePort),
                        takesPlain: schemes.contains(false), takesTLS: schemes.contains(true)))
            } catch {
                let network = url.scheme.isSocketFile ? "unix" : "tcp"
                throw BootError.configuration(
                    "--\(flag): listen \(network) \(url.address): \(describe(error))")
            }
        }
        return ports
    }
}

private func describe(_ error: NetError) -> String {
    switch error {
    case .system(let call, EADDRNOTAVAIL):
        "\(call): \(text(of: EADDRNOTAVAIL).lowercasedFirst). \(Sockets.addressAdvice)"
    case .system(let call, let number): "\(call): \(text(of: number).lowercasedFirst)"
    default: "\(error)"
    }
}

extension String {
    /// The first letter in lower case, as Go writes the messages of the system.
    fileprivate var lowercasedFirst: String { prefix(1).lowercased() + dropFirst() }
}

/// The listeners of one event loop. They are created and used on its thread.
final class LoopListeners {
    private var servers: [HTTPServer] = []

    /// Adds a server that accepts connections from `ports`.
    func serve(_ server: HTTPServer, _ ports: [Sockets.Port], _ acceptors: Acceptors) throws(NetError) {
        servers.append(server)
        server.whenGreetedByTLS = acceptors.greetedByTLS
        for port in ports { try server.serve(port.socket, carry: acceptors.carry(port)) }
    }

    /// Stops accepting. Open connections may finish their requests within `grace`.
    func drain(grace: Duration) {
        for server in servers { server.drain(grace: grace) {} }
    }

    var isIdle: Bool { servers.allSatisfy { $0.connectionCount == 0 } }
}
