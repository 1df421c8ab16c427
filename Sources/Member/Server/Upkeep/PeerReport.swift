import HTTP
import Journal
import MemberCore
import Peers
import Raft
import Store
import Wire

/// What a member tells of itself in the headers of `GET /members`, if it is asked to
/// (docs/protocol/members.md). etcd and earlier releases answer with the list alone.
struct PeerReport {
    var answer = Arrival.Answer.silent(reason: "it has no URL")
    var hasRemovedAsker = false
    /// Whether its database is well below its quota.
    var hasRoom = false
    var isReclaiming = false
    /// The checksum of the list in its --members-file.
    var listChecksum: String?
    var departure = Departure.Stage.staying
    /// The members that it has called with success; none while it heals. Nil if it does not tell.
    var reached: Set<MemberID>?

    /// The value of the header that asks for a report.
    struct Question: Equatable {
        private let text: String

        static let plain = Question(text: "plain")
        /// The answer waits for a read point.
        static let confirmation = Question(text: "confirm")

        static func removal(of asker: LogMetadata) -> Question {
            Question(text: "\(String(asker.clusterID, radix: 16))/\(asker.memberID.hex)")
        }

        static func of(_ request: WebRequest) -> Question? {
            request.method == "GET" ? request.header(Name.report).map { Question(text: $0) } : nil
        }

        var header: WebHeader { WebHeader(Name.report, text) }
    }

    private enum Name {
        static let report = "X-Report", charter = "X-Charter", list = "X-Members-File"
        static let ticket = "X-Ticket", member = "X-Name", origin = "X-Origin"
        static let reached = "X-Reached"
    }

    static let path = "/members"

    var view: Arrival.View? { if case .running(let view) = answer { view } else { nil } }
    var isSilent: Bool { if case .silent = answer { true } else { false } }

    /// The report of a member that has several URLs.
    static func best(of urls: [String], in reports: [String: PeerReport]) -> PeerReport {
        let own = urls.compactMap { reports[$0] }
        return own.first { $0.view != nil } ?? own.first { !$0.isSilent } ?? own.first ?? PeerReport()
    }

    /// The headers of a member that waits.
    static func headers(of vacancy: Arrival.Vacancy) -> [WebHeader] {
        present([
            (Name.ticket, String(vacancy.ticket, radix: 16)), (Name.origin, vacancy.origin),
            (Name.member, String(decoding: Array(vacancy.name.utf8).base64, as: UTF8.self)),
        ])
    }

    /// The headers of a member that runs.
    var headers: [WebHeader] {
        let facts = [
            ("running", true), ("confirmed", view?.isConfirmed == true), ("removed", hasRemovedAsker),
            ("room", hasRoom), ("reclaiming", isReclaiming),
            ("stopping", departure == .waiting), ("going", departure == .going),
        ]
        return Self.present([
            (Name.report, facts.filter(\.1).map(\.0).joined(separator: " ")),
            (Name.charter, view?.charter?.text), (Name.list, listChecksum),
            (
                Name.reached,
                reached.map { $0.isEmpty ? "none" : $0.map(\.hex).sorted().joined(separator: " ") }
            ),
        ])
    }

    private static func present(_ fields: [(name: String, value: String?)]) -> [WebHeader] {
        fields.compactMap { field in field.value.map { WebHeader(field.name, $0) } }
    }
}

extension PeerReport {
    init(_ result: Result<WebResponse, PeerRequestError>) {
        let response: WebResponse
        do { response = try result.get() } catch {
            answer = .silent(reason: "\(error)")
            return
        }
        let field = { (name: String) in response.headers.first { $0.isNamed(name) }?.value }
        if let listed = ClusterInquiry.View(url: "", response) {
            // An etcd confirms nothing. A member that heals is safe in any cluster, so its word will do.
            let facts = (field(Name.report) ?? "confirmed").split(separator: " ")
            answer = .running(
                Arrival.View(
                    clusterID: listed.clusterID, members: listed.members,
                    isConfirmed: facts.contains("confirmed"),
                    charter: field(Name.charter).flatMap { Charter($0) }))
            (hasRemovedAsker, hasRoom) = (facts.contains("removed"), facts.contains("room"))
            (isReclaiming, listChecksum) = (facts.contains("reclaiming"), field(Name.list))
            departure = facts.contains("going") ? .going : facts.contains("stopping") ? .waiting : .staying
            reached = field(Name.reached).map {
                Set($0.split(separator: " ").compactMap { MemberID(hex: $0) })
            }
        } else if let ticket = field(Name.ticket).flatMap({ UInt64($0, radix: 16) }),
            let bytes = field(Name.member).flatMap({ [UInt8](base64: Array($0.utf8)) })
        {
            let name = String(decoding: bytes, as: UTF8.self)
            answer = .waiting(Arrival.Vacancy(name: name, ticket: ticket, origin: field(Name.origin)))
        } else {
            answer = .silent(reason: response.status == 503 ? "it is starting" : "status \(response.status)")
        }
    }
}

extension PeerClient {
    /// Asks all URLs at once, and calls `done` when each has answered or failed to.
    func reports(of urls: [String], _ done: @escaping ([String: PeerReport]) -> Void) {
        let (asked, headers) = (Set(urls), [PeerReport.Question.plain.header])
        if asked.isEmpty { return done([:]) }
        var reports: [String: PeerReport] = [:]
        for url in asked {
            request("GET", url: url, path: PeerReport.path, headers: headers, timeout: .seconds(2)) {
                reports[url] = PeerReport($0)
                if reports.count == asked.count { done(reports) }
            }
        }
    }
}
