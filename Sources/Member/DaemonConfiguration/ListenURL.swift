import GoFlags
import Invariants
import Net
import Notation

/// An address to listen on or to tell others: `http://127.0.0.1:2379`, `unix://localhost:2379`.
///
/// http and https carry host and port and nothing else; unix and unixs name a socket file, which is
/// host, port and path together, as in etcd. Source: etcd client/pkg/types/urls.go.
package struct ListenURL: Sendable, Hashable {
    package enum Scheme: String, Sendable {
        case http, https, unix, unixs

        package var isSecure: Bool { self == .https || self == .unixs }
        package var isSocketFile: Bool { self == .unix || self == .unixs }
    }

    package let scheme: Scheme
    /// Without brackets for IPv6; may be empty (`http://:2379`).
    package let host: String
    /// Decimal digits as written; nil where a socket file has none.
    package let port: UInt16?
    /// Only of socket files.
    package let path: String

    package init(scheme: Scheme, host: String, port: UInt16?, path: String = "") {
        invariant(
            scheme.isSocketFile || (port != nil && path.isEmpty),
            "A listen URL needs a port and no path, unless it names a socket file.")
        self.scheme = scheme
        self.host = host
        self.port = port
        self.path = path
    }

    package static let defaultPeer = ListenURL(scheme: .http, host: "localhost", port: 2380)
    package static let defaultClient = ListenURL(scheme: .http, host: "localhost", port: 2379)

    /// `host:port`, IPv6 in brackets; for a socket file also its path: the file's name.
    package var address: String {
        let name = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
        return name + (port.map { ":\($0)" } ?? "") + path
    }

    /// The host as the system takes it: in a URL the zone of `fe80::1%eth0` follows an escaped `%25`.
    package var systemHost: String { host.replacing("%25", with: "%") }

    /// Whether the host is an IP address or exactly `localhost` (what etcd lets one bind to).
    package var isBindable: Bool {
        scheme.isSocketFile || host == "localhost" || IPAddress.isLiteral(host)
    }
}

extension ListenURL: CustomStringConvertible {
    package var description: String { "\(scheme.rawValue)://\(address)" }
}

extension ListenURL: Comparable {
    package static func < (a: Self, b: Self) -> Bool { a.description < b.description }
}

extension ListenURL {
    /// Reads one URL; the error is the sentence etcd gives for it.
    package init(_ text: String) throws(ValueError) {
        let url = try ServerURL(text)
        guard let scheme = Scheme(rawValue: url.scheme) else { fatalError("A URL has an unknown scheme.") }
        self.init(scheme: scheme, host: ServerURL.escaped(url.host), port: url.port, path: url.path)
    }

    /// Comma-separated; sorted by text.
    package static func list(_ text: String) throws(ValueError) -> [ListenURL] {
        var urls: [ListenURL] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            urls.append(try ListenURL(String(part)))
        }
        return urls.sorted()
    }
}
