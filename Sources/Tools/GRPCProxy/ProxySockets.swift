import EtcdClient
import Net
import Notation

/// What the proxy listens with and where the members are: all that is found out before anything is served,
/// so that what is wrong with the flags ends the start.
struct ProxySockets: Sendable {
    let clients: ListeningSocket
    /// Of `clients`, for a certificate of the proxy's own making.
    let host: String
    /// --metrics-addr
    let metrics: ListeningSocket?
    let isMetricsSecure: Bool
    let endpoints: [Endpoint]

    init(_ options: ProxyOptions) throws(ProxyFailure) {
        endpoints = try Self.members(options)
        let address = try Self.address(options.listenAddress, "listen-addr")
        host = address.host
        clients = try Self.listen(address, "listen-addr")
        var rest = options.metricsAddress[...]
        isMetricsSecure = rest.hasPrefix("https://")
        guard !rest.isEmpty else {
            metrics = nil
            return
        }
        guard let scheme = ["http://", "https://"].first(where: { rest.hasPrefix($0) }) else {
            throw ProxyFailure("--metrics-addr must be http://host:port or https://host:port, not \(rest)")
        }
        if isMetricsSecure, !options.isSecure {
            throw ProxyFailure("--metrics-addr is an https URL, which needs --cert-file and --key-file")
        }
        rest = rest.dropFirst(scheme.count)
        if rest.hasSuffix("/") { rest = rest.dropLast() }
        metrics = try Self.listen(try Self.address(String(rest), "metrics-addr"), "metrics-addr")
    }

    private typealias Address = (host: String, port: UInt16)

    /// Of `host:port`; without a host it is every address.
    private static func address(_ text: String, _ flag: String) throws(ProxyFailure) -> Address {
        if let address = ServerURL.address(text) { return address }
        throw ProxyFailure("--\(flag) must be host:port, not \(text)")
    }

    private static func listen(_ address: Address, _ flag: String) throws(ProxyFailure) -> ListeningSocket {
        do throws(NetError) {
            return try ListeningSocket(.tcp(host: address.host, port: address.port))
        } catch {
            throw ProxyFailure("--\(flag): listen tcp \(address.host):\(address.port): \(error)")
        }
    }

    private static func members(_ options: ProxyOptions) throws(ProxyFailure) -> [Endpoint] {
        let texts = options.domain.isEmpty ? options.endpoints : records(options)
        if texts.isEmpty {
            let names = services(options).map(\.name).joined(separator: " or ")
            throw ProxyFailure("--discovery-srv: there are no SRV records of \(names)")
        }
        do throws(Endpoint.Problem) {
            return try Endpoint.list(texts.joined(separator: ","))
        } catch {
            throw ProxyFailure((options.domain.isEmpty ? "--endpoints: " : "") + error.description)
        }
    }

    private static func services(_ options: ProxyOptions) -> [(scheme: String, name: String)] {
        let suffix =
            (options.serviceName.isEmpty ? "" : "-\(options.serviceName)") + "._tcp.\(options.domain)"
        let secure = (scheme: "https", name: "_etcd-client-ssl" + suffix)
        return options.takesInsecureRecords
            ? [secure, (scheme: "http", name: "_etcd-client" + suffix)] : [secure]
    }

    private static func records(_ options: ProxyOptions) -> [String] {
        services(options).flatMap { service in
            (ServiceRecord.find(service.name) ?? []).map { "\(service.scheme)://\($0.target):\($0.port)" }
        }
    }
}
