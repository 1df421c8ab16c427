import GoFlags
import Net
import Notation

/// An address to listen on or to tell others: `http://127.0.0.1:2379`, `unix://localhost:2379`.
///
/// http and https carry host and port; unix and unixs name a socket file, which is
/// host, port and path together, as in etcd. Source: etcd client/pkg/types/urls.go.
package struct ListenURL: Sendable, Hashable, CustomStringConvertible {
    package enum Scheme: String, Sendable {
        case http, https, unix, unixs

        package var isSecure: Bool { self == .https || self == .unixs }
        package var isSocketFile: Bool { self == .unix || self == .unixs }
    }

    package let scheme: Scheme
    /// Without brackets for IPv6; may be empty (`http://:2379`).
    package let host: String
    /// Nil where a socket file has none, and for a number that is too large to be one.
    package let port: UInt16?
    /// `host:port`, IPv6 in brackets; for a socket file also its path: the file's name.
    package let address: String
    /// The URL as etcd writes it. Ids of members are made of it.
    package let description: String

    package init(scheme: Scheme, host: String, port: UInt16) {
        (self.scheme, self.host, self.port) = (scheme, host, port)
        address = (host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host) + ":\(port)"
        description = "\(scheme.rawValue)://\(address)"
    }

    package static let defaultPeer = ListenURL(scheme: .http, host: "localhost", port: 2380)
    package static let defaultClient = ListenURL(scheme: .http, host: "localhost", port: 2379)

    /// The host as the system takes it: in a URL the zone of `fe80::1%eth0` follows an escaped `%25`.
    package var systemHost: String { host.replacing("%25", with: "%") }

    /// Whether the host is an IP address or exactly `localhost` (what etcd lets one bind to).
    package var isBindable: Bool {
        scheme.isSocketFile || host == "localhost" || IPAddress.isLiteral(host)
    }
}

extension ListenURL: Comparable {
    package static func < (a: Self, b: Self) -> Bool { a.description < b.description }
}

extension ListenURL {
    /// Reads one URL; the error is the sentence etcd gives for it.
    package init(_ text: String) throws(ValueError) {
        let url = try ServerURL(text)
        guard let scheme = Scheme(rawValue: url.scheme) else { fatalError("A URL has an unknown scheme.") }
        (self.scheme, host, port) = (scheme, ServerURL.escaped(url.host), url.port)
        (address, description) = (url.address, url.text)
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
