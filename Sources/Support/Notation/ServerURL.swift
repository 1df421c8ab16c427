import FoundationEssentials
import GoFlags
import Wire

/// The parts of a URL at which a server listens: `http://127.0.0.1:2379`, `unix:///run/etcd/peer`.
///
/// http and https need a port, and have no path. unix and unixs name a socket file, which is host, port and
/// path together. Source: etcd client/pkg/types/urls.go.
package struct ServerURL {
    /// It is `http`, `https`, `unix` or `unixs`.
    package let scheme: String
    /// It may be empty. An IPv6 address has no brackets, and its zone is not escaped: `fe80::1%eth0`.
    package let host: String
    /// Only a socket file may lack it.
    package let port: UInt16?
    /// It is empty unless the URL names a socket file.
    package let path: String

    /// Reads a URL, which may have white space around it. The error is the sentence that etcd gives for it.
    package init(_ text: String) throws(ValueError) {
        let text = GoValue.trimmed(text)
        func malformed(_ reason: String) -> ValueError { ValueError("parse \(goQuoted(text)): \(reason)") }
        if Self.hasControlCharacter(text) { throw malformed("net/url: invalid control character in URL") }
        let name = text.prefix { $0 != ":" }
        scheme = name.lowercased()
        guard ["http", "https", "unix", "unixs"].contains(scheme), text.hasPrefix(name + "://") else {
            throw name != text && !name.contains("/") && name.first?.isLetter != true
                ? malformed("first path segment in URL cannot contain colon")
                : ValueError("URL scheme must be http, https, unix, or unixs: \(text)")
        }
        let (rest, isFile) = (text.dropFirst(name.count + 3), scheme.hasPrefix("unix"))
        let authority = rest.prefix { !"/?#".contains($0) }
        let end = authority[(authority.lastIndex(where: ":]@".contains) ?? authority.endIndex)...]
        if end.first == ":", end.count > 1, UInt16(end.dropFirst()) == nil {
            throw malformed("invalid port \(goQuoted(String(end))) after host")
        }
        // URLComponents would escape what Go refuses in a host, a lone percent sign included.
        let place = authority.split(separator: "@").last ?? ""
        if place.replacing("%25", with: "").contains(where: " %\\^`{|}".contains) {
            throw malformed("invalid character in host name")
        }
        guard let url = URLComponents(string: "//" + authority), isFile || url.port != nil else {
            throw ValueError("URL address does not have the form \"host:port\": \(text)")
        }
        // In a program that links ICU, `url.host` would turn a name such as `xn--bcher-kva.de` into Unicode.
        let written = String(decoding: percentDecoded((url.encodedHost ?? "").utf8) ?? [], as: UTF8.self)
        host = written.hasPrefix("[") ? String(written.dropFirst().dropLast()) : written
        port = url.port.flatMap(UInt16.init(exactly:))
        path = isFile ? String(rest[authority.endIndex...]) : ""
        if !isFile, rest[authority.endIndex...].hasPrefix("/") {
            throw ValueError("URL must not contain a path: \(text)")
        }
    }

    /// Reads `host:port` without a scheme. The percent sign before a zone need not be escaped there.
    package static func address(_ text: some StringProtocol) -> (host: String, port: UInt16)? {
        let url = try? ServerURL("http://" + escaped(String(text).replacing("%25", with: "%")))
        guard let url, let port = url.port, !text.contains(where: "?#@".contains) else { return nil }
        return (url.host, port)
    }

    /// The host as a URL has it: `fe80::1%25eth0`.
    package static func escaped(_ host: String) -> String { host.replacing("%", with: "%25") }

    /// Whether the text has a line end or another character that Go refuses anywhere in a URL.
    package static func hasControlCharacter(_ text: String) -> Bool {
        text.utf8.contains { $0 < 0x20 || $0 == 0x7f }
    }
}
