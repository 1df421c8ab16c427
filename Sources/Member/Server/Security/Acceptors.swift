import DaemonConfiguration
import Logging
import Net
import TLS

/// How the ports of one kind accept connections on one event loop: with TLS, without it, or both.
struct Acceptors {
    private let loop: EventLoop
    private let identity: TLSIdentity?
    private let checksAddress: Bool
    private let refused: (TLSAcceptor.Refusal) -> Void

    /// `name` is the name of these ports in the log: `client` or `peer`.
    init(
        _ loop: EventLoop, _ identity: TLSIdentity?, _ name: String, _ logger: Logger,
        checksAddress: Bool = false
    ) {
        self.loop = loop
        self.identity = identity
        self.checksAddress = checksAddress
        refused = { refusal in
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
        let error = TLSError.library("this port is plain, and the client began with a TLS handshake")
        refused(TLSAcceptor.Refusal(peer: peer, error: error))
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
