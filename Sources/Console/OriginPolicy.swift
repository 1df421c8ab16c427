import DaemonConfiguration
import HTTP
import Net
import Services

/// Decides which pages in a browser may send requests to a member that has the console.
///
/// A browser that can open the console lends its network and its client certificate to every page that it
/// has open. CORS only keeps such a page from reading an answer, so its requests are refused here. Browsers
/// send `Origin` with every POST and every WebSocket; requests without it are those of other programs.
struct OriginPolicy {
    /// `--cors`; empty unless it was given.
    private let origins: Set<String>
    /// In lower case.
    private let hosts: Set<String>
    private let whitelist: Set<String>?
    /// A browser then checks the name against the certificate.
    private let isAlwaysTLS: Bool

    init(_ configuration: ServerConfiguration) {
        let (web, listeners) = (configuration.web, configuration.listeners)
        origins = Set(web.allowedOrigins)
        whitelist = web.allowedHosts.contains("*") ? nil : Set(web.allowedHosts.map { $0.lowercased() })
        hosts = Set(configuration.cluster.advertiseClientURLs.map { $0.host.lowercased() } + ["localhost"])
        let urls = listeners.clientHTTPURLs.isEmpty ? listeners.clientURLs : listeners.clientHTTPURLs
        isAlwaysTLS = urls.allSatisfy(\.scheme.isSecure)
    }

    /// The answer to a request from a page of another origin, or nil.
    func refusal(ofOrigin request: WebRequest) -> WebResponse? {
        guard let origin = request.header("Origin"), !origins.contains(origin), !origins.contains("*") else {
            return nil
        }
        let host = request.header("Host") ?? ""
        if origin == "http://\(host)" || origin == "https://\(host)" { return refusal(ofHost: request) }
        let hasPort = origin.split(separator: ":").last?.allSatisfy(\.isNumber) ?? false
        let port = hasPort ? "" : origin.hasPrefix("https:") ? ":443" : ":80"
        return .error(
            403,
            "With --enable-ui pages of other origins may not send requests.\n"
                + "Start etcd with --cors=\(origin)\(port) to allow this one.")
    }

    /// The answer to a request for a name that a stranger may have pointed at this member, or nil. With such
    /// a name the stranger's page would have the origin of the console (DNS rebinding).
    func refusal(ofHost request: WebRequest) -> WebResponse? {
        let host = AccessControl.hostName(request.header("Host") ?? "").lowercased()
        if whitelist?.contains(host) ?? isOwn(host) { return nil }
        return .error(
            421,
            "The console does not know this host name, and refuses it to protect against DNS rebinding.\n"
                + "Use the address of the member, or start etcd with \(host) in --host-whitelist.")
    }

    private func isOwn(_ host: String) -> Bool {
        isAlwaysTLS || hosts.contains(host) || SocketAddress(literal: host) != nil
    }
}
