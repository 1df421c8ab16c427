import COpenSSL
import Glibc
import Wire

/// Certificates, keys and rules, as their files were when they were read. The connections of every loop share
/// them, and a connection keeps the ones that it began with.
///
/// TLS 1.2 is the oldest version that is accepted. A server asks every client for a certificate if
/// `TLSSettings.peer` says who must have signed it.
@safe package final class TLSCredentials: @unchecked Sendable {
    // @unchecked: nothing changes after `init`, and libssl makes connections of one SSL_CTX on any thread.

    package enum Side: Sendable { case client, server }

    /// A certificate file and the time at which its certificate expires, in seconds since 1970.
    package struct Expiry: Sendable, Equatable {
        package let part: TLSSettings.Part
        package let file: String
        package let seconds: Int64
    }

    let side: Side
    let settings: TLSSettings
    /// OpenSSL's SSL_CTX. This object owns it.
    let context: OpaquePointer
    /// When the own certificate and those of the authorities expire.
    package private(set) var expiries: [Expiry] = []
    /// Descriptions of the keys that are accepted although they are too short.
    package private(set) var weaknesses: [(part: TLSSettings.Part, text: String)] = []
    private var own: KeyPair?
    private var roots = CertificatePool([])
    /// The serial numbers of the revoked certificates.
    private var revoked: Set<[UInt8]> = []
    /// False when the operator has allowed only cipher suites that HTTP/2 forbids.
    private var guardsHTTP2 = true
    /// The names of the protocols for ALPN, each after its length.
    private let protocols: UnsafeMutableBufferPointer<UInt8>

    /// The common name in the own certificate, or nil when there is none.
    package var commonName: String? { own?.leaf.subject.commonName }
    var leaf: Certificate? { own?.leaf }

    /// The number of trusted certificates.
    package var authorityCount: Int { roots.all.count }

    package var verifiesPeer: Bool { settings.peer != .anyone }

    /// Reads the files now. Throws `material`, with Go's text, when one cannot be used.
    package init(_ side: Side, _ settings: TLSSettings) throws(TLSError) {
        self.side = side
        self.settings = settings
        openssl_start()
        let method = side == .client ? unsafe TLS_client_method() : unsafe TLS_server_method()
        guard let made = unsafe SSL_CTX_new(method) else { throw .library("no memory for a context") }
        unsafe context = made
        let listed = settings.protocols.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        unsafe protocols = .allocate(capacity: listed.count)
        _ = unsafe protocols.initialize(from: listed)
        defer { ERR_clear_error() }
        configure()
        try identify()
        try trust()
        try revoke()
        try chooseCiphers()
    }

    deinit {
        unsafe SSL_CTX_free(context)
        unsafe protocols.deallocate()
    }

    private func configure() {
        let newest = settings.newest == .tls12 ? TLS1_2_VERSION : 0
        unsafe openssl_configure(context, settings.oldest == .tls13 ? TLS1_3_VERSION : TLS1_2_VERSION, newest)
        unsafe SSL_CTX_set_cert_verify_callback(context, onCertificates, nil)
        switch side {
        case .client:
            _ = unsafe SSL_CTX_set_alpn_protos(context, protocols.baseAddress, UInt32(protocols.count))
        case .server:
            // A ticket has no intermediate certificates, which a later revocation list may name.
            if settings.revocationListFile == nil { unsafe openssl_resume_sessions(context) }
            unsafe SSL_CTX_set_alpn_select_cb(
                context, onSelectProtocol, Unmanaged.passUnretained(self).toOpaque())
        }
    }

    /// Loads the own certificate and its key.
    private func identify() throws(TLSError) {
        let (certificate, key) = (settings.certificateFile ?? "", settings.keyFile ?? "")
        if certificate.isEmpty && key.isEmpty { return }
        if certificate.isEmpty || key.isEmpty {
            throw .material(
                certificate.isEmpty ? .certificate : .key,
                "KeyFile and CertFile must both be present[key: \(key), cert: \(certificate)]")
        }
        let pair = try KeyPair(certificateFile: certificate, keyFile: key)
        unsafe try pair.install(in: context)
        own = pair
        note([pair.leaf], .certificate, certificate)
    }

    /// Loads the certificates of the trusted authorities.
    private func trust() throws(TLSError) {
        guard case .signed(let file) = settings.peer else { return }
        let mode = SSL_VERIFY_PEER | (side == .server ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0)
        unsafe SSL_CTX_set_verify(context, mode, nil)
        guard let file else {
            roots = .system
            return
        }
        var authorities: [Certificate] = []
        // As in etcd, the label of a certificate does not matter here.
        for block in try PEMFile(file, .authorities).blocks {
            do throws(CertificateError) {
                authorities.append(try Certificate(block.bytes))
            } catch  where block.label.hasSuffix("CERTIFICATE") {
                throw .material(
                    .authorities, "x509: \(error.text) (certificate \(authorities.count + 1) of \(file))")
            } catch {}  // A key or a revocation list beside the certificates does no harm.
        }
        if authorities.isEmpty {
            throw .material(
                .authorities, "tls: failed to find any PEM data in certificate authority input (\(file))")
        }
        roots = CertificatePool(authorities)
        for root in roots.all where side == .server { _ = unsafe SSL_CTX_add_client_CA(context, root.x509) }
        // Unlike etcd, a side whose file has only its own certificate also sends the intermediate ones that
        // are here: the other side may know only the root.
        for authority in authorities where !authority.isSelfIssued {
            unsafe X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.x509)
            unsafe SSL_CTX_ctrl(context, SSL_CTRL_CLEAR_MODE, Int(SSL_MODE_NO_AUTO_CHAIN), nil)
        }
        note(authorities, .authorities, file)
    }

    /// Records when the certificates of a file expire, and whether their keys are short.
    private func note(_ certificates: [Certificate], _ part: TLSSettings.Part, _ file: String) {
        // A bundle is valid as long as one of its certificates is: old ones stay in it while they are being
        // replaced.
        if let last = certificates.map(\.notAfter).max() {
            expiries.append(Expiry(part: part, file: file, seconds: last))
        }
        if let bits = certificates.compactMap(\.key.rsaBits).min(), bits < 2048 {
            weaknesses.append(
                (part, "\(file) has an RSA key of only \(bits) bits: replace it by one of at least 2048 bits")
            )
        }
    }

    private func revoke() throws(TLSError) {
        guard let file = settings.revocationListFile else { return }
        _ = try PEMFile.contents(file, .revocations)
        guard let serials = PEMFile.revokedSerials(file) else {
            throw .material(.revocations, "x509: \(file) holds no revocation list")
        }
        revoked = serials
    }

    private func chooseCiphers() throws(TLSError) {
        let suites = CipherSuites(settings.cipherSuites)
        if suites.names.isEmpty {
            unsafe openssl_set_versions(context, TLS1_3_VERSION, 0)
        } else if unsafe SSL_CTX_set_cipher_list(context, suites.libraryList) != 1 {
            throw .material(
                .cipherSuites, "none of the cipher suites \(suites.names.joined(separator: ",")) is available"
            )
        }
        guardsHTTP2 = suites.names.contains(where: CipherSuites.isFitForHTTP2)
    }

    /// Decides about the certificates that the other side has presented, its own one first. `host` is the
    /// name of the server that a client has called. Returns the time at which their chain expires.
    @discardableResult
    func judge(_ presented: [Certificate], host: String?) throws(Rejection) -> Int64 {
        let end: Int64
        do throws(CertificateError) {
            end = try ChainCheck.verify(
                presented, roots: roots, purpose: side == .client ? .server : .client, host: host,
                now: Int64(time(nil)))
        } catch {
            throw Rejection(error)
        }
        if let objection = revocation(among: revocableSerials(of: presented)) {
            throw Rejection(objection: objection)
        }
        guard isAllowed(presented[0]) else {
            throw Rejection(objection: .nameNotAllowed)
        }
        return end
    }

    /// A root has given its serial number to itself, and revocation lists are about certificates that an
    /// authority has signed.
    func revocableSerials(of presented: [Certificate]) -> [[UInt8]] {
        presented.enumerated().filter { $0 == 0 || !$1.isSelfIssued || !roots.contains($1) }.map { $1.serial }
    }

    /// The refusal for the first of these serial numbers that is revoked, or nil.
    func revocation(among serials: [[UInt8]]) -> TLSError? {
        serials.first(where: revoked.contains).map {
            .refused("transport: certificate serial \(hexText($0)) revoked")
        }
    }

    /// Whether this port accepts whatever one of the authorities of the `other` port has signed.
    package func acceptsClients(of other: TLSCredentials) -> Bool {
        defer { ERR_clear_error() }
        let now = Int64(time(nil))
        return settings.names == .any
            && other.roots.all.contains {
                (try? ChainCheck.verify([$0], roots: roots, purpose: .client, host: nil, now: now)) != nil
            }
    }

    private func isAllowed(_ certificate: Certificate) -> Bool {
        switch settings.names {
        case .any: true
        case .common(let names):
            names.contains { $0.utf8.elementsEqual((certificate.subject.commonName ?? "").utf8) }
        case .hosts(let hosts): hosts.contains(where: certificate.isValid)
        }
    }

    /// The reason for which even a client that trusts the own certificate would refuse it for a server called
    /// `host`, or nil if it would not.
    package func flaw(host: String) -> TLSError? {
        guard let leaf = own?.leaf else { return nil }
        do throws(CertificateError) {
            try ChainCheck.verify(
                [leaf], roots: CertificatePool([leaf]), purpose: .server, host: host, now: Int64(time(nil)))
            return nil
        } catch {
            return .untrusted(error.text)
        }
    }

    /// The reason for which a side with the credentials `other` would refuse the own certificate in a
    /// handshake, or nil if it would not. `host` is the name by which a client calls.
    package func refusal(by other: TLSCredentials, host: String? = nil) -> TLSError? {
        guard other.verifiesPeer else { return nil }
        guard let own else { return .noCertificate }
        defer { ERR_clear_error() }
        do throws(Rejection) {
            var presented: [Certificate] = []
            for encoded in own.chain {
                do throws(CertificateError) { presented.append(try Certificate(encoded)) } catch {
                    throw Rejection(error)
                }
            }
            try other.judge(presented, host: host)
            return nil
        } catch {
            return error.error
        }
    }

    /// Selects the first of the own protocols that the client offers and that may run on the cipher suite.
    /// Returns false if there is none.
    fileprivate func select(
        _ offered: UnsafeBufferPointer<UInt8>, suite: String, _ chosen: inout UnsafePointer<UInt8>?,
        _ count: inout UInt8
    ) -> Bool {
        var start = 0
        for name in settings.protocols {
            let size = 1 + name.utf8.count
            defer { start += size }
            if name == "h2", guardsHTTP2, !CipherSuites.isFitForHTTP2(suite) { continue }
            var found: UnsafeMutablePointer<UInt8>?
            let result = unsafe SSL_select_next_proto(
                &found, &count, protocols.baseAddress?.advanced(by: start), UInt32(size), offered.baseAddress,
                UInt32(offered.count))
            unsafe chosen = UnsafePointer(found)
            if result == OPENSSL_NPN_NEGOTIATED { return true }
        }
        return false
    }
}

/// Called by libssl with the certificates of the other side, in place of its own check.
private func onCertificates(_ check: OpaquePointer?, _: UnsafeMutableRawPointer?) -> Int32 {
    guard let ssl = unsafe X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()) else {
        return 0
    }
    let session = unsafe session(SSL_get_rbio(OpaquePointer(ssl)))
    let received = unsafe (0..<openssl_presented_count(check)).compactMap {
        unsafe openssl_presented(check, $0)
    }
    let rejection = unsafe session.examine(received)
    // libssl would take the error of a signature that was tried in vain for an error of the handshake.
    ERR_clear_error()
    unsafe X509_STORE_CTX_set_error(check, rejection?.code ?? X509_V_OK)
    return rejection == nil ? 1 : 0
}

/// Ends the connection when both sides have no protocol in common, as Go's server does.
private func onSelectProtocol(
    _ ssl: OpaquePointer?, _ chosen: UnsafeMutablePointer<UnsafePointer<UInt8>?>?,
    _ chosenCount: UnsafeMutablePointer<UInt8>?, _ offered: UnsafePointer<UInt8>?, _ offeredCount: UInt32,
    _ user: UnsafeMutableRawPointer?
) -> Int32 {
    guard let user = unsafe user, let chosen = unsafe chosen, let chosenCount = unsafe chosenCount else {
        fatalError("OpenSSL called back for a context that this module did not make.")
    }
    // The credentials exist during a handshake, because its session holds them.
    let credentials = unsafe Unmanaged<TLSCredentials>.fromOpaque(user).takeUnretainedValue()
    let list = unsafe UnsafeBufferPointer(start: offered, count: Int(offeredCount))
    let suite = unsafe SSL_CIPHER_standard_name(SSL_get_pending_cipher(ssl)).map {
        unsafe String(cString: $0)
    }
    return unsafe credentials.select(list, suite: suite ?? "", &chosen.pointee, &chosenCount.pointee)
        ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL
}
