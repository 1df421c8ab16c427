import COpenSSL
import CPlatform
import Glibc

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
    /// The serial numbers of the revoked certificates.
    private var revoked: Set<[UInt8]> = []
    /// The names of the protocols for ALPN, each after its length.
    private let protocols: UnsafeMutableBufferPointer<UInt8>

    /// The common name in the own certificate, or nil when there is none.
    package var commonName: String? { unsafe PEMFile.commonName(SSL_CTX_get0_certificate(context)) }

    var verifiesPeer: Bool { settings.peer != .anyone }

    /// Reads the files now. Throws `material`, with Go's text, when one cannot be used.
    package init(_ side: Side, _ settings: TLSSettings) throws(TLSError) {
        self.side = side
        self.settings = settings
        let method = side == .client ? unsafe TLS_client_method() : unsafe TLS_server_method()
        guard let made = unsafe SSL_CTX_new(method) else { throw .library("no memory for a context") }
        unsafe context = made
        let listed = settings.protocols.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        unsafe protocols = .allocate(capacity: listed.count)
        _ = unsafe protocols.initialize(from: listed)
        ERR_clear_error()
        configure()
        try own()
        try trust()
        try revoke()
        try chooseCiphers()
        ERR_clear_error()
    }

    deinit {
        unsafe SSL_CTX_free(context)
        unsafe protocols.deallocate()
    }

    private func configure() {
        let newest = settings.newest == .tls12 ? TLS1_2_VERSION : 0
        unsafe openssl_configure(context, settings.oldest == .tls13 ? TLS1_3_VERSION : TLS1_2_VERSION, newest)
        switch side {
        case .client:
            _ = unsafe SSL_CTX_set_alpn_protos(context, protocols.baseAddress, UInt32(protocols.count))
        case .server:
            unsafe openssl_resume_sessions(context)
            unsafe SSL_CTX_set_alpn_select_cb(
                context, onSelectProtocol, Unmanaged.passUnretained(self).toOpaque())
        }
    }

    /// Loads the own certificate and its key.
    private func own() throws(TLSError) {
        let (certificate, key) = (settings.certificateFile ?? "", settings.keyFile ?? "")
        if certificate.isEmpty && key.isEmpty { return }
        if certificate.isEmpty || key.isEmpty {
            throw .material(
                certificate.isEmpty ? .certificate : .key,
                "KeyFile and CertFile must both be present[key: \(key), cert: \(certificate)]")
        }
        try Self.check(readable: certificate, .certificate)
        try Self.check(readable: key, .key)
        if unsafe SSL_CTX_use_certificate_chain_file(context, certificate) != 1 {
            throw .material(
                .certificate, "tls: failed to find any PEM data in certificate input (\(certificate))")
        }
        ERR_clear_error()
        if unsafe SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1 {
            throw .material(.key, Self.problem(ofKey: key))
        }
        // libssl keeps a pair for each algorithm, so it has compared only a key of the certificate's own.
        if unsafe SSL_CTX_check_private_key(context) != 1 {
            throw .material(.key, "tls: private key type does not match public key type")
        }
        if let end = unsafe Self.end(SSL_CTX_get0_certificate(context)) {
            expiries.append(Expiry(part: .certificate, file: certificate, seconds: end))
        }
    }

    /// The reason why libssl has refused a key.
    private static func problem(ofKey file: String) -> String {
        // libssl compares the key with the certificate while it reads the key.
        let code = ERR_peek_error()
        if ERR_GET_LIB(code) == ERR_LIB_X509,
            ERR_GET_REASON(code) == X509_R_KEY_VALUES_MISMATCH
                || ERR_GET_REASON(code) == X509_R_KEY_TYPE_MISMATCH
        {
            return "tls: private key does not match public key"
        }
        if PEMFile.isEncrypted(file) {
            return "tls: the private key in \(file) is encrypted, and nobody is asked for its password: "
                + "write it without one (openssl pkey -in \(file) -out NEW)"
        }
        return "tls: failed to find any PEM data in key input (\(file))"
    }

    /// Loads the certificates of the trusted authorities.
    private func trust() throws(TLSError) {
        guard case .signed(let file) = settings.peer else { return }
        let mode = SSL_VERIFY_PEER | (side == .server ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0)
        unsafe SSL_CTX_set_verify(context, mode, onVerified)
        // As in Go, every certificate of the file is a root, also one that another certificate has signed.
        _ = unsafe X509_VERIFY_PARAM_set_flags(
            SSL_CTX_get0_param(context), UInt(X509_V_FLAG_PARTIAL_CHAIN))
        guard let file else {
            _ = unsafe SSL_CTX_set_default_verify_paths(context)
            return
        }
        try Self.check(readable: file, .authorities)
        if unsafe SSL_CTX_load_verify_file(context, file) != 1 {
            throw .material(
                .authorities, "tls: failed to find any PEM data in certificate authority input (\(file))")
        }
        if side == .server { unsafe SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(file)) }
        // A bundle is valid as long as one of its certificates is: old ones stay in it while they are being
        // replaced.
        let ends = unsafe PEMFile.certificates(file) { unsafe Self.end($0) }.compactMap(\.self)
        if let last = ends.max() {
            expiries.append(Expiry(part: .authorities, file: file, seconds: last))
        }
    }

    private func revoke() throws(TLSError) {
        guard let file = settings.revocationListFile else { return }
        try Self.check(readable: file, .revocations)
        guard let serials = PEMFile.revokedSerials(file) else {
            throw .material(.revocations, "x509: \(file) holds no revocation list")
        }
        revoked = serials
    }

    private func chooseCiphers() throws(TLSError) {
        if settings.cipherSuites.isEmpty { return }
        let older = settings.cipherSuites.filter {
            !$0.hasPrefix("TLS_AES") && $0 != "TLS_CHACHA20_POLY1305_SHA256"
        }
        if older.isEmpty {
            unsafe openssl_set_versions(context, TLS1_3_VERSION, 0)
            return
        }
        // Go has two names without the hash at the end.
        let names = older.map { $0.hasSuffix("CHACHA20_POLY1305") ? $0 + "_SHA256" : $0 }
        let known = names.map { unsafe String(cString: OPENSSL_cipher_name($0)) }.filter { $0 != "(NONE)" }
        if unsafe known.isEmpty || SSL_CTX_set_cipher_list(context, known.joined(separator: ":")) != 1 {
            throw .material(
                .cipherSuites, "none of the cipher suites \(older.joined(separator: ",")) is available")
        }
    }

    private static func check(readable file: String, _ part: TLSSettings.Part) throws(TLSError) {
        if unsafe access(file, R_OK) == 0 { return }
        throw .material(part, "open \(file): \(unsafe String(cString: platform_error_text(errno)))")
    }

    /// The time at which a certificate expires.
    private static func end(_ certificate: OpaquePointer?) -> Int64? {
        var end = unsafe tm()
        guard let certificate = unsafe certificate,
            unsafe ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
        else { return nil }
        return unsafe Int64(timegm(&end))
    }

    /// The error, in etcd's words, for a certificate that is on the revocation list, or nil when it is not.
    func revocation(of certificate: OpaquePointer?) -> String? {
        let serial = unsafe PEMFile.serial(X509_get0_serialNumber(certificate))
        guard revoked.contains(serial) else { return nil }
        let digits = serial.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
        return "transport: certificate serial \(digits) revoked"
    }

    /// The error, in etcd's words, for a certificate that has a valid signature and is refused nevertheless.
    /// Nil when it is accepted.
    func objection(to certificate: OpaquePointer?) -> String? {
        switch settings.names {
        case .any: return nil
        case .common(let names):
            if let name = unsafe PEMFile.commonName(certificate), names.contains(name) { return nil }
        case .hosts(let hosts):
            if hosts.contains(where: { unsafe Verdict.isFor($0, certificate) }) { return nil }
        }
        return "client certificate authentication failed"
    }

    /// Selects the first of the own protocols that the client offers. Returns false if it offers none of
    /// them.
    fileprivate func select(
        _ offered: UnsafeBufferPointer<UInt8>, _ chosen: inout UnsafePointer<UInt8>?, _ count: inout UInt8
    ) -> Bool {
        var found: UnsafeMutablePointer<UInt8>?
        let result = unsafe SSL_select_next_proto(
            &found, &count, protocols.baseAddress, UInt32(protocols.count), offered.baseAddress,
            UInt32(offered.count))
        unsafe chosen = UnsafePointer(found)
        return result == OPENSSL_NPN_NEGOTIATED
    }
}

/// Called by OpenSSL for each certificate of the other side's chain. It stores what is wrong with the
/// certificate, because OpenSSL forgets it after the check.
private func onVerified(_ isGood: Int32, _ check: OpaquePointer?) -> Int32 {
    let place = SSL_get_ex_data_X509_STORE_CTX_idx()
    guard let check = unsafe check, let ssl = unsafe X509_STORE_CTX_get_ex_data(check, place) else {
        return isGood
    }
    let session = unsafe session(SSL_get_rbio(OpaquePointer(ssl)))
    if isGood == 0 {
        unsafe session.refused(check)
        return 0
    }
    let certificate = unsafe X509_STORE_CTX_get_current_cert(check)
    let depth = unsafe X509_STORE_CTX_get_error_depth(check)
    var objection: String?
    // The chain ends with a root. Its serial number was given by itself, and revocation lists are about
    // certificates that an authority has signed.
    if unsafe depth == 0 || depth < openssl_chain_length(check) - 1 {
        objection = unsafe session.credentials.revocation(of: certificate)
    }
    // The certificate of the other side itself comes last.
    if depth == 0, objection == nil { objection = unsafe session.credentials.objection(to: certificate) }
    guard let objection else { return 1 }
    unsafe session.refused(check, objection)
    return 0
}

/// Ends the connection when both sides have no protocol in common, as Go's server does.
private func onSelectProtocol(
    _: OpaquePointer?, _ chosen: UnsafeMutablePointer<UnsafePointer<UInt8>?>?,
    _ chosenCount: UnsafeMutablePointer<UInt8>?, _ offered: UnsafePointer<UInt8>?, _ offeredCount: UInt32,
    _ user: UnsafeMutableRawPointer?
) -> Int32 {
    guard let user = unsafe user, let chosen = unsafe chosen, let chosenCount = unsafe chosenCount else {
        fatalError("OpenSSL called back for a context that this module did not make.")
    }
    // The credentials exist during a handshake, because its session holds them.
    let credentials = unsafe Unmanaged<TLSCredentials>.fromOpaque(user).takeUnretainedValue()
    let list = unsafe UnsafeBufferPointer(start: offered, count: Int(offeredCount))
    return unsafe credentials.select(list, &chosen.pointee, &chosenCount.pointee)
        ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL
}
