import Console
import DaemonConfiguration
import HTTP
import Net
import Wire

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
    /// Those of --advertise-client-urls and of --host-whitelist, in lower case.
    private let hosts: Set<String>
    /// Whether --host-whitelist was given. It then holds for programs too.
    private let hasWhitelist: Bool
    private let hasConsole: Bool

    /// Why a request must not reach the endpoints.
    enum Refusal {
        /// A stranger may have pointed this name at the member. The stranger's page would then have the
        /// origin of the member (DNS rebinding).
        case host(String)
        case origin(String)
        /// The console is shown by a proxy under a name that a stranger may have pointed there.
        case proxy(origin: String)
    }

    init(_ configuration: ServerConfiguration) {
        let web = configuration.web
        (origins, hasConsole) = (Set(web.allowedOrigins), web.consoleEnabled)
        hasWhitelist = !web.allowedHosts.contains("*")
        let names = configuration.cluster.advertiseClientURLs.map(\.host) + web.allowedHosts + ["localhost"]
        hosts = Set(names.map { $0.lowercased() }).subtracting(["*"])
    }

    func refusal(of request: WebRequest) -> Refusal? {
        let isForConsole = hasConsole && ConsolePages.serves(request.path)
        if hasWhitelist || isForConsole, let refusal = refusal(ofHost: request) { return refusal }
        // The files hold no data. Behind a proxy requests for scripts seem to be of another origin.
        return isForConsole && request.onlyFetches ? nil : refusal(ofOrigin: request)
    }

    /// False for programs, and for the other pages that `--cors` allows.
    func isOfConsole(_ request: WebRequest) -> Bool {
        request.header(Self.mark) != nil || request.header("Origin").map { !isNamed($0) } == true
    }

    /// The status, its reason, and what the operator can do. It tells nothing of the present flags, because
    /// a stranger's page may read it.
    func explanation(of refusal: Refusal) -> (status: Int, reason: String, remedy: String) {
        func remedy(_ flag: String, hasValues: Bool) -> String {
            "Start etcd with \(flag) to allow this one"
                + (hasValues ? ", and keep what the flag has now, with commas in between." : ".")
        }
        func remedy(_ origin: String) -> String {
            remedy("--cors=" + Self.withPort(origin).shellWord, hasValues: !origins.isEmpty)
        }
        switch refusal {
        case .host(let host):
            return (
                421, "This host name is not known, and is refused against DNS rebinding (CVE-2018-5702).",
                remedy("--host-whitelist=" + host.shellWord, hasValues: hasWhitelist)
                    + " Programs without TLS then need a listed or advertised name too, or an IP address."
            )
        case .origin(let origin):
            let warning = origin == "null" ? " Any page can have that origin." : ""
            return (403, "Pages of other origins may not send requests.", remedy(origin) + warning)
        case .proxy(let origin):
            let reason =
                "The console does not know the name of this proxy, and refuses it against DNS rebinding."
            return (403, reason, remedy(origin))
        }
    }

    /// The flag wants a port for the web, as in etcd, and browsers leave the usual ones out.
    private static func withPort(_ origin: String) -> String {
        if origin.split(separator: ":").last?.allSatisfy(\.isNumber) == true { return origin }
        return origin + (origin.hasPrefix("https:") ? ":443" : origin.hasPrefix("http:") ? ":80" : "")
    }

    private func refusal(ofOrigin request: WebRequest) -> Refusal? {
        guard let origin = request.header("Origin"), !isNamed(origin), request.mayBeOfBrowser else {
            return nil
        }
        let host = request.header("Host") ?? ""
        if origin == "http://\(host)" || origin == "https://\(host)" { return refusal(ofHost: request) }
        guard request.header(Self.mark) != nil else { return .origin(origin) }
        return cannotBeRebound(origin) ? refusal(ofHost: request) : .proxy(origin: origin)
    }

    /// With TLS a browser checks the name against the certificate. It always sends a name.
    private func refusal(ofHost request: WebRequest) -> Refusal? {
        let host = AccessControl.hostName(request.header("Host") ?? "").lowercased()
        return request.isSecure || host.isEmpty || isKnown(host) ? nil : .host(host)
    }

    /// A reverse proxy may replace `Host`. The name that the browser has used is then in the origin alone.
    private func cannotBeRebound(_ origin: String) -> Bool {
        guard origin.hasPrefix("http://") else { return origin.hasPrefix("https://") }
        return isKnown(AccessControl.hostName(String(origin.dropFirst("http://".count))))
    }

    private func isNamed(_ origin: String) -> Bool { origins.contains(origin) || origins.contains("*") }

    /// No stranger can point an address elsewhere.
    private func isKnown(_ host: String) -> Bool { hosts.contains(host) || IPAddress.isLiteral(host) }
}

extension WebRequest {
    /// Many libraries send an `Origin` with a WebSocket too. A browser adds headers that a page cannot
    /// change.
    fileprivate var mayBeOfBrowser: Bool {
        header("Sec-WebSocket-Key") == nil || header("User-Agent")?.hasPrefix("Mozilla/") == true
            || header("Accept-Language") != nil
    }
}
