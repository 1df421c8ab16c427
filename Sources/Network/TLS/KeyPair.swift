import COpenSSL
import Wire

/// The own certificate, those that are sent behind it, and its private key. Source: Go crypto/tls/tls.go
/// X509KeyPair.
@safe final class KeyPair {
    let leaf: Certificate
    /// All certificates of the file, beginning with the own one.
    let chain: [[UInt8]]
    private let certificateFile: String
    /// OpenSSL's EVP_PKEY. This object holds a reference to it.
    private let key: OpaquePointer

    /// Throws `material` when a file cannot be used, or the two do not belong together.
    init(certificateFile: String, keyFile: String) throws(TLSError) {
        self.certificateFile = certificateFile
        let (certificates, keys) = (try PEMFile(certificateFile, .certificate), try PEMFile(keyFile, .key))
        chain = certificates.certificates
        guard let first = chain.first else {
            throw .material(.certificate, "tls: \(Self.lackOfCertificate(certificates)) (\(certificateFile))")
        }
        do throws(CertificateError) {
            leaf = try Certificate(first)
            try leaf.key.check()
        } catch {
            throw .material(.certificate, "x509: \(error.text) (\(certificateFile))")
        }
        unsafe key = try Self.privateKey(keys, keyFile)
        // 1 means equal, 0 another key of the same algorithm.
        let comparison = unsafe X509_get0_pubkey(leaf.x509).map { unsafe EVP_PKEY_eq($0, key) } ?? 0
        if comparison < 0 { throw .material(.key, "tls: private key type does not match public key type") }
        if comparison == 0 { throw .material(.key, "tls: private key does not match public key") }
    }

    deinit { unsafe EVP_PKEY_free(key) }

    /// Makes the connections of an SSL_CTX present this pair.
    func install(in context: OpaquePointer) throws(TLSError) {
        leaf.hideKeyUsageFromLibrary()
        ERR_clear_error()
        guard unsafe SSL_CTX_use_certificate(context, leaf.x509) == 1,
            unsafe SSL_CTX_use_PrivateKey(context, key) == 1
        else { throw .material(.certificate, "\(TLSError.last) (\(certificateFile))") }
        for (place, encoded) in chain.enumerated().dropFirst() {
            guard unsafe openssl_add_to_chain(context, encoded, encoded.count) == 1 else {
                throw .material(
                    .certificate,
                    "x509: certificate \(place + 1) of \(certificateFile) is malformed")
            }
        }
    }

    /// The first block whose label ends with `PRIVATE KEY`. Its content decides how it is read, not its
    /// label.
    private static func privateKey(_ file: PEMFile, _ path: String) throws(TLSError) -> OpaquePointer {
        guard let block = file.blocks.first(where: { " \($0.label)".hasSuffix(" PRIVATE KEY") }) else {
            throw .material(.key, "tls: \(lackOfKey(file)) (\(path))")
        }
        if block.isEncrypted {
            throw .material(
                .key,
                "tls: the private key in \(path) is encrypted, and nobody is asked for its password: "
                    + "write it without one (openssl pkey -in \(path.shellWord) -out NEW)")
        }
        if let key = unsafe openssl_decode_private_key(block.bytes, block.bytes.count) { return unsafe key }
        if let seed = try? ed25519Seed(block.bytes),
            let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count)
        {
            return unsafe key
        }
        throw .material(
            .key,
            "tls: failed to parse private key: the \(block.label) in \(path) is not PKCS #1, PKCS #8 or SEC 1"
        )
    }

    /// Reads an Ed25519 key that is followed by its public key (RFC 5958), which OpenSSL 3.0 does not.
    private static func ed25519Seed(_ bytes: [UInt8]) throws(CertificateError) -> [UInt8]? {
        var input = DER(bytes[...], part: "private key")
        var fields = try input.read(DER.Tag.sequence)
        _ = try fields.number()
        var algorithm = try fields.read(DER.Tag.sequence)
        guard try algorithm.identifier() == PublicKey.ed25519Identifier else { return nil }
        var key = try fields.read(DER.Tag.octetString)
        return Array(try key.read(DER.Tag.octetString).bytes)
    }

    private static func lackOfCertificate(_ file: PEMFile) -> String {
        if file.blocks.isEmpty { return "failed to find any PEM data in certificate input" }
        if file.blocks.count == 1, file.blocks[0].label.hasSuffix("PRIVATE KEY") {
            return "failed to find certificate PEM data in certificate input, but did find a private key; "
                + "PEM inputs may have been switched"
        }
        return "failed to find \"CERTIFICATE\" PEM block in certificate input \(skipped(file))"
    }

    private static func lackOfKey(_ file: PEMFile) -> String {
        if file.blocks.isEmpty { return "failed to find any PEM data in key input" }
        if file.blocks.map(\.label) == ["CERTIFICATE"] {
            return "found a certificate rather than a key in the PEM for the private key"
        }
        return "failed to find PEM block with type ending in \"PRIVATE KEY\" in key input \(skipped(file))"
    }

    private static func skipped(_ file: PEMFile) -> String {
        let labels = file.blocks.map(\.label).joined(separator: " ")
        return "after skipping PEM blocks of the following types: [\(labels)]"
    }
}
