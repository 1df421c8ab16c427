/// The subject or the issuer of a certificate. As in Go, two names are equal only if their bytes are.
struct DistinguishedName {
    let encoded: ArraySlice<UInt8>
    /// The last common name, if there is any.
    private(set) var commonName: String?
    /// The first organisation, if there is any.
    private(set) var organization: String?

    var title: String { commonName ?? organization ?? "an authority without a name" }

    init(_ name: DER) throws(CertificateError) {
        encoded = name.bytes
        for set in try name.all(DER.Tag.set) {
            for var attribute in try set.all(DER.Tag.sequence) {
                let type = try attribute.identifier()
                let (tag, value) = try attribute.any()
                let text = try Self.text(tag, Array(value.bytes))
                if type == "2.5.4.3" { commonName = text }
                if type == "2.5.4.10", organization == nil { organization = text }
            }
        }
    }

    /// Decodes one of the string types of ASN.1. Source: Go crypto/x509/parser.go parseASN1String.
    private static func text(_ tag: UInt8, _ bytes: [UInt8]) throws(CertificateError) -> String {
        func text(if isAllowed: (UInt8) -> Bool) -> String? {
            bytes.allSatisfy(isAllowed) ? String(decoding: bytes, as: UTF8.self) : nil
        }
        let (type, decoded): (String, String?) =
            switch tag {
            case 12: ("UTF-8 string", String(validating: bytes, as: UTF8.self))
            case 18: ("NumericString", text { $0.isDigit || $0.isAmong(" ") })
            case 19: ("PrintableString", text { $0.isLetterOrDigit || $0.isAmong(" '()+,-./:=?*&") })
            case 20: ("T61String", String(decoding: bytes.map(UInt16.init), as: UTF16.self))
            case 22: ("IA5String", text { $0 < 0x80 })
            case 30: ("BMPString", basicPlaneText(bytes))
            default: ("string type \(tag)", nil)
            }
        guard let decoded else {
            throw CertificateError("invalid RDNSequence: invalid attribute value: invalid \(type)")
        }
        return decoded
    }

    private static func basicPlaneText(_ bytes: [UInt8]) -> String? {
        guard bytes.count.isMultiple(of: 2) else { return nil }
        var units = stride(from: 0, to: bytes.count, by: 2).map {
            UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1])
        }
        if units.last == 0 { units.removeLast() }
        let areCharacters = units.allSatisfy {
            Unicode.Scalar($0)?.properties.isNoncharacterCodePoint == false
        }
        return areCharacters ? String(decoding: units, as: UTF16.self) : nil
    }
}
