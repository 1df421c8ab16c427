import Net

/// The names that an authority may and may not certify (RFC 5280 section 4.2.1.10). They apply to all
/// alternative names of all certificates below it. Source: Go crypto/x509/constraints.go.
struct NameConstraints {
    private typealias Kind = AlternativeNames.Kind
    private typealias Subtrees = [Kind: [[UInt8]]]

    /// False when there is a constraint on another kind of name, such as the subject.
    private(set) var areUnderstood = true
    private var permitted: Subtrees = [:]
    private var excluded: Subtrees = [:]

    /// A certificate that would take more comparisons than this is refused.
    private static let comparisonsMax = 250_000

    init(_ value: DER) throws(CertificateError) {
        var value = value
        var fields = try value.read(DER.Tag.sequence)
        permitted = try read(fields.optional(DER.Tag.group(0)))
        excluded = try read(fields.optional(DER.Tag.group(1)))
        guard value.isEmpty, fields.isEmpty else { throw value.malformed }
        if permitted.isEmpty, excluded.isEmpty, areUnderstood {
            throw CertificateError("empty name constraints extension")
        }
    }

    private mutating func read(_ list: DER?) throws(CertificateError) -> Subtrees {
        var subtrees: Subtrees = [:]
        for var subtree in try list?.all(DER.Tag.sequence) ?? [] {
            let (tag, base) = try subtree.any()
            guard let kind = Kind(rawValue: tag) else {
                areUnderstood = false
                continue
            }
            guard Self.isWellFormed(Array(base.bytes), kind) else { throw base.malformed }
            subtrees[kind, default: []].append(Array(base.bytes))
        }
        return subtrees
    }

    private static func isWellFormed(_ base: [UInt8], _ kind: Kind) -> Bool {
        switch kind {
        case .address:
            // An address, and a mask that consists of ones followed by zeros.
            let rest = base.suffix(base.count / 2).drop { $0 == 0xff }
            let edge = rest.first ?? 0
            return (base.count == 8 || base.count == 32) && rest.dropFirst().allSatisfy { $0 == 0 }
                && edge.nonzeroBitCount + edge.trailingZeroBitCount == 8
        case .email where base.contains(UInt8(ascii: "@")): return EmailAddress(base) != nil
        case .uri where IPAddress(text: base.text) != nil: return false
        case .email, .host, .uri: return base != [.dot] && base.dropFirst(base.first == .dot ? 1 : 0).isDomain
        }
    }

    /// Throws for the first of the names that the authority may not certify.
    func check(_ names: AlternativeNames) throws(CertificateError) {
        let count = (Array(permitted.values) + excluded.values).reduce(0) { $0 + $1.count }
        guard count * names.count <= Self.comparisonsMax else { throw Self.refusal("too many names") }
        for (kind, value) in names.all {
            let name = try Name(kind, value)
            if let bases = permitted[kind], !bases.contains(where: name.isWithin) {
                throw Self.refusal("\(name) is not permitted by any constraint")
            }
            if excluded[kind]?.contains(where: name.overlaps) == true {
                throw Self.refusal("\(name) is excluded by a constraint")
            }
        }
    }

    private static func refusal(_ reason: String) -> CertificateError {
        CertificateError(
            "a root or intermediate certificate is not authorized to sign for this name: \(reason)")
    }

    /// An alternative name in the form in which it is compared. Domains are in lower case.
    private enum Name: CustomStringConvertible {
        case host([UInt8])
        case uri([UInt8], domain: [UInt8])
        case email(EmailAddress)
        /// The 4 or 16 bytes as they stand in the certificate.
        case address([UInt8])

        init(_ kind: Kind, _ value: [UInt8]) throws(CertificateError) {
            let unfit = NameConstraints.refusal("\"\(value.text)\" cannot be matched against constraints")
            switch kind {
            case .address: self = .address(value)
            case .host:
                guard value.isDomain else { throw unfit }
                self = .host(value.lowercased)
            case .email:
                guard let address = EmailAddress(value) else { throw unfit }
                self = .email(address)
            case .uri:
                let host = try AlternativeNames.host(ofURI: value)
                guard !host.isEmpty, host.isDomain, !host.contains(where: { $0.isAmong("[:") }),
                    IPAddress(text: host.text) == nil
                else { throw unfit }
                self = .uri(value, domain: host.lowercased)
            }
        }

        var description: String {
            switch self {
            case .host(let name): "DNS name \"\(name.text)\""
            case .uri(let uri, _): "URI \"\(uri.text)\""
            case .email(let address): "email address \"\(address.local.text)@\(address.domain.text)\""
            case .address(let address): "IP address \"\(IPAddress(address))\""
            }
        }

        private var domain: [UInt8] {
            switch self {
            case .host(let domain), .uri(_, let domain): domain
            case .email(let address): address.domain
            case .address: []
            }
        }

        /// `example.com` covers itself and the names below it, `.example.com` only those below it.
        func isWithin(_ base: [UInt8]) -> Bool {
            switch self {
            case .address(let address):
                // As in Go, only a mapped network has mapped addresses.
                let size = address.count
                return base.count == 2 * size
                    && IPAddress(Array(base[..<size])).bytes.count == IPAddress(address).bytes.count
                    && (0..<size).allSatisfy { (address[$0] ^ base[$0]) & base[size + $0] == 0 }
            case .email(let address) where base.contains(UInt8(ascii: "@")):
                return EmailAddress(base) == address
            case .host, .uri, .email:
                guard domain.suffix(base.count).elementsEqual(base.lowercased) else { return false }
                let before = domain.dropLast(base.count).last
                return base.isEmpty || base.first == .dot || before == nil || before == .dot
            }
        }

        /// Whether it is within a subtree, or is a wildcard that can stand for the subtree's name.
        func overlaps(_ base: [UInt8]) -> Bool {
            if isWithin(base) { return true }
            // A mapped address is valid for the IPv4 host, so it must not get around an exclusion.
            if case .address(let bytes) = self { return Name.address(IPAddress(bytes).bytes).isWithin(base) }
            let parent = domain.drop { $0 != .dot }
            return domain.first == UInt8(ascii: "*") && !parent.isEmpty
                && parent == base.lowercased.drop { $0 != .dot }
        }
    }
}
