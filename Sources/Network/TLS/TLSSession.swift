import COpenSSL
import Invariants
import Net

/// TLS on one connection, between the bytes on the wire and the machine that reads and writes the plain
/// bytes.
///
///     greeting ──handshake done──▶ (checking ──▶) secure ──close_notify, end of input──▶ ended
///        ├──refused, alert, lost──▶ failed ◀──alert──┘
///        └──no TLS, where that is allowed──▶ plain
///
/// The handshakes of a server are done one after the other (`TLSAcceptor`). Until then the received bytes are
/// held, and no more are read.
///
/// Nothing here waits: OpenSSL reads what has arrived, and reports when it needs more. An idle connection
/// holds only the state of OpenSSL. All connections of a context share the buffer for plain bytes, and
/// records are written directly into the write buffer of the connection.
@safe package final class TLSSession: ByteCarrier {
    private enum State { case greeting, checking, secure, plain, over }

    let connection: Connection
    let context: TLSContext
    let credentials: TLSCredentials
    /// The acceptor of a server, which decides when this session does its handshake.
    private let acceptor: TLSAcceptor?
    /// The bytes that have arrived before the handshake could begin.
    private var held: [UInt8] = []
    /// True when the first bytes of the client were TLS.
    private(set) var hasBegun = false
    /// OpenSSL's SSL and its BIO. This object owns the SSL.
    let ssl: OpaquePointer
    let host: String
    private var state = State.greeting
    private var machine: (any ByteMachine)?
    /// True when the other side has said that it will send no more.
    private var isInputEnded = false
    private var whenGreeted: ((TLSError?) -> Void)?
    package private(set) var failure: String?
    /// The common name of the other side's certificate, if that certificate had to be signed.
    package private(set) var peerCommonName: [UInt8]?
    var security = PeerSecurity()
    /// The credentials by which `security` was last judged, if they are not those of the handshake.
    var laterCredentials: TLSCredentials?
    /// The error found in the other side's certificate.
    var rejection: TLSError?
    var refusedName: String?
    private let start: MonotonicTime

    /// Received bytes that OpenSSL has not read yet. They exist only during `received`.
    private var input = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
    /// What OpenSSL has written outside of `produce`: handshake messages, alerts, and what did not fit into
    /// the buffer.
    private var unsent: [UInt8] = []
    /// The buffer of the present call of `produce`, and how many of its bytes are used.
    private var output = unsafe UnsafeMutableRawBufferPointer(start: nil, count: 0)
    private var outputCount = 0

    /// More than what records add to their plain bytes (RFC 8446 section 5.2: 5 + 1 + 255 bytes each), for
    /// all records of one buffer.
    private static let overheadBytes = 5 * 300
    /// The first byte of every TLS connection (RFC 8446 section 5.1).
    private static let handshakeRecord: UInt8 = 22

    /// Starts TLS on a connection: as a client of the server `host`, or as a server if `host` is empty.
    ///
    /// `whenGreeted` is called once, on the event loop: without an error when the connection is secure and
    /// needs its machine, or with the reason why it failed. A failed connection is closed.
    @discardableResult
    package convenience init(
        _ connection: Connection, _ context: TLSContext, host: String = "",
        whenGreeted: @escaping (TLSError?) -> Void
    ) {
        self.init(connection, context, host: host, acceptor: nil, whenGreeted: whenGreeted)
    }

    @discardableResult
    init(
        _ connection: Connection, _ context: TLSContext, host: String, acceptor: TLSAcceptor?,
        whenGreeted: @escaping (TLSError?) -> Void
    ) {
        invariant(
            context.side == .server || !host.isEmpty,
            "A TLS client was made without a host name, so it could not check the server's certificate.")
        credentials = context.credentials
        self.acceptor = acceptor
        start = connection.loop.now
        self.connection = connection
        self.context = context
        self.host = context.side == .client ? credentials.settings.serverName ?? host : host
        self.whenGreeted = whenGreeted
        guard let made = unsafe SSL_new(credentials.context) else {
            fatalError("OpenSSL has no memory for another TLS connection.")
        }
        unsafe ssl = made
        let bio = unsafe makeWireBIO(context.wireMethod, self)
        unsafe SSL_set_bio(made, bio, bio)
        switch context.side {
        case .client:
            unsafe SSL_set_connect_state(ssl)
            ask(for: self.host)
        case .server: unsafe SSL_set_accept_state(ssl)
        }
        do throws(NetError) {
            try connection.attach(carrier: self)
            connection.requestFlush()
        } catch {}  // closed, which `closed` has told
    }

    deinit { unsafe SSL_free(ssl) }

    /// Tells the server which host is meant (SNI). RFC 6066 section 3 allows neither an address nor a final
    /// dot.
    private func ask(for host: String) {
        var name = host.prefix { $0 != "%" }
        while name.hasSuffix(".") { name.removeLast() }
        if !name.isEmpty, IPAddress(text: String(name)) == nil {
            unsafe openssl_ask_for_host(ssl, String(name))
        }
    }

    package var isSecure: Bool { state == .secure }

    /// The protocol on which both sides have agreed (ALPN), or nil when the other side does not use ALPN.
    package var agreedProtocol: String? {
        var name: UnsafePointer<UInt8>?
        var count: UInt32 = 0
        unsafe SSL_get0_alpn_selected(ssl, &name, &count)
        let bytes = unsafe UnsafeBufferPointer(start: name, count: Int(count))
        return unsafe bytes.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
    }

    package func carry(_ machine: any ByteMachine) {
        invariant(
            self.machine == nil,
            "A second machine was attached to a TLS connection, but its input goes to one.")
        self.machine = machine
    }

    // The connection's side.

    package func received(_ bytes: UnsafeRawBufferPointer) {
        switch state {
        case .plain: unsafe machine?.received(bytes)
        case .greeting where acceptor != nil: unsafe hold(bytes)
        case .greeting, .secure: unsafe take(bytes)
        case .checking: unsafe held.append(contentsOf: bytes)
        case .over: break
        }
    }

    private func take(_ bytes: UnsafeRawBufferPointer) {
        unsafe input = bytes
        if state == .greeting { greet() }
        if state == .secure { read() }
        if state == .checking { unsafe held = Array(input) }
        unsafe input = UnsafeRawBufferPointer(start: nil, count: 0)
        if !unsent.isEmpty { connection.requestFlush() }
    }

    /// Holds the received bytes until the handshake may begin, unless they are not TLS and need not be.
    private func hold(_ bytes: UnsafeRawBufferPointer) {
        guard let acceptor else { return }
        if acceptor.takesPlain, !hasBegun, unsafe bytes.first != Self.handshakeRecord {
            state = .plain
            tell(nil)
            unsafe machine?.received(bytes)
            return
        }
        hasBegun = true
        unsafe held.append(contentsOf: bytes)
        connection.pauseReading()
        acceptor.queue(self)
    }

    /// True if the client has given up before it got an answer to its hello.
    var isAbandoned: Bool { isHello && connection.hasHungUp }
    private var isHello: Bool { unsafe SSL_in_before(ssl) == 1 && held.first == Self.handshakeRecord }

    /// Begins the handshake with the bytes that were held.
    func takeTurn() {
        guard state == .greeting || state == .secure else { return }
        // This comes first, because the machine may stop the reading again.
        connection.resumeReading()
        connection.callAgain { [self] in
            let bytes = held
            held = []
            unsafe bytes.withUnsafeBytes { unsafe take($0) }
        }
    }

    package func inputEnded() {
        switch state {
        case .greeting: fail(.ended)
        case .secure: if !isInputEnded { endInput() }
        case .plain: endInput()
        case .checking, .over: connection.close()
        }
    }

    private func endInput() {
        isInputEnded = true
        if let machine { machine.inputEnded() } else { connection.close() }
    }

    package func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        if state == .plain { return unsafe machine?.produce(into: buffer) ?? 0 }
        unsafe output = buffer
        outputCount = 0
        if state == .greeting, context.side == .client { greet() }
        takeUnsent()
        while state == .secure, buffer.count - outputCount >= TLSContext.plainBytes + Self.overheadBytes,
            let count = unsafe machine?.produce(into: context.plain), count > 0
        {
            guard write(count) else { break }
        }
        unsafe output = UnsafeMutableRawBufferPointer(start: nil, count: 0)
        return outputCount
    }

    package var isSilent: Bool {
        switch state {
        case .secure, .plain: unsent.isEmpty && machine?.isSilent ?? true
        case .greeting, .checking, .over: false
        }
    }

    /// Writes a close_notify, so that the other side does not mistake the end for a lost connection.
    package func lastWords(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard state == .secure else { return 0 }
        state = .over
        unsafe output = buffer
        outputCount = 0
        ERR_clear_error()
        _ = unsafe SSL_shutdown(ssl)
        takeUnsent()
        unsafe output = UnsafeMutableRawBufferPointer(start: nil, count: 0)
        return outputCount
    }

    package func closed() {
        if state == .greeting || state == .checking {
            tell(acceptor?.hasWaited(since: start) == true ? .timeout : .ended)
        }
        state = .over
        context.revocations.remove(self)
        machine?.closed()
        machine = nil
    }

    // OpenSSL.

    private func greet() {
        ERR_clear_error()
        let result = unsafe SSL_do_handshake(ssl)
        if result == 1 {
            // After a resumption the certificate comes from the ticket.
            var certificate: Certificate?
            if credentials.verifiesPeer, let x509 = unsafe SSL_get0_peer_certificate(ssl) {
                certificate = unsafe try? Certificate(received: x509)
            }
            if credentials.verifiesPeer, certificate == nil {
                return fail(.untrusted("malformed certificate"))
            }
            peerCommonName = certificate?.subject.commonName.map { Array($0.utf8) }
            (security.issuer, security.expiry) = (certificate?.issuer.title ?? "", certificate?.notAfter)
            state = .secure
            if let check = acceptor?.addressCheck(certificate, connection.peer) {
                state = .checking
                connection.pauseReading()
                check { [self] problem in checked(problem) }
            } else {
                tell(nil)
            }
            connection.requestFlush()  // what the machine had to say in vain until now
        } else if unsafe SSL_get_error(ssl, result) != SSL_ERROR_WANT_READ {
            fail(error())
        }
    }

    /// Continues after the check of the client's address; `problem` is the reason for a refusal.
    private func checked(_ problem: String?) {
        guard state == .checking else { return }
        if let problem { return fail(.refused(problem)) }
        state = .secure
        tell(nil)
        connection.requestFlush()
        takeTurn()
    }

    /// Decrypts what has arrived and passes the plain bytes on, one buffer at a time.
    private func read() {
        let plain = unsafe context.plain
        var count = 0
        while state == .secure {
            ERR_clear_error()
            let room = Int32(plain.count - count)
            let result = unsafe SSL_read(ssl, plain.baseAddress?.advanced(by: count), room)
            if result > 0 {
                count += Int(result)
                if count < plain.count { continue }
            }
            let code = result > 0 ? SSL_ERROR_NONE : unsafe SSL_get_error(ssl, result)
            let failure = code == SSL_ERROR_SSL || code == SSL_ERROR_SYSCALL ? error() : nil
            if count > 0 { unsafe machine?.received(UnsafeRawBufferPointer(rebasing: plain[..<count])) }
            count = 0
            switch code {
            case SSL_ERROR_NONE: continue
            case SSL_ERROR_WANT_READ: return
            case SSL_ERROR_ZERO_RETURN: return endInput()
            default: return fail(failure ?? .ended)
            }
        }
    }

    private func write(_ count: Int) -> Bool {
        ERR_clear_error()
        let result = unsafe SSL_write(ssl, context.plain.baseAddress, Int32(count))
        if result == Int32(count) { return true }
        fail(error())  // the wire takes everything, so this is no lack of room
        return false
    }

    private func fail(_ error: TLSError) {
        if state == .over { return }
        let before = state
        state = .over
        failure = error.description
        if before == .greeting || before == .checking { tell(error) }
        // The client believes that it is connected. Without a close_notify it would report a broken network.
        if before == .checking { _ = unsafe SSL_shutdown(ssl) }
        // An alert may still have to be sent.
        if unsent.isEmpty { connection.close() } else { connection.closeWhenFlushed() }
    }

    /// Closes the connection at once, because a new revocation list names one of its certificates.
    func revoke(_ error: TLSError) {
        if state == .secure { acceptor?.report(error, of: connection.peer, commonName: peerCommonName) }
        fail(error)
        connection.close()
    }

    private func tell(_ error: TLSError?) {
        let whenGreeted = whenGreeted
        self.whenGreeted = nil
        whenGreeted?(error)
    }

    /// The reason for which the last call has failed.
    private func error() -> TLSError { rejection ?? .last }

    // The wire as OpenSSL sees it.

    /// Copies received bytes into the buffer of OpenSSL. Returns 0 when there are none left.
    func takeInput(into room: UnsafeMutableRawBufferPointer) -> Int {
        let count = unsafe min(room.count, input.count)
        unsafe room.copyMemory(from: UnsafeRawBufferPointer(rebasing: input[..<count]))
        unsafe input = UnsafeRawBufferPointer(rebasing: input[count...])
        return count
    }

    /// Takes bytes that OpenSSL writes. They go into the write buffer if `produce` is running and there is
    /// space, and wait otherwise.
    func addOutput(_ bytes: UnsafeRawBufferPointer) {
        if unsent.isEmpty, unsafe output.count - outputCount >= bytes.count {
            unsafe UnsafeMutableRawBufferPointer(rebasing: output[outputCount...]).copyMemory(from: bytes)
            outputCount += bytes.count
        } else {
            unsafe unsent.append(contentsOf: bytes)
        }
    }

    private func takeUnsent() {
        let count = unsafe min(unsent.count, output.count - outputCount)
        if count == 0 { return }
        unsafe unsent.withUnsafeBytes {
            unsafe UnsafeMutableRawBufferPointer(rebasing: output[outputCount...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[..<count]))
        }
        outputCount += count
        unsent.removeFirst(count)
        if unsent.isEmpty { unsent = [] }
    }
}
