import DaemonConfiguration
import Logging
import Net
import TLS
import Telemetry

/// How the ports of one kind accept connections on one event loop: with TLS, without it, or both.
struct Acceptors {
    private let loop: EventLoop
    private let identity: TLSIdentity?
    private let checksAddress: Bool
    private let refused: (TLSAcceptor.Refusal) -> Void

    /// `name` is the name of these ports in the log: `client` or `peer`.
    init(
        _ loop: EventLoop, _ identity: TLSIdentity?, _ name: String, _ logger: Logger,
        checksAddress: Bool = false, counting failed: FailedHandshakes? = nil
    ) {
        self.loop = loop
        self.identity = identity
        self.checksAddress = checksAddress
        refused = { refusal in
            if !refusal.isSilent {
                failed?.add(
                    refusal.error.cause, of: refusal.peer.host ?? "\(refusal.peer)", "\(refusal.error)",
                    at: loop.now.nanoseconds)
            }
            var metadata: Logger.Metadata = [
                "remote-addr": "\(refusal.peer)", "server-name": "\(refusal.askedHost ?? "")",
                "error": "\(refusal.error)",
            ]
            if let name = refusal.commonName { metadata["common-name"] = "\(name)" }
            // A port check once a second would fill the log.
            logger.log(
                level: refusal.isSilent ? .debug : .warning, "rejected connection on \(name) endpoint",
                metadata: metadata)
        }
    }

    init(
        forPeers loop: EventLoop, _ configuration: ServerConfiguration, _ security: MemberSecurity,
        _ logger: Logger
    ) {
        let checksAddress = !configuration.security.peer.skipClientSANVerification
        self.init(loop, security.peer?.identity, "peer", logger, checksAddress: checksAddress)
    }

    /// Called when a client uses TLS on a port without it. The client gets an answer in plain HTTP, and the
    /// log names it.
    func greetedByTLS(_ peer: SocketAddress) {
        refused(TLSAcceptor.Refusal(peer: peer, error: .plainPort))
    }

    /// The function that gets the accepted connections of a port before the server, or nil if they go to the
    /// server directly.
    func carry(_ port: Sockets.Port) -> ((Connection) -> Void)? {
        guard port.takesTLS else { return nil }
        guard let identity else {
            fatalError("A port takes TLS connections, but no certificate was loaded for it.")
        }
        let acceptor = TLSAcceptor(
            loop: loop, identity: identity, takesPlain: port.takesPlain, checksAddress: checksAddress,
            refused: refused)
        return { acceptor.carry($0) }
    }
}

extension TLSError {
    fileprivate static let plainPort = library(
        "this port is plain, and the client began with a TLS handshake")

    fileprivate var cause: FailedHandshakes.Cause {
        switch self {
        case .untrusted, .refused: .clientCertificate
        // The alerts about a certificate (RFC 8446 section 6.2).
        case .alert(42...46), .alert(48), .alert(51): .memberCertificate
        case .noCertificate: .noCertificate
        case .notTLS, .plainPort: .scheme
        case .ended, .timeout: .unfinished
        case .material, .alert, .library: .negotiation
        }
    }
}
