import Invariants
import Net

/// The server side of TLS on one event loop: starts a session for every accepted connection.
///
/// A handshake costs as much as hundreds of requests (0.5 ms with RSA-2048). So the loop does one of them in
/// each pass: when a thousand clients reconnect at once, the connected ones do not wait for them.
package final class TLSAcceptor {
    private let loop: EventLoop
    private let context: TLSContext
    let takesPlain: Bool
    private let hosts: HostCheck?
    private let refused: (Refusal) -> Void
    private var waiting: [TLSSession] = []
    private var waitingStart = 0
    private var isTurnDue = false
    /// The number of sessions whose handshake is not complete.
    private var greetingCount = 0

    /// Describes a connection whose handshake has failed.
    package struct Refusal {
        package let peer: SocketAddress
        package let error: TLSError
        /// The host that the client asked for (SNI).
        package var askedHost: String?
        /// The common name of the client's certificate, if that is the reason.
        package var commonName: String?
        /// True when the client has sent nothing, as port checks do.
        package var isSilent = false

        package init(peer: SocketAddress, error: TLSError) {
            self.peer = peer
            self.error = error
        }
    }

    /// The largest number of handshakes at a time. Further connections are closed at once.
    static let greetingsMax = 4096
    /// The connections that are passed over in one pass because their clients have closed them.
    private static let abandonedPerPass = 64
    /// The time limit of a handshake (etcd client/pkg/transport). The machine inside the session closes the
    /// connection.
    static let patience: Duration = .seconds(10)

    /// `takesPlain`: clients that do not begin with TLS are served without it. `checksAddress`: a client's
    /// certificate must be valid for the client's address, if it names any. `refused` is called for every
    /// connection whose handshake fails.
    package init(
        loop: EventLoop, identity: TLSIdentity, takesPlain: Bool = false, checksAddress: Bool = false,
        refused: @escaping (Refusal) -> Void
    ) {
        invariant(
            identity.side == .server, "A client's certificate was given to a port that accepts connections.")
        self.loop = loop
        context = TLSContext(identity)
        self.takesPlain = takesPlain
        hosts = checksAddress ? HostCheck(loop: loop) : nil
        self.refused = refused
    }

    /// Starts the session of an accepted connection. The machine is attached to the session.
    package func carry(_ connection: Connection) {
        if greetingCount >= Self.greetingsMax {
            refused(Refusal(peer: connection.peer, error: .library("too many handshakes at a time")))
            return connection.close()
        }
        greetingCount += 1
        let peer = connection.peer
        weak var session: TLSSession?
        let begun = TLSSession(connection, context, host: "", acceptor: self) { [self] error in
            greetingCount -= 1
            guard let error else { return }
            var refusal = Refusal(peer: peer, error: error)
            refusal.askedHost = session?.askedHost
            refusal.commonName = session?.refusedName
            refusal.isSilent = error == .ended && session?.hasBegun == false
            refused(refusal)
        }
        session = begun
    }

    /// Tells of a connection that is closed after its handshake.
    func report(_ error: TLSError, of peer: SocketAddress, commonName: [UInt8]?) {
        var refusal = Refusal(peer: peer, error: error)
        refusal.commonName = commonName.map { String(decoding: $0, as: UTF8.self) }
        refused(refusal)
    }

    func hasWaited(since start: MonotonicTime) -> Bool { loop.now - start >= Self.patience }

    // Turns.

    func queue(_ session: TLSSession) {
        waiting.append(session)
        planTurn()
    }

    private func planTurn() {
        if isTurnDue || waitingStart == waiting.count { return }
        isTurnDue = true
        // The next handshake is done in the next pass: any time later than now will do.
        loop.schedule(at: loop.now + .nanoseconds(1)) { [self] in
            isTurnDue = false
            for _ in 0..<Self.abandonedPerPass where waitingStart < waiting.count {
                if takeTurn() { break }
            }
            planTurn()
        }
    }

    /// Returns false if the client was gone, so that no handshake was done.
    private func takeTurn() -> Bool {
        let session = waiting[waitingStart]
        waitingStart += 1
        if waitingStart == waiting.count || waitingStart >= 256 {
            waiting.removeFirst(waitingStart)
            waitingStart = 0
        }
        let isAbandoned = session.isAbandoned
        if isAbandoned { session.inputEnded() } else { session.takeTurn() }
        return !isAbandoned
    }

    // Addresses.

    /// Checks whether the certificate is valid for the client's address. Returns nil when nothing speaks
    /// against it. Otherwise returns a function that looks the names up and reports the problem later, or nil
    /// for none. Source: etcd client/pkg/transport/listener_tls.go.
    func addressCheck(
        _ certificate: Certificate?, _ peer: SocketAddress
    ) -> ((@escaping (String?) -> Void) -> Void)? {
        guard let hosts, let certificate, let host = peer.host else { return nil }
        let (names, addresses) = (certificate.hostNames, certificate.addresses)
        if names.isEmpty && addresses.isEmpty { return nil }
        if !addresses.isEmpty && certificate.isValid(for: host) { return nil }
        if names.isEmpty {
            let text = "x509: " + certificate.mismatch(host).text
            return { [loop] answer in loop.schedule(after: .zero) { answer(text) } }
        }
        return { answer in
            hosts.isAddress(peer, of: names) { isIt in
                let list = names.map { "\"\($0)\"" }.joined(separator: " ")
                answer(isIt ? nil : "tls: \"\(host)\" does not match any of DNSNames [\(list)]")
            }
        }
    }
}
