import Console
import DaemonConfiguration
import Doctor
import EtcdClient
import HTTP
import Net
import Store
import Undo

/// The console of a member on one event loop, behind an `OriginGuard`.
final class MemberConsole: WebApplication {
    /// Stands for a missing token. With any token a call cannot get the rights of the member's certificate.
    private static let noToken = "none"

    private let others: any WebApplication
    private let origins: OriginPolicy
    private let pages: ConsolePages
    private let auth: AuthStore
    private let client: Configuration

    /// `others` gets the requests for all other paths.
    init(
        before others: any WebApplication, _ configuration: ServerConfiguration, auth: AuthStore,
        loop: EventLoop
    ) {
        self.others = others
        self.auth = auth
        origins = OriginPolicy(configuration)
        client = Configuration(ofMember: configuration)
        let (archive, audit) = (configuration.archive.directory, configuration.logs.audit)
        let isAuditFile = !audit.isEmpty && !audit.hasPrefix("/dev/")
        let times = RevisionTimes(
            archive: archive.isEmpty ? nil : archive, auditLogs: isAuditFile ? [audit] : [])
        pages = ConsolePages(.init(isReadOnly: configuration.web.consoleIsReadOnly, times: times), loop: loop)
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        if let refusal = refusal(request) { return responder.respond(refusal) }
        guard ConsolePages.serves(request.path) else { return others.handle(request, responder) }
        pages.handle(request, responder) { access(for: request) }
    }

    func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        refusal(head) == nil ? others.bodyReceiver(head, responder) : nil
    }

    private func refusal(_ request: WebRequest) -> WebResponse? {
        !ConsolePages.serves(request.path) && origins.isOfConsole(request)
            ? pages.refusal(ofChange: request) : nil
    }

    /// A job asks the client URLs with the token of the request, and is judged there. The check here keeps
    /// strangers from starting jobs.
    private func access(for request: WebRequest) -> ClusterAccess? {
        let token = request.header("Authorization").map { AuthStore.token(ofAuthorization: Array($0.utf8)) }
        var user: String?
        if auth.isEnabled {
            let now = Duration.nanoseconds(MonotonicTime.now().nanoseconds)
            guard let identity = try? auth.identity(token: token ?? [], at: now) else { return nil }
            user = String(decoding: identity.user, as: UTF8.self)
        }
        var client = client
        client.token = token.map { String(decoding: $0, as: UTF8.self) }
        if client.tls?.certificate != nil, token?.isEmpty != false { client.token = Self.noToken }
        let etcdctl = SuggestedCommand(endpoints: client.endpoints, tls: client.tls?.flags ?? [], user: user)
        return ClusterAccess(client: client, etcdctl: etcdctl)
    }
}

extension Configuration.TLS {
    /// The flags that give etcdctl these settings.
    fileprivate var flags: [(flag: String, file: String)] {
        let values: KeyValuePairs = [
            "cacert": authorities, "cert": certificate, "key": key,
            "insecure-skip-tls-verify": skipsVerification ? "true" : nil,
        ]
        return values.compactMap { flag, value in value.map { (flag, $0) } }
    }
}

extension Configuration {
    /// How a member reaches the client URLs of its cluster: it trusts the authority that it trusts for
    /// clients, or else for peers, and shows its certificate where clients have to show one.
    fileprivate init(ofMember member: ServerConfiguration) {
        self.init(endpoints: member.cluster.advertiseClientURLs.map(\.description))
        let own = member.security.client
        var tls = TLS()
        tls.authorities = [own.trustedCAFile, member.security.peer.trustedCAFile].first { !$0.isEmpty }
        // Nobody can check the certificates of --auto-tls.
        tls.skipsVerification = own.automatic && own.certificateFile.isEmpty
        if !own.clientCertificateFile.isEmpty {
            (tls.certificate, tls.key) = (own.clientCertificateFile, own.clientKeyFile)
        } else if !own.certificateFile.isEmpty, own.clientCertificateAuth || !own.trustedCAFile.isEmpty {
            (tls.certificate, tls.key) = (own.certificateFile, own.keyFile)
        }
        if member.cluster.advertiseClientURLs.contains(where: \.scheme.isSecure) { self.tls = tls }
    }
}
