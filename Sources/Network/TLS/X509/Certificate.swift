import COpenSSL
import Glibc
import Notation

/// A certificate (RFC 5280 section 4.1) that Go can parse. Source: Go crypto/x509/parser.go.
///
/// Unlike Go since 1.23 it may have a negative serial number: the builds of etcd that users come from accept
/// that.
@safe final class Certificate: @unchecked Sendable {
    // @unchecked: nothing changes after `init`, and OpenSSL checks signatures with one key on any thread.

    let encoded: [UInt8]
    /// OpenSSL's X509. This object holds a reference to it.
    let x509: OpaquePointer
    let version: Int
    let signature: SignatureAlgorithm
    let issuer: DistinguishedName
    let subject: DistinguishedName
    /// The first and the last second in which it is valid, since 1970.
    let notBefore: Int64
    let notAfter: Int64
    let key: PublicKey
    let extensions: Extensions

    convenience init(_ encoded: [UInt8]) throws(CertificateError) {
        guard let x509 = unsafe openssl_decode_certificate(encoded, encoded.count) else {
            throw CertificateError("malformed certificate")
        }
        defer { unsafe X509_free(x509) }
        unsafe try self.init(encoded, x509)
    }

    /// Reads a certificate that libssl has received.
    convenience init(received x509: OpaquePointer) throws(CertificateError) {
        var start: UnsafeMutablePointer<UInt8>?
        let size = unsafe i2d_X509(x509, &start)
        defer { unsafe openssl_free(start) }
        unsafe try self.init(Array(UnsafeBufferPointer(start: start, count: Int(max(size, 0)))), x509)
    }

    private init(_ encoded: [UInt8], _ x509: OpaquePointer) throws(CertificateError) {
        var input = DER(encoded[...], part: "certificate")
        var outer = try input.read(DER.Tag.sequence)
        guard input.isEmpty else { throw CertificateError("trailing data") }
        var signed = try outer.read(DER.Tag.sequence)
        var versionField = try signed.optional(DER.Tag.group(0))
        let version = try versionField?.integer() ?? 0
        guard (0...2).contains(version) else { throw CertificateError("invalid version") }
        self.version = version + 1
        _ = try signed.number()
        let algorithm = try signed.read(DER.Tag.sequence)
        guard try algorithm.bytes == outer.read(DER.Tag.sequence).bytes else {
            throw CertificateError("inner and outer signature algorithm identifiers don't match")
        }
        signature = try SignatureAlgorithm(algorithm)
        issuer = try DistinguishedName(signed.read(DER.Tag.sequence))
        _ = try signed.read(DER.Tag.sequence)
        notBefore = unsafe try Self.seconds(X509_get0_notBefore(x509))
        notAfter = unsafe try Self.seconds(X509_get0_notAfter(x509))
        subject = try DistinguishedName(signed.read(DER.Tag.sequence))
        key = try PublicKey(signed.read(DER.Tag.sequence))
        _ = try signed.optional(DER.Tag.field(1))
        _ = try signed.optional(DER.Tag.field(2))
        var list = version == 2 ? try signed.optional(DER.Tag.group(3)) : nil
        extensions = try Extensions(list?.read(DER.Tag.sequence).all(DER.Tag.sequence) ?? [])
        self.encoded = encoded
        unsafe X509_up_ref(x509)
        unsafe self.x509 = x509
    }

    deinit { unsafe X509_free(x509) }

    /// The bytes of the serial number, without its sign.
    var serial: [UInt8] { unsafe PEMFile.serial(X509_get0_serialNumber(x509)) }

    /// A new authority often has the name of the old one, but another key.
    func hasIssuer(of other: Certificate) -> Bool {
        issuer.encoded == other.issuer.encoded && extensions.authorityKeyID == other.extensions.authorityKeyID
    }

    var isSelfIssued: Bool { issuer.encoded == subject.encoded }

    /// Checks that `parent` may sign certificates, and has signed this one.
    func checkSignature(from parent: Certificate) throws(CertificateError) {
        // Certificates before version 3 have no extensions, so they cannot say that they are authorities.
        guard parent.version < 3 || parent.extensions.isAuthority, parent.extensions.maySignCertificates
        else {
            throw CertificateError(
                "invalid signature: parent certificate cannot sign this kind of certificate")
        }
        try signature.check()
        try parent.key.check()
        guard let key = unsafe X509_get0_pubkey(parent.x509), unsafe X509_verify(x509, key) == 1 else {
            throw CertificateError("the signature was not made with the key of this authority")
        }
    }

    /// Checks what every certificate of a chain must fulfil by itself.
    func checkValidity(at now: Int64) throws(CertificateError) {
        if extensions.hasUnhandledCritical { throw CertificateError("unhandled critical extension") }
        if now >= notBefore, now <= notAfter { return }
        let limit = now < notBefore ? "before \(Self.text(notBefore))" : "after \(Self.text(notAfter))"
        throw CertificateError(
            "certificate has expired or is not yet valid: current time \(Self.text(now)) is \(limit)",
            kind: .expired)
    }

    /// Makes libssl overlook the key usage of an elliptic key. In TLS 1.2 it demands `digitalSignature` of
    /// such a server, and Go does not.
    func hideKeyUsageFromLibrary() {
        if key.kind == .elliptic, !extensions.maySign { unsafe openssl_hide_key_usage(x509) }
    }

    private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) throws(CertificateError) -> Int64 {
        var parts = unsafe tm()
        guard unsafe ASN1_TIME_to_tm(time, &parts) == 1 else { throw CertificateError("malformed validity") }
        return unsafe Int64(timegm(&parts))
    }

    /// `2026-01-31T10:00:00Z`.
    private static func text(_ seconds: Int64) -> String { Dates.text(seconds * 1_000_000, places: 0) }
}
