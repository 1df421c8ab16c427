import DaemonConfiguration
import HTTP
import Net

/// Decides which pages in a browser may send requests to the client port.
///
/// A browser lends its network and its client certificate to every page that it has open. CORS only keeps
/// such a page from reading an answer, so its requests are refused here. Browsers send `Origin` with every
/// POST and every WebSocket; requests without it are those of other programs.
struct OriginPolicy {
    /// The console sends it with every request. A browser lets a page of another origin send it only after a
    /// preflight request, which has no such header and is refused.
    private static let mark = "X-Etcd-Console"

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
        guard let origin = request.header("Origin"), !isNamed(origin), request.mayBeOfBrowser else {
            return nil
        }
        let host = request.header("Host") ?? ""
        if origin == "http://\(host)" || origin == "https://\(host)" { return refusal(ofHost: request) }
        let isProxied = request.header(Self.mark) != nil
        if isProxied, cannotBeRebound(origin) { return refusal(ofHost: request) }
        let reason =
            isProxied
            ? "The console does not know the name of this proxy, and refuses it against DNS rebinding."
            : "Pages of other origins may not send requests."
        let hasPort = origin.split(separator: ":").last?.allSatisfy(\.isNumber) ?? false
        let port = hasPort ? "" : origin.hasPrefix("https:") ? ":443" : ":80"
        return .error(403, "\(reason)\nStart etcd with --cors=\(origin)\(port) to allow this one.")
    }

    /// False for programs, and for the other pages that `--cors` allows.
    func isOfConsole(_ request: WebRequest) -> Bool {
        request.header(Self.mark) != nil || request.header("Origin").map { !isNamed($0) } == true
    }

    /// The answer to a request for a name that a stranger may have pointed at this member, or nil. With such
    /// a name the stranger's page would have the origin of the member (DNS rebinding).
    func refusal(ofHost request: WebRequest) -> WebResponse? {
        let host = AccessControl.hostName(request.header("Host") ?? "").lowercased()
        if whitelist?.contains(host) ?? (isAlwaysTLS || isOwn(host)) { return nil }
        return .error(
            421,
            "The member does not know this host name, and refuses it to protect against DNS rebinding.\n"
                + "Use the address of the member, or start etcd with \(host) in --host-whitelist.")
    }

    /// A reverse proxy may replace `Host`. The name that the browser has used is then in the origin alone.
    private func cannotBeRebound(_ origin: String) -> Bool {
        guard origin.hasPrefix("http://") else { return origin.hasPrefix("https://") }
        let host = AccessControl.hostName(String(origin.dropFirst("http://".count)))
        return whitelist?.contains(host) ?? isOwn(host)
    }

    private func isNamed(_ origin: String) -> Bool { origins.contains(origin) || origins.contains("*") }

    private func isOwn(_ host: String) -> Bool { hosts.contains(host) || SocketAddress(literal: host) != nil }
}

extension WebRequest {
    /// Many libraries send an `Origin` with a WebSocket too. A browser adds headers that a page cannot
    /// change.
    fileprivate var mayBeOfBrowser: Bool {
        header("Sec-WebSocket-Key") == nil || header("User-Agent")?.hasPrefix("Mozilla/") == true
            || header("Accept-Language") != nil
    }
}

/// Keeps the pages of other origins from the endpoints behind it.
final class OriginGuard: WebApplication {
    private let others: any WebApplication
    private let origins: OriginPolicy

    init(before others: any WebApplication, _ configuration: ServerConfiguration) {
        (self.others, origins) = (others, OriginPolicy(configuration))
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        if let refusal = origins.refusal(ofOrigin: request) { return responder.respond(refusal) }
        others.handle(request, responder)
    }

    func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        origins.refusal(ofOrigin: head) == nil ? others.bodyReceiver(head, responder) : nil
    }
}
