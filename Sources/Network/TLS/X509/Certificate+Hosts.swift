import Net

// The hosts for which a certificate is valid. Source: Go crypto/x509/verify.go VerifyHostname.

extension Certificate {
    var hostNames: [String] { extensions.names?[.host].map(\.text) ?? [] }
    var addresses: [IPAddress] { extensions.names?[.address].map { IPAddress($0) } ?? [] }

    /// Whether it is valid for a host name or an address. The common name does not count.
    func isValid(for host: String) -> Bool {
        if let address = IPAddress(text: host) { return addresses.contains(address) }
        return hostNames.contains { Self.matches($0, host) }
    }

    /// Says why it is not valid for a host.
    func mismatch(_ host: String) -> CertificateError {
        if extensions.names == nil, let name = subject.commonName, Self.matches(name, host) {
            return CertificateError("certificate relies on legacy Common Name field, use SANs instead")
        }
        let isAddress = IPAddress(text: host) != nil
        let valid = isAddress ? addresses.map(\.description) : hostNames
        if !valid.isEmpty {
            return CertificateError("certificate is valid for \(valid.joined(separator: ", ")), not \(host)")
        }
        return CertificateError(
            isAddress
                ? "cannot validate certificate for \(host) because it doesn't contain any IP SANs"
                : "certificate is not valid for any names, but wanted to match \(host)")
    }

    /// A host may end with a dot, and a pattern may have `*` as its first label, which stands for exactly one
    /// label. Texts that are not host names match only themselves.
    private static func matches(_ pattern: String, _ host: String) -> Bool {
        let (pattern, host) = (pattern.utf8.lowercased, host.utf8.lowercased)
        if pattern == host { return !host.isEmpty && host != [.dot] }
        let labels = (host.last == .dot ? Array(host.dropLast()) : host).labels
        let areNames = labels.allSatisfy { label in
            !label.isEmpty && label.first != UInt8(ascii: "-")
                && label.allSatisfy { $0.isLetterOrDigit || $0.isAmong("-_") }
        }
        let skipped = pattern.starts(with: "*.".utf8) ? 1 : 0
        return areNames && pattern.labels.dropFirst(skipped) == labels.dropFirst(skipped)
    }
}
