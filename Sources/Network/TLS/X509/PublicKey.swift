/// What is known of the key in a certificate without any arithmetic.
struct PublicKey {
    enum Kind: Equatable {
        case rsa(bits: Int, exponent: Int)
        case elliptic
        case ed25519
        /// An algorithm with which Go checks no signature, such as DSA or Ed448.
        case other
    }

    /// The content of the SubjectPublicKeyInfo.
    let encoded: ArraySlice<UInt8>
    let kind: Kind

    static let ed25519Identifier = "1.3.101.112"
    /// P-224, P-256, P-384 and P-521.
    private static let curves = ["1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"]

    init(_ info: DER) throws(CertificateError) {
        encoded = info.bytes
        var info = DER(info.bytes, part: "public key")
        var algorithm = try info.read(DER.Tag.sequence)
        var key = DER(try info.bits(), part: "public key")
        switch try algorithm.identifier() {
        case "1.2.840.113549.1.1.1":
            guard algorithm.bytes == [DER.Tag.null, 0] else {
                throw CertificateError("RSA key missing NULL parameters")
            }
            var numbers = try key.read(DER.Tag.sequence)
            let modulus = try numbers.number()
            guard let top = modulus.first, top < 0x80, let exponent = try numbers.integer(), exponent > 0
            else {
                throw key.malformed
            }
            kind = .rsa(bits: modulus.count * 8 - top.leadingZeroBitCount, exponent: exponent)
        case "1.2.840.10045.2.1":
            guard let curve = try? algorithm.identifier() else {
                throw CertificateError("invalid ECDSA parameters: the curve must be named, not spelled out")
            }
            guard Self.curves.contains(curve) else { throw CertificateError("unsupported elliptic curve") }
            guard key.bytes.first == 4 else {
                throw CertificateError("the elliptic curve point is compressed")
            }
            kind = .elliptic
        case Self.ed25519Identifier:
            guard algorithm.isEmpty, key.bytes.count == 32 else { throw key.malformed }
            kind = .ed25519
        default: kind = .other
        }
    }

    /// The size of an RSA key, or nil for another algorithm.
    var rsaBits: Int? { if case .rsa(let bits, _) = kind { bits } else { nil } }

    /// Checks that signatures of this key count.
    func check() throws(CertificateError) {
        switch kind {
        case .rsa(let bits, _) where bits < 1024:
            throw CertificateError("RSA keys of \(bits) bits are insecure: use at least 2048 bits")
        case .rsa(_, let exponent) where exponent < 3 || exponent >= 1 << 31 || exponent.isMultiple(of: 2):
            throw CertificateError("invalid RSA public exponent")
        case .other: throw CertificateError("unsupported public key algorithm: use RSA, ECDSA or Ed25519")
        case .rsa, .elliptic, .ed25519: break
        }
    }
}
