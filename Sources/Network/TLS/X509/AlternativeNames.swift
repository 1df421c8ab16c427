/// The names for which a certificate is valid (subjectAltName, RFC 5280 section 4.2.1.6).
struct AlternativeNames {
    /// The kinds of names that Go knows, by their tags.
    enum Kind: UInt8 {
        case email = 0x81
        case host = 0x82
        case uri = 0x86
        case address = 0x87
    }

    let encoded: ArraySlice<UInt8>
    private(set) var all: [(kind: Kind, value: [UInt8])] = []

    init(_ list: DER) throws(CertificateError) {
        encoded = list.bytes
        var list = list
        while !list.isEmpty {
            let (tag, content) = try list.any()
            guard let kind = Kind(rawValue: tag) else { continue }
            let value = Array(content.bytes)
            if kind == .address {
                guard value.count == 4 || value.count == 16 else {
                    throw CertificateError("cannot parse IP address of length \(value.count)")
                }
            } else if value.contains(where: { $0 >= 0x80 }) {
                throw CertificateError("SAN \"\(value.text)\" is malformed: it is not ASCII")
            }
            if kind == .uri { _ = try Self.host(ofURI: value) }
            all.append((kind, value))
        }
    }

    var count: Int { all.count }

    subscript(kind: Kind) -> [[UInt8]] { all.filter { $0.kind == kind }.map(\.value) }

    /// The host of a URI without its port. It is empty if the URI has none.
    static func host(ofURI uri: [UInt8]) throws(CertificateError) -> ArraySlice<UInt8> {
        let malformed = CertificateError("cannot parse URI \"\(uri.text)\"")
        let colon = UInt8(ascii: ":")
        guard uri.allSatisfy({ $0.isVisible || $0.isAmong(" ") }), uri.first != colon else { throw malformed }
        let scheme = uri.prefix { $0.isLetterOrDigit || $0.isAmong("+-.") }
        let start = Array((scheme.isEmpty ? "//" : "://").utf8)
        guard uri[scheme.endIndex...].starts(with: start) else { return [] }
        var host = uri[(scheme.endIndex + start.count)...].prefix { !$0.isAmong("/?#") }
        if let at = host.lastIndex(of: UInt8(ascii: "@")) { host = host[(at + 1)...] }
        guard host.isDomain, !host.contains(where: { $0.isAmong("%\\^`{|}") }) else { throw malformed }
        guard host.last != UInt8(ascii: "]"), let port = host.lastIndex(of: colon) else { return host }
        guard host[(port + 1)...].allSatisfy(\.isDigit) else { throw malformed }
        return host[..<port]
    }
}
