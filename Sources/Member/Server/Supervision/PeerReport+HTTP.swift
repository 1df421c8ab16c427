import HTTP
import Journal
import Peers
import Raft
import Recovery
import Store
import TLS
import Wire

/// A report travels in the headers of the response to `GET /members` (docs/protocol/members.md). etcd sends
/// the list alone.
extension PeerReport {
    fileprivate enum Name {
        static let report = "X-Report", proof = "X-Charter", list = "X-Members-File", forced = "X-Forced-Out"
        static let ticket = "X-Ticket", member = "X-Name", origin = "X-Origin"
        static let claim = "X-Replaces", awaited = "X-Waiting-For", reached = "X-Reached"
        static let cluster = "X-Etcd-Cluster-Id", urls = "X-Peerurls", priority = "X-Leader-Priority"
        static let probation = "X-Probation", durable = "X-Durable-Index"
    }

    static let path = "/members"
    /// The time that a peer has for its response, besides the allowance for latency.
    static let timeout = Duration.seconds(2)
    /// Texts and lists of a peer are cut to these lengths.
    private static let (textBytesMax, listCountMax) = (600, 32)

    /// The headers by which a running member names itself in a probe, as it does in Raft's requests.
    static func headers(ofCaller urls: [String], cluster: UInt64) -> [WebHeader] {
        [
            WebHeader(Name.cluster, String(cluster, radix: 16)),
            WebHeader(Name.urls, urls.joined(separator: ",")),
        ]
    }

    /// Reads these headers.
    static func caller(of request: WebRequest) -> (cluster: UInt64, urls: [String])? {
        let urls = printable(urls: request.header(Name.urls)?.split(separator: ",").map(String.init) ?? [])
        guard let cluster = number(request.header(Name.cluster)), !urls.isEmpty else { return nil }
        return (cluster, urls)
    }

    /// What a peer has sent goes into the server's log, the metrics and the status for systemd.
    static func printable(urls: [String]) -> [String] { urls.prefix(listCountMax).map { printable($0.utf8) } }

    private static func printable(_ bytes: some Sequence<UInt8>) -> String {
        let kept = bytes.prefix(textBytesMax).filter { $0 >= 0x20 && $0 != 0x7f && $0 != UInt8(ascii: "\"") }
        return String(decoding: kept, as: UTF8.self)
    }

    private static func number(_ text: (some StringProtocol)?) -> UInt64? {
        text.flatMap { UInt64($0, radix: 16) }
    }

    var headers: [WebHeader] {
        let fields: [(name: String, value: String?)] =
            switch self {
            case .silent, .foreign: []
            case .waiting(let waiting): Self.fields(of: waiting)
            case .running(let running): Self.fields(of: running)
            }
        return fields.compactMap { field in field.value.map { WebHeader(field.name, $0) } }
    }

    private static func fields(of waiting: Waiting) -> [(name: String, value: String?)] {
        let base64 = { (text: String) in
            String(decoding: Array(text.utf8.prefix(textBytesMax)).base64, as: UTF8.self)
        }
        return [
            (Name.ticket, waiting.ticket.map { String($0, radix: 16) }), (Name.origin, waiting.origin),
            (Name.member, base64(waiting.name)), (Name.awaited, waiting.awaited.map(base64)),
            (Name.claim, waiting.claim?.text),
        ]
    }

    private static func fields(of running: Running) -> [(name: String, value: String?)] {
        let facts = [
            ("running", true), ("confirmed", running.isConfirmed), ("removed", running.hasRemovedAsker),
            ("room", running.hasRoom), ("reclaiming", running.isReclaiming),
            ("replacing", running.replacesMembers), ("stopping", running.departure == .waiting),
            ("going", running.departure == .going), ("pinning", running.pinsLeader),
            ("damaged", running.isDamaged),
        ]
        let reached = running.reached?.map(\.hex).sorted().joined(separator: " ")
        let probation = running.onProbation.map(\.hex).sorted().joined(separator: " ")
        let forced = running.forcedRemovals.sorted { $0.value.kept > $1.value.kept }.prefix(listCountMax)
            .map { "\($0.key.hex)=\(String(decoding: $0.value.bytes, as: UTF8.self))" }
        var fields: [(name: String, value: String?)] = [
            (Name.report, facts.filter(\.1).map(\.0).joined(separator: " ")),
            (Name.proof, running.proof?.text), (Name.list, running.listChecksum),
            (Name.forced, forced.isEmpty ? nil : forced.joined(separator: ",")),
            (Name.reached, reached == "" ? "none" : reached),
            (Name.durable, running.durableIndex.map { String($0.rawValue, radix: 16) }),
            (Name.probation, probation.isEmpty ? nil : probation),
            (Name.priority, running.leaderPriority == 0 ? nil : String(running.leaderPriority)),
        ]
        for (name, value) in running.history?.headers ?? [] { fields.append((name, value)) }
        return fields
    }

    init(_ result: Result<WebResponse, PeerRequestError>) {
        let response: WebResponse
        do { response = try result.get() } catch {
            self = .silent(reason: "\(error)")
            return
        }
        let field = { (name: String) in response.headers.first { $0.isNamed(name) }?.value }
        let decoded = { (name: String) in field(name).flatMap { [UInt8](base64: Array($0.utf8)) } }
        if let listed = ClusterInquiry.View(response) {
            self = .running(Self.report(of: listed, field))
        } else if let name = decoded(Name.member) {
            var waiting = Waiting(
                name: String(decoding: name, as: UTF8.self), ticket: Self.number(field(Name.ticket)),
                origin: field(Name.origin))
            waiting.claim = field(Name.claim).flatMap { Claim($0) }
            waiting.awaited = decoded(Name.awaited).map { Self.printable($0) }
            self = .waiting(waiting)
        } else {
            self = .silent(reason: response.status == 503 ? "it is starting" : "status \(response.status)")
        }
    }

    private static func report(of listed: ClusterInquiry.View, _ field: (String) -> String?) -> Running {
        // An etcd confirms nothing. A member that heals is safe in any cluster, so its word will do.
        let facts = (field(Name.report) ?? "confirmed").split(separator: " ")
        var running = Running(clusterID: listed.clusterID, members: listed.members)
        (running.isConfirmed, running.hasRoom) = (facts.contains("confirmed"), facts.contains("room"))
        running.hasRemovedAsker = facts.contains("removed")
        running.isReclaiming = facts.contains("reclaiming")
        running.replacesMembers = facts.contains("replacing")
        running.pinsLeader = facts.contains("pinning")
        running.isDamaged = facts.contains("damaged")
        running.durableIndex = number(field(Name.durable)).map { LogIndex($0) }
        running.leaderPriority = field(Name.priority).flatMap { UInt($0) } ?? 0
        running.departure =
            facts.contains("going") ? .going : facts.contains("stopping") ? .waiting : .staying
        func ids(_ name: String) -> Set<MemberID>? {
            field(name).map { Set($0.split(separator: " ").compactMap { MemberID(hex: $0) }) }
        }
        (running.reached, running.onProbation) = (ids(Name.reached), ids(Name.probation) ?? [])
        running.proof = field(Name.proof).flatMap { BootstrapProof($0) }
        (running.history, running.listChecksum) = (History(header: field), field(Name.list))
        for pair in field(Name.forced)?.split(separator: ",").map({ $0.split(separator: "=") }) ?? [] {
            guard pair.count == 2, let id = MemberID(hex: pair[0]) else { continue }
            running.forcedRemovals[id] = ForcedRemoval(Array(pair[1].utf8))
        }
        return running
    }

    /// Probes all URLs at once for a member whose threads do not run, and blocks until each has responded or
    /// failed to.
    static func ask(
        _ urls: [String], _ question: Question, security: TLSIdentity?, within time: Duration
    ) -> [String: PeerReport] {
        ClusterInquiry.ask(
            "GET", path, of: urls, headers: question.headers, security: security, timeout: time
        )
        .mapValues { PeerReport($0) }
    }
}

extension PeerReport.Question {
    static func of(_ request: WebRequest) -> Self? {
        request.method == "GET" ? request.header(PeerReport.Name.report).map(Self.init) : nil
    }

    /// A connection is not kept, because it may lead to a process that no longer has the address.
    var headers: [WebHeader] { [WebHeader(PeerReport.Name.report, text), WebHeader("Connection", "close")] }
}

extension PeerReports {
    /// One round of `PeerReport.ask`, for a member whose directory is as in `survey`.
    init(asking urls: [String], about survey: DirectorySurvey?, security: TLSIdentity?, within time: Duration)
    {
        self.init(PeerReport.ask(urls, .plain, security: security, within: time), about: survey)
    }
}

extension PeerClient {
    /// Probes all URLs at once, and calls `done` when each has responded or failed to.
    func reports(
        of urls: [String], _ question: PeerReport.Question, caller: [WebHeader], withVersions: Bool,
        _ done: @escaping ([String: PeerReport]) -> Void
    ) {
        let (asked, headers) = (Set(urls), question.headers + caller)
        if asked.isEmpty { return done([:]) }
        var reports: [String: PeerReport] = [:]
        func enter(_ report: PeerReport, at url: String) {
            reports[url] = report
            if reports.count == asked.count { done(reports) }
        }
        for url in asked {
            request("GET", url: url, path: PeerReport.path, headers: headers, timeout: PeerReport.timeout) {
                [self] result in
                let report = PeerReport(result)
                guard withVersions, var running = report.running else { return enter(report, at: url) }
                request("GET", url: url, path: "/version", timeout: PeerReport.timeout) { result in
                    let told = (try? result.get()).flatMap(ClusterInquiry.Versions.init)
                    running.version = told.flatMap { ClusterVersion($0.server) }?.withoutPatch
                    enter(.running(running), at: url)
                }
            }
        }
    }
}
