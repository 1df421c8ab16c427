import Notation

/// Where a server listens: `127.0.0.1:2379`, `[::1]:2379`, `http://name:2379`, `https://name:2379`, or at a
/// socket file: `unix:///path`, `unix:path`, and `unixs:` with TLS.
///
/// Only the scheme, host and port of a URL count. Source: etcd client/v3/internal/endpoint/endpoint.go.
package struct Endpoint: Hashable, Sendable, CustomStringConvertible {
    /// Whether TLS is spoken there; clientv3 decides alike (endpoint.RequiresCredentials).
    package enum Security: Hashable, Sendable {
        /// `http://`: it is not, whatever certificates there are.
        case plain
        /// `https://`: it is.
        case secure
        /// No scheme: it is where the client was given anything for it.
        case asGiven
    }

    /// Why a text is no endpoint, in a sentence.
    package struct Problem: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// A name, an address, or the path of a socket file, which has a slash.
    package let host: String
    package let port: UInt16
    package let security: Security
    /// As it was given, but without the user and password of a URL.
    package private(set) var description: String

    package init(_ text: String) throws(Problem) {
        var rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        let text = String(rest)
        description = text
        if let scheme = ["unix:", "unixs:"].first(where: { text.hasPrefix($0) }) {
            let path = rest.dropFirst(scheme.count).trimmingPrefix("//")
            if path.isEmpty { throw Problem(description: "endpoint \(text): missing path of the socket") }
            host = path.contains("/") ? String(path) : "./" + path
            port = 0
            security = scheme == "unixs:" ? .secure : .asGiven
            return
        }
        if let scheme = text.firstRange(of: "://") {
            switch text[..<scheme.lowerBound].lowercased() {
            case "http": security = .plain
            case "https": security = .secure
            default:
                throw Problem(description: "endpoint \(text): the scheme must be http, https, unix or unixs")
            }
            rest = text[scheme.upperBound...].prefix { !"/?#".contains($0) }
            if let user = rest.lastIndex(of: "@") {
                description.removeSubrange(scheme.upperBound...user)
                rest = rest[user...].dropFirst()
            }
        } else {
            security = .asGiven
            if rest.hasSuffix("/") { rest = rest.dropLast() }
        }
        guard let address = ServerURL.address(rest) else {
            let hasPort = rest.lastIndex(of: ":").flatMap { UInt16(rest[$0...].dropFirst()) } != nil
            let fault = hasPort ? "invalid host or too many colons" : "missing port"
            throw Problem(description: "endpoint \(text): \(fault) in address")
        }
        (host, port) = (address.host.isEmpty ? "127.0.0.1" : address.host, address.port)
    }

    var isFile: Bool { host.contains("/") }

    /// What a client sends as `:authority`.
    package var authority: String {
        if isFile { return "localhost" }
        return host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }

    /// Who the server's certificate is for. A socket file that is named `host:port` stands for that host.
    var serverName: String {
        guard isFile else { return host }
        let file = host.split(separator: "/").last ?? ""
        return file.lastIndex(of: ":").map { String(file[..<$0]) } ?? "localhost"
    }

    /// A comma separated list.
    package static func list(_ text: String) throws(Problem) -> [Endpoint] {
        var endpoints: [Endpoint] = []
        for part in text.split(separator: ",") where !part.allSatisfy(\.isWhitespace) {
            endpoints.append(try Endpoint(String(part)))
        }
        if endpoints.isEmpty { throw Problem(description: "no endpoint given") }
        return endpoints
    }
}
