import FoundationEssentials
import Net

/// The proxy of `HTTPS_PROXY`, and the endpoints that `NO_PROXY` exempts from it.
///
/// As in grpc-go, it is for endpoints of any scheme, and is itself spoken to without TLS. Its
/// default port is 443, whatever its own scheme is.
/// Source of the rules: golang.org/x/net, http/httpproxy.
package struct HTTPProxy: Sendable {
    let address: Endpoint
    /// The user and the password of its URL, as the scheme Basic encodes them.
    let credentials: String?
    private let exemptions: [Substring]

    /// Returns nil if no proxy is set. Go also ignores one that is no URL.
    package init?(environment: (String) -> String?) {
        func value(_ name: String) -> String {
            [name, name.lowercased()].compactMap(environment).first { !$0.isEmpty } ?? ""
        }
        let text = value("HTTPS_PROXY")
        guard !text.isEmpty, let url = URLComponents(string: text.contains("://") ? text : "http://" + text),
            let host = url.host, !host.isEmpty,
            let address = try? Endpoint("\(host):\(url.port ?? 443)")
        else { return nil }
        self.address = address
        credentials = url.user.map { Data("\($0):\(url.password ?? "")".utf8).base64EncodedString() }
        exemptions = value("NO_PROXY").lowercased().filter { !$0.isWhitespace }.split(separator: ",")
    }

    /// Returns nil for an endpoint that is dialled directly.
    func leading(to endpoint: Endpoint) -> HTTPProxy? {
        let isLocal =
            endpoint.isFile || endpoint.host == "localhost"
            || SocketAddress(literal: endpoint.host)?.isLoopback == true
        return isLocal || exemptions.contains { Self.matches(String($0), endpoint) } ? nil : self
    }

    /// A pattern is `*`, a network such as `10.0.0.0/8`, or an address or a domain with an optional port.
    private static func matches(_ pattern: String, _ endpoint: Endpoint) -> Bool {
        if pattern == "*" { return true }
        let (address, parts) = (SocketAddress(literal: endpoint.host), pattern.split(separator: "/"))
        if parts.count == 2, let network = SocketAddress(literal: String(parts[0])), let bits = Int(parts[1])
        {
            return address?.isIn(network, bits: bits) == true
        }
        let withPort = try? Endpoint(pattern)
        if let withPort, withPort.port != endpoint.port { return false }
        let host = withPort?.host ?? pattern
        if let exempt = SocketAddress(literal: host) { return address?.isIn(exempt) == true }
        // `example.org` includes its subdomains. `.example.org` and `*.example.org` mean only those.
        let (name, domain) = (
            endpoint.host.lowercased(), host.hasPrefix("*.") ? String(host.dropFirst()) : host
        )
        return name == domain || name.hasSuffix(domain.hasPrefix(".") ? domain : "." + domain)
    }
}
