/// Go's opinion of the algorithm with which a certificate is signed. Source: Go crypto/x509/x509.go.
enum SignatureAlgorithm {
    case secure
    case insecure(name: String)
    case unknown

    /// The sizes of SHA-256, SHA-384 and SHA-512 by their identifiers.
    private static let hashSizes = [
        "2.16.840.1.101.3.4.2.1": 32, "2.16.840.1.101.3.4.2.2": 48, "2.16.840.1.101.3.4.2.3": 64,
    ]

    init(_ algorithm: DER) throws(CertificateError) {
        var rest = algorithm
        switch try rest.identifier() {
        case "1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13": self = .secure  // RSA
        case "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4": self = .secure  // ECDSA
        case PublicKey.ed25519Identifier: self = rest.isEmpty ? .secure : .unknown
        case "1.2.840.113549.1.1.10": self = (try? Self.isPlainPSS(rest)) == true ? .secure : .unknown
        case "1.2.840.113549.1.1.4": self = .insecure(name: "MD5-RSA")
        case "1.2.840.113549.1.1.5", "1.3.14.3.2.29": self = .insecure(name: "SHA1-RSA")
        case "1.2.840.10045.4.1": self = .insecure(name: "ECDSA-SHA1")
        default: self = .unknown
        }
    }

    func check() throws(CertificateError) {
        switch self {
        case .secure: break
        case .insecure(let name):
            throw CertificateError("cannot verify signature: insecure algorithm \(name)")
        case .unknown: throw CertificateError("cannot verify signature: algorithm unimplemented")
        }
    }

    /// Whether the parameters of RSASSA-PSS (RFC 4055 section 3.1) use one hash for message and mask, and a
    /// salt of its size.
    private static func isPlainPSS(_ parameters: DER) throws(CertificateError) -> Bool {
        var parameters = parameters
        var fields = try parameters.read(DER.Tag.sequence)
        var hashField = try fields.read(DER.Tag.group(0))
        var maskField = try fields.read(DER.Tag.group(1))
        var saltField = try fields.read(DER.Tag.group(2))
        var hash = try hashField.read(DER.Tag.sequence)
        var mask = try maskField.read(DER.Tag.sequence)
        let name = try hash.identifier()
        guard try mask.identifier() == "1.2.840.113549.1.1.8", let size = hashSizes[name] else {
            return false
        }
        var maskHash = try mask.read(DER.Tag.sequence)
        guard try maskHash.identifier() == name else { return false }
        return try saltField.integer() == size
    }
}
