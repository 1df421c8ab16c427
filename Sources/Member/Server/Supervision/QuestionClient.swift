import DaemonConfiguration
import HTTP
import Logging
import MVCC
import Net
import Peers
import Raft
import Recovery
import Services
import Store
import Supervision
import TLS
import Wire

/// Puts the questions of the supervisor's comparisons, in the forms that etcd knows. Belongs to the peers
/// thread.
///
///     readIndex      /downgrade/enabled, to which etcd responds after a ReadIndex from 3.5 on
///     hash           /members/hashkv
///     report         /members
///     authRevision   /metrics of the client port
///     status         /health, then /metrics, or Status before 3.4; all of the client port
///
/// The URLs of a peer are tried in turn, beginning with the peer URL that the transport prefers, or the
/// client URL that has responded last.
final class QuestionClient {
    typealias Done = (Question.Response?) -> Void

    private let store: MemberStore
    private let engine: any Engine
    private let port: PeerPort
    private let clientPorts: PeerClient
    private let logger: Logger
    /// By all URLs of a port.
    private var firstChoice: [[String]: String] = [:]

    private static let timeout = Duration.seconds(5)
    /// A hash has this much more time for each megabyte of the database.
    private static let hashTimePerMegabyte = Duration.milliseconds(100)

    init(
        _ configuration: ServerConfiguration, _ store: MemberStore, _ engine: any Engine, _ port: PeerPort,
        _ logger: Logger
    ) {
        (self.store, self.engine, self.port, self.logger) = (store, engine, port, logger)
        clientPorts = PeerClient(forClientPorts: configuration.security.client, loop: port.loop)
        clientPorts.latencyAllowance = configuration.latencyAllowance
    }

    /// Calls `done` once.
    func ask(_ question: Question, _ done: @escaping Done) {
        guard let peer = question.peer else { return askSelf(question.subject, done) }
        firstChoice[peer.peerURLs] = port.transport.preferredURL(of: peer.id)
        switch question.subject {
        case .readIndex:
            get("/downgrade/enabled", at: peer.peerURLs, by: port.client, done) { _ in .caughtUp }
        case .report:
            inTurn(peer.peerURLs, done) { [port] url, responded in
                port.client.reports(of: [url], .plain, caller: [], withVersions: false) { reports in
                    responded(reports[url].flatMap { $0.isSilent ? nil : .report($0) })
                }
            }
        case .hash(let revision):
            inTurn(peer.peerURLs, done) { [self] in hash(revision, of: peer, at: $0, $1) }
        case .authRevision:
            get("/metrics", at: peer.clientURLs, by: clientPorts, done) {
                Self.gauge("etcd_debugging_auth_revision", of: peer.id, in: $0.body).map { .authRevision($0) }
            }
        case .status: inTurn(peer.clientURLs, done) { [self] in status(of: peer.id, at: $0, $1) }
        }
    }

    private func askSelf(_ subject: Question.Subject, _ done: @escaping Done) {
        guard case .hash(let revision) = subject else {
            return port.queries.afterReadPoint { done($0 ? .caughtUp : nil) }
        }
        port.pages.hashKV(revision: revision) { [store] answer in
            guard case .hash(var own, _) = answer else { return done(.refusal) }
            own.isKeyless = store.keyspace.memory.liveKeys == 0
            done(.hash(own))
        }
    }

    private func inTurn(
        _ urls: [String], _ done: @escaping Done, _ ask: @escaping (String, @escaping Done) -> Void
    ) {
        func attempt(_ rest: ArraySlice<String>) {
            guard let url = rest.first else { return done(nil) }
            ask(url) { [self] response in
                guard let response else { return attempt(rest.dropFirst()) }
                firstChoice[urls] = url
                done(response)
            }
        }
        let first = firstChoice[urls]
        attempt((urls.filter { $0 == first } + urls.filter { $0 != first })[...])
    }

    private func get(
        _ path: String, at urls: [String], by client: PeerClient, _ done: @escaping Done,
        _ read: @escaping (WebResponse) -> Question.Response?
    ) {
        inTurn(urls, done) { url, responded in
            client.request("GET", url: url, path: path, timeout: Self.timeout) { result in
                responded((try? result.get()).flatMap { $0.status == 200 ? read($0) : nil })
            }
        }
    }

    private func hash(_ revision: Int64, of peer: ClusterMember, at url: String, _ done: @escaping Done) {
        let cluster = WebHeader("X-Etcd-Cluster-ID", String(store.membership.clusterID, radix: 16))
        port.client.request(
            "GET", url: url, path: "/members/hashkv", headers: [cluster],
            body: HashAnswer.request(revision: revision),
            timeout: Self.timeout + Self.hashTimePerMegabyte * (engine.backendSize.inUse >> 20)
        ) { [logger] result in
            do {
                switch HashAnswer(try result.get(), asked: revision) {
                case .hash(let hash, _): done(.hash(hash))
                case .refused: done(.refusal)
                case nil: done(nil)
                }
            } catch {
                logger.warning(
                    "failed hash kv request",
                    metadata: [
                        "remote-peer-id": "\(peer.id.hex)", "remote-peer-endpoint": "\(url)",
                        "error": "\(error)",
                    ])
                done(nil)
            }
        }
    }

    /// etcd responds to /health when it has applied all that is committed.
    private func status(of id: MemberID, at url: String, _ done: @escaping Done) {
        clientPorts.request("GET", url: url, path: "/health", timeout: Self.timeout) { [self] health in
            let isCurrent = Self.json(health)?["health"]?.text == "true"
            revision(of: id, at: url) { done($0.map { .status(revision: $0, isCurrent: isCurrent) }) }
        }
    }

    /// A client URL such as localhost may lead to another member, whose revision does not count.
    private func revision(of id: MemberID, at url: String, _ done: @escaping (Int64?) -> Void) {
        if engine.peerPrograms[id]??.tellsHash == true {
            clientPorts.request("GET", url: url, path: "/metrics", timeout: Self.timeout) { metrics in
                let body = (try? metrics.get().body) ?? []
                done(Self.gauge("etcd_debugging_mvcc_current_revision", of: id, in: body))
            }
        } else {
            clientPorts.request(
                "POST", url: url, path: "/v3alpha/maintenance/status", body: Array("{}".utf8),
                timeout: Self.timeout
            ) { status in
                let header = Self.json(status)?["header"]
                guard header?["member_id"]?.text == String(id.rawValue) else { return done(nil) }
                done(header?["revision"]?.text.flatMap { Int64($0) })
            }
        }
    }

    private static func json(_ result: Result<WebResponse, PeerRequestError>) -> JSONValue? {
        (try? result.get().body).flatMap { JSONValue(parsing: $0) }
    }

    /// Nil if the metrics are those of another member.
    private static func gauge<Number: BinaryInteger>(
        _ name: String, of id: MemberID, in metrics: [UInt8]
    ) -> Number? {
        let lines = metrics.split(separator: UInt8(ascii: "\n"))
        func value(_ name: String) -> Double? {
            lines.first { $0.starts(with: name.utf8) }
                .flatMap { Double(String(decoding: $0.dropFirst(name.utf8.count), as: UTF8.self)) }
        }
        guard value("etcd_server_id{server_id=\"\(id.hex)\"} ") == 1 else { return nil }
        return value("\(name) ").flatMap { Number(exactly: $0) }
    }
}

extension PeerClient {
    /// A client for the client ports of other members, which shows this member's certificate for that port.
    /// It sends nothing secret.
    fileprivate convenience init(forClientPorts flags: ServerConfiguration.TLS, loop: EventLoop) {
        func given(_ file: String) -> String? { file.isEmpty ? nil : file }
        let settings = TLSSettings(
            certificateFile: given(flags.clientCertificateFile) ?? given(flags.certificateFile),
            keyFile: given(flags.clientKeyFile) ?? given(flags.keyFile), peer: .anyone,
            protocols: ["http/1.1"])
        let connector = Connector(loop: loop, budget: ConnectionBudget(limit: 32))
        self.init(
            loop: loop,
            dialer: PeerDialer(
                loop: loop, connector: connector, security: try? TLSIdentity(.client, settings)))
    }
}
