import DaemonConfiguration
import Doctor
import EtcdClient
import HTTP
import Net
import Services
import Store
import Wire

/// Answers `POST /ui/doctor` with what `etcdctl doctor --write-out=json` prints. `?compare` adds the
/// comparison of the members' data.
///
/// A page can reach only its own member, so the member asks the others for it: at their client URLs, with
/// the token of the request. That happens on the threads of `EtcdClient`, not on the event loop.
final class DoctorPage {
    /// Further requests to this event loop are refused with 429.
    private static let examinationsMax = 4
    /// A silent member delays the answer by this time.
    private static let timeout: Duration = .seconds(2)
    private static let comparisonTimeout: Duration = .seconds(30)
    /// Stands for a missing token. With any token a call cannot get the rights of the member's certificate.
    private static let noToken = "none"

    private struct Answer: Sendable {
        let number: Int
        let response: WebResponse
    }

    private let auth: AuthStore
    private let client: Configuration
    private let answers: Mailbox<Answer>
    private var waiting: [Int: WebResponder] = [:]
    private var count = 0

    init(_ configuration: ServerConfiguration, auth: AuthStore, loop: EventLoop) {
        self.auth = auth
        client = Configuration(ofMember: configuration)
        answers = Mailbox(doorbell: loop.doorbell, capacity: Self.examinationsMax)
        loop.onWake { [weak self] in self?.deliver() }
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        let token = request.header("Authorization").map { AuthStore.token(ofAuthorization: Array($0.utf8)) }
        guard admits(token) else { return responder.respond(.error(401, "etcdserver: invalid auth token")) }
        guard waiting.count < Self.examinationsMax else {
            return responder.respond(.error(429, "etcdserver: too many requests"))
        }
        let comparesData = request.query == "compare"
        var client = client
        client.timeout = comparesData ? Self.comparisonTimeout : Self.timeout
        client.token = token.map { String(decoding: $0, as: UTF8.self) }
        if client.tls?.certificate != nil, token?.isEmpty != false { client.token = Self.noToken }
        count += 1
        waiting[count] = responder
        Task { [answers, client, count] in
            let response = await DoctorPage.examine(client, comparesData: comparesData)
            // The mailbox has room for all that wait.
            _ = answers.push(Answer(number: count, response: response))
        }
    }

    /// The other members judge the token too. This check keeps strangers from starting examinations.
    private func admits(_ token: [UInt8]?) -> Bool {
        let now = Duration.nanoseconds(MonotonicTime.now().nanoseconds)
        return !auth.isEnabled || (try? auth.identity(token: token ?? [], at: now)) != nil
    }

    private static func examine(_ client: Configuration, comparesData: Bool) async -> WebResponse {
        do throws(EtcdError) {
            let etcdctl = SuggestedCommand(endpoints: client.endpoints)
            let report = try await DoctorReport(examining: client, etcdctl, comparesData: comparesData)
            return .json(JSONWriter.object { report.writeFields(&$0) }.string)
        } catch {
            return .error(503, "\(error)")
        }
    }

    private func deliver() {
        if waiting.isEmpty { return }
        var batch: [Answer] = []
        answers.drain(into: &batch)
        for answer in batch { waiting.removeValue(forKey: answer.number)?.respond(answer.response) }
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
