/// The extensions of a certificate (RFC 5280 section 4.2) that Go understands.
struct Extensions {
    /// True when the basic constraints say so.
    private(set) var isAuthority = false
    /// The largest number of intermediate authorities below this one, if it is limited.
    private(set) var pathLength: Int?
    /// The identifiers of the extended key usages. Empty means any.
    private(set) var purposes: [String] = []
    private(set) var names: AlternativeNames?
    private(set) var constraints: NameConstraints?
    private(set) var policies = Policies()
    private(set) var keyID: ArraySlice<UInt8> = []
    private(set) var authorityKeyID: ArraySlice<UInt8> = []
    /// True when an extension is critical and not understood, which makes the certificate invalid.
    private(set) var hasUnhandledCritical = false
    /// The nine bits of the key usage, the first one highest. Zero means any.
    private var usage: UInt16 = 0

    private static let neverCritical = [
        "2.5.29.14": "subject key identifier", "2.5.29.35": "authority key identifier",
        "1.3.6.1.5.5.7.1.1": "authority info access",
    ]

    init(_ list: [DER]) throws(CertificateError) {
        var seen: Set<String> = []
        for var entry in list {
            let identifier = try entry.identifier()
            guard seen.insert(identifier).inserted else {
                throw CertificateError("certificate contains duplicate extension with OID \"\(identifier)\"")
            }
            entry.part = "extension \(identifier)"
            let isCritical = try entry.flag()
            if isCritical, let name = Self.neverCritical[identifier] {
                throw CertificateError("\(name) incorrectly marked critical")
            }
            var value = try entry.read(DER.Tag.octetString)
            let isHandled = try read(identifier, &value)
            if isCritical, !isHandled { hasUnhandledCritical = true }
        }
    }

    var maySign: Bool { usage == 0 || usage & 0x8000 != 0 }
    var maySignCertificates: Bool { usage == 0 || usage & 0x0400 != 0 }

    /// Returns whether the extension is understood in full.
    private mutating func read(_ identifier: String, _ value: inout DER) throws(CertificateError) -> Bool {
        switch identifier {
        case "2.5.29.14": keyID = try value.read(DER.Tag.octetString).bytes
        case "2.5.29.15":
            let bytes = Array(try value.bits()) + [0, 0]
            usage = UInt16(bytes[0]) << 8 | UInt16(bytes[1] & 0x80)
        case "2.5.29.17":
            let names = try AlternativeNames(value.read(DER.Tag.sequence))
            self.names = names
            return names.count > 0
        case "2.5.29.19":
            var fields = try value.read(DER.Tag.sequence)
            isAuthority = try fields.flag()
            pathLength = try fields.integer()
            if let pathLength, pathLength < 0 { throw value.malformed }
        case "2.5.29.30":
            let constraints = try NameConstraints(value)
            self.constraints = constraints
            return constraints.areUnderstood
        case "2.5.29.31", "1.3.6.1.5.5.7.1.1":
            // These say where revocation lists and authorities can be fetched, which is never done.
            _ = try value.read(DER.Tag.sequence).all(DER.Tag.sequence)
        case "2.5.29.35":
            var fields = try value.read(DER.Tag.sequence)
            authorityKeyID = try fields.optional(DER.Tag.field(0))?.bytes ?? []
        case "2.5.29.37":
            var list = try value.read(DER.Tag.sequence)
            while !list.isEmpty { purposes.append(try list.identifier()) }
        default: return try policies.read(identifier, &value)
        }
        return true
    }
}
