import GoFlags
import Wire

/// The parts of a URL at which a server listens: `http://127.0.0.1:2379`, `unix:///run/etcd/peer`.
///
/// http and https need a colon for the port, and have no path. unix and unixs name a socket file, which is
/// host, port and path together. Source: etcd client/pkg/types/urls.go.
package struct ServerURL {
    /// It is `http`, `https`, `unix` or `unixs`.
    package let scheme: String
    /// It may be empty. An IPv6 address has no brackets, and its zone is not escaped: `fe80::1%eth0`.
    package let host: String
    /// A colon without digits gives 0. It is nil without a colon, and for a number above 65,535.
    package let port: UInt16?
    /// Host, port and path as they were written, but without escapes. For a socket file it is the name.
    package let address: String
    /// The URL as etcd stores it.
    package let text: String

    /// Reads a URL, which may have white space around it. The error is the sentence that etcd gives for it.
    package init(_ written: String) throws(ValueError) {
        let written = GoValue.trimmed(written)
        let url = try GoURL(written)
        let parts = Self.split(url.authority)
        switch url.scheme {
        case "http", "https":
            if parts == nil {
                throw ValueError("URL address does not have the form \"host:port\": \(written)")
            }
            guard url.path.isEmpty else { throw ValueError("URL must not contain a path: \(written)") }
        case "unix", "unixs": break
        default: throw ValueError("URL scheme must be http, https, unix, or unixs: \(written)")
        }
        // Go cannot read some zones in the form in which it writes them. etcd stores such a URL, and ends.
        _ = try GoURL(url.text)
        (scheme, text) = (url.scheme, url.text)
        address = String(decoding: url.authority + url.path, as: UTF8.self)
        host = String(decoding: parts?.host ?? url.authority[...], as: UTF8.self)
        port = parts.flatMap { UInt16("0" + String(decoding: $0.port, as: UTF8.self)) }
    }

    /// Nil unless it is `host:port` or `[host]:port`. Source: Go's net.SplitHostPort.
    private static func split(_ authority: [UInt8]) -> (host: ArraySlice<UInt8>, port: ArraySlice<UInt8>)? {
        guard let colon = authority.lastIndex(of: UInt8(ascii: ":")) else { return nil }
        var (host, forbidden) = (authority[..<colon], "[]:")
        if host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") {
            (host, forbidden) = (host.dropFirst().dropLast(), "[]")
        }
        let port = authority[(colon + 1)...]
        let isSound = !host.contains(where: forbidden.utf8.contains) && !port.contains(UInt8(ascii: "]"))
        return isSound ? (host, port) : nil
    }

    /// Reads a URL to connect to. Its host may have brackets although it is no IPv6 address: Go dials such an
    /// address, and a list of members from an old etcd may have one.
    package static func dialled(_ text: String) -> ServerURL? {
        guard let open = text.firstRange(of: "://[")?.upperBound, let close = text.lastIndex(of: "]"),
            open < close, !text[open..<close].contains(":")
        else { return try? ServerURL(text) }
        return try? ServerURL("\(text[..<open].dropLast())\(text[open..<close])\(text[close...].dropFirst())")
    }

    /// Reads `host:port` without a scheme. The percent sign before a zone need not be escaped there.
    package static func address(_ text: some StringProtocol) -> (host: String, port: UInt16)? {
        guard let url = dialled("http://" + escaped(String(text).replacing("%25", with: "%"))),
            let port = url.port, !text.hasSuffix(":"), !text.contains(where: "?#@".contains)
        else { return nil }
        return (url.host, port)
    }

    /// The host as a URL has it: `fe80::1%25eth0`.
    package static func escaped(_ host: String) -> String { host.replacing("%", with: "%25") }

    /// Whether the text has a line end or another control character.
    package static func hasControlCharacter(_ text: String) -> Bool {
        text.utf8.contains { $0 < 0x20 || $0 == 0x7f }
    }
}
