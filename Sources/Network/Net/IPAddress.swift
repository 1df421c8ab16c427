import Glibc

/// An address of 4 or 16 bytes. An IPv4 address equals its mapped form in IPv6.
package struct IPAddress: Equatable, CustomStringConvertible {
    package let bytes: [UInt8]

    package init(_ bytes: [UInt8]) {
        let isMapped = bytes.count == 16 && bytes.starts(with: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff])
        self.bytes = isMapped ? bytes.suffix(4) : bytes
    }

    /// Nil if the text is not an address. It may stand in square brackets.
    package init?(text: String) {
        let bare = text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
        let (family, size) = bare.contains(":") ? (AF_INET6, 16) : (AF_INET, 4)
        var bytes = [UInt8](repeating: 0, count: size)
        guard !bare.utf8.contains(0), unsafe inet_pton(family, bare, &bytes) == 1 else { return nil }
        self.init(bytes)
    }

    /// Whether the host of a URL is an address and not a name. One of IPv6 may have a zone behind `%`.
    package static func isLiteral(_ host: String) -> Bool {
        let address = host.prefix { $0 != "%" }
        return IPAddress(text: address.contains(":") ? String(address) : host) != nil
    }

    /// `10.0.0.1`, `2001:db8::1`.
    package var description: String {
        if bytes.count == 4 { return bytes.map { String($0) }.joined(separator: ".") }
        return SocketAddress.compressed(
            stride(from: 0, to: bytes.count - 1, by: 2).map { UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]) }
        )
    }
}
