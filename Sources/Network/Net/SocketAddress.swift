import CPlatform

/// The other end of a connection.
package struct SocketAddress: Sendable {
    let address: platform_address

    init(_ address: platform_address) { self.address = address }

    /// The address a socket is bound to.
    init?(localOf descriptor: Int32) {
        var address = platform_address()
        guard unsafe platform_local_address(descriptor, &address) == 0 else { return nil }
        self.address = address
    }

    /// An IPv4 or IPv6 address, with port 0; nil for another text.
    package init?(literal: String) {
        var address = platform_address()
        guard unsafe platform_parse_address(literal, 0, &address) == 0 else { return nil }
        self.address = address
    }

    package var port: Int { Int(address.port) }

    package var isLoopback: Bool {
        address.family == 4 ? address.bytes.0 == 127 : description == "[::1]:\(address.port)"
    }

    /// Whether the first `bits` of this address are those of `network`. Nil compares all of them.
    package func isIn(_ network: SocketAddress, bits: Int? = nil) -> Bool {
        let width = address.family == 4 ? 32 : 128
        guard address.family == network.address.family, (0...width).contains(bits ?? width) else {
            return false
        }
        return (number ^ network.number).leadingZeroBitCount >= bits ?? width
    }

    private var number: UInt128 {
        // The buffer does not leave the closure.
        unsafe withUnsafeBytes(of: address.bytes) { unsafe $0.reduce(0) { $0 << 8 | UInt128($1) } }
    }

    /// A socket file, whichever.
    static var unix: SocketAddress {
        var address = platform_address()
        address.family = 1
        return SocketAddress(address)
    }
}

extension SocketAddress: CustomStringConvertible {
    /// As Go prints it: `127.0.0.1:40312`, `[::1]:40312`; `@` for a unix socket.
    package var description: String {
        switch address.family {
        case 4:
            let (a, b, c, d) = (address.bytes.0, address.bytes.1, address.bytes.2, address.bytes.3)
            return "\(a).\(b).\(c).\(d):\(address.port)"
        case 6: return "[\(Self.compressed(groups))]:\(address.port)"
        default: return "@"
        }
    }

    /// The address without its port; nil for a unix socket.
    package var host: String? {
        let text = description
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let host = text[..<colon]
        return String(host.hasPrefix("[") ? host.dropFirst().dropLast() : host)
    }

    /// The name under which the DNS has the PTR records of the address (RFC 1035 §3.5, RFC 3596 §2.5).
    var reverseName: String {
        let bytes = groups.flatMap { [$0 >> 8, $0 & 0xff] }
        if address.family == 4 { return bytes[..<4].reversed().map { "\($0)." }.joined() + "in-addr.arpa." }
        let digits = bytes.flatMap { [$0 >> 4, $0 & 0xf] }
        return digits.reversed().map { String($0, radix: 16) + "." }.joined() + "ip6.arpa."
    }

    private var groups: [UInt16] {
        unsafe withUnsafeBytes(of: address.bytes) { bytes in
            stride(from: 0, to: 16, by: 2).map { unsafe UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]) }
        }
    }

    /// RFC 5952: the first longest run of two or more zero groups becomes `::`.
    package static func compressed(_ groups: [UInt16]) -> String {
        var best = 0..<0
        var start = 0
        while start < groups.count {
            var end = start
            while end < groups.count, groups[end] == 0 { end += 1 }
            if end - start > max(best.count, 1) { best = start..<end }
            start = max(end, start + 1)
        }
        func text(_ part: ArraySlice<UInt16>) -> String {
            part.map { String($0, radix: 16) }.joined(separator: ":")
        }
        if best.isEmpty { return text(groups[...]) }
        return text(groups[..<best.lowerBound]) + "::" + text(groups[best.upperBound...])
    }
}
