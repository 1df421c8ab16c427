import EtcdClient

/// Why a question got no answer. Only the first two may be a fault of the member.
enum Obstacle: CaseIterable, Sendable {
    /// No connection was made, or it was closed at once.
    case unreachable
    /// The connection was made, and no answer came in time.
    case slow
    /// The member is connected to the others, and its client URL does not lead to it from here.
    case noRoute
    /// A login is written to the log, so it waits for a majority.
    case loginWaits
    case wantsTLS, wantsNoTLS, untrusted, wantsCertificate
    case wantsUser, wrongLogin, wantsRoot
    /// An endpoint or a file of TLS cannot be read.
    case badFlags

    /// gRPC tells most of these apart only by the text.
    init(_ error: EtcdError) {
        let text = error.cause
        switch error.code {
        case .permissionDenied: self = .wantsRoot
        case .unauthenticated: self = .wrongLogin
        case _ where text.hasSuffix("user name is empty"): self = .wantsUser
        case _ where text.hasSuffix("permission denied") && error.connectionFailure == nil: self = .wantsRoot
        case _ where text.contains("authentication failed") || text.hasSuffix("user name not found"):
            self = .wrongLogin
        case .invalidArgument: self = .badFlags
        case _ where text.contains("x509: "): self = .untrusted
        case _ where text.contains("remote error: tls: "): self = .wantsCertificate
        case _ where text == "context deadline exceeded": self = .slow
        case .deadlineExceeded where error.connectionFailure == nil: self = .slow
        default: self = .unreachable
        }
    }

    /// Finds out whether an endpoint closes connections because the two sides disagree about TLS. It asks for
    /// a public page in both ways, so no password or token is sent without the encryption that was asked for.
    static func probing(_ endpoint: String, _ configuration: Configuration) async -> Obstacle {
        guard let address = try? Endpoint(endpoint), address.port != 0 else { return .unreachable }
        func obstacle(_ scheme: String, _ configuration: Configuration) async -> Obstacle? {
            do throws(EtcdError) {
                let client = try Client(configuration.at(["\(scheme)://\(address.authority)"]))
                return try await client.page("/version").status == 200 ? nil : .unreachable
            } catch {
                return Obstacle(error)
            }
        }
        if address.security == .plain || address.security == .asGiven && configuration.tls == nil {
            // Only the protocol is in question, and a container may have no authorities to read.
            var trusting = configuration
            trusting.tls = Configuration.TLS()
            trusting.tls?.skipsVerification = true
            for each in [trusting, configuration] {
                if [nil, .untrusted, .wantsCertificate].contains(await obstacle("https", each)) {
                    return .wantsTLS
                }
            }
            return .unreachable
        }
        if await obstacle("https", configuration) == .wantsCertificate { return .wantsCertificate }
        return await obstacle("http", configuration) == nil ? .wantsNoTLS : .unreachable
    }

    var isSilence: Bool { self == .unreachable || self == .slow }

    /// Says it in words. `failure` is the text of the error.
    func reason(_ failure: String) -> String {
        switch self {
        case .unreachable, .badFlags, .untrusted, .wrongLogin: failure
        case .slow: "no answer came in time"
        case .noRoute: "that address does not lead to the member from here (\(failure))"
        case .loginWaits: "a login needs a majority"
        case .wantsTLS: "it speaks TLS, and was asked without"
        case .wantsNoTLS: "it does not speak TLS"
        case .wantsCertificate: "it wants a client certificate that it trusts (\(failure))"
        case .wantsUser: "authentication is on, and no user was given"
        case .wantsRoot: "the user lacks the role root"
        }
    }

    /// The command that gets past it.
    func remedy(at endpoint: String, _ etcdctl: SuggestedCommand) -> String {
        let authority = (try? Endpoint(endpoint))?.authority ?? endpoint
        let local = ProcessSupervisor.local
        return switch self {
        case .slow: etcdctl("doctor --command-timeout=60s")
        case .unreachable, .noRoute:
            etcdctl("doctor", at: "URLS") + "  # with an address of each member; or run it on a member"
        case .loginWaits: etcdctl("doctor") + "  # when there is a leader again"
        case .wantsTLS:
            etcdctl.with([local.authority] + local.identity)("doctor", at: "https://\(authority)")
                + "  # --cert and --key only if it wants a client certificate"
        case .wantsNoTLS: etcdctl("doctor", at: "http://\(authority)")
        case .untrusted:
            etcdctl.with([local.authority])("doctor") + "  # the endpoint must be named in the certificate"
        case .wantsCertificate: etcdctl.with(local.identity)("doctor")
        case .wantsUser, .wrongLogin, .wantsRoot: etcdctl.with([("user", "root")])("doctor")
        case .badFlags: "etcdctl options  # correct --endpoints, --cacert, --cert or --key"
        }
    }
}

extension EtcdError {
    /// What went wrong, without gRPC's wrapping.
    var cause: String {
        guard let text = connectionFailure, code == .deadlineExceeded || code == .unavailable else {
            return description
        }
        let inner = text.trimmingPrefix("connection error: desc = \"")
        if inner.count == text.count { return text }
        let wrappings = ["transport: ", "Error while dialing: ", "authentication handshake failed: "]
        return String(wrappings.reduce(inner.dropLast()) { $0.trimmingPrefix($1) })
    }
}

extension Configuration {
    /// The same settings for other endpoints.
    func at(_ endpoints: [String]) -> Configuration {
        var copy = self
        copy.endpoints = endpoints
        return copy
    }
}
