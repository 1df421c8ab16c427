import EtcdAPI
import FoundationEssentials
import HTTP
import Raft
import Recovery
import Replication
import Services
import Store
import SwiftProtobuf
import Wire

/// `LeaderQuery` and its answer as the helper pages of the peer port have them.
///
///     POST /leases                LeaseKeepAliveRequest -> LeaseKeepAliveResponse
///     POST /leases/internal       LeaseInternalRequest -> LeaseInternalResponse
///     POST /members/promote/<id>  -> the member list as JSON
///     POST /members/change        the entry's ConfChange {1 id, 2 type, 3 node_id, 4 context} and 5 strict,
///                                 6 most learners -> a note as text, or 409 and a gRPC status `CODE TEXT`
///
/// The last is ours alone. A leader that does not know it answers 404. The last two have the client's token
/// in the header Authorization, as in etcd server/etcdserver/cluster_util.go.
enum LeaderWire {
    static let keepAlivePath = "/leases"
    static let timeToLivePath = "/leases/internal"
    static let promotePath = "/members/promote/"

    static let changePath = "/members/change"
    private static let askerHeader = "X-Raft-Asker"

    /// etcd does not say why it has failed. Before 3.5.28 and 3.6.6 it reads no token, and no release knows
    /// the certificate of another member's client.
    private static let unexplainedRefusal =
        "etcdserver: the leader runs etcd and has refused the promotion without a reason; "
        + "with authentication on, send it to the leader itself"

    struct Request {
        var method = "POST"
        var path: String
        var headers: [WebHeader] = [WebHeader("Content-Type", "application/protobuf")]
        var body: [UInt8] = []

        func with(_ asker: Asker?) -> Request {
            var request = self
            if let asker {
                request.headers.append(WebHeader(askerHeader, "\(asker.member.hex) \(asker.term.rawValue)"))
            }
            return request
        }

        func with(token: [UInt8]?) -> Request {
            var request = self
            if let token {
                request.headers.append(WebHeader("Authorization", String(decoding: token, as: UTF8.self)))
            }
            return request
        }
    }

    /// Nil if the sender runs etcd or an earlier release, or heals.
    static func asker(of request: WebRequest) -> Asker? {
        guard let words = request.header(askerHeader)?.split(separator: " "), words.count == 2,
            let member = UInt64(words[0], radix: 16), let term = UInt64(words[1])
        else { return nil }
        return Asker(MemberID(member), in: Term(term))
    }

    static func encode(_ request: LeaderQuery) -> Request {
        switch request {
        case .keepAlive(let lease):
            return Request(path: keepAlivePath, body: LeaseKeepAliveRequest.with { $0.id = lease }.encoded)
        case .timeToLive(let lease, let wantsKeys):
            let body = LeaseInternalRequest.with {
                $0.leaseTimeToLiveRequest.id = lease
                $0.leaseTimeToLiveRequest.keys = wantsKeys
            }
            return Request(path: timeToLivePath, body: body.encoded)
        case .promote(let id, let token):
            return Request(path: promotePath + String(id.rawValue)).with(token: token)
        case .change(let request, let token):
            return Request(path: changePath, body: request.encoded).with(token: token)
        }
    }

    /// The request a page was asked; nil when its body cannot be read. `path` is one of the three.
    static func request(path: String, body: [UInt8], token: [UInt8]? = nil) -> LeaderQuery? {
        // The span does not outlive `body`.
        let bytes = unsafe body.span.bytes
        if path.hasPrefix(promotePath) {
            return UInt64(path.dropFirst(promotePath.count)).map { .promote(MemberID($0), token: token) }
        }
        if path == changePath { return MembershipRequest(decoding: bytes).map { .change($0, token: token) } }
        if path == keepAlivePath {
            return (try? LeaseKeepAliveRequest(serializedBytes: body)).map { .keepAlive(lease: $0.id) }
        }
        let asked = try? LeaseInternalRequest(serializedBytes: body).leaseTimeToLiveRequest
        return asked.map { .timeToLive(lease: $0.id, wantsKeys: $0.keys) }
    }

    static func encode(_ answer: LeaderAnswer, to request: LeaderQuery) -> WebResponse {
        switch (answer, request) {
        case (.renewed(let ttl), .keepAlive(let lease)):
            return protobuf(LeaseKeepAliveResponse.with { ($0.id, $0.ttl) = (lease, ttl) })
        case (.timeToLive(let found), .timeToLive(let lease, _)):
            let lease = LeaseTimeToLiveResponse.with {
                $0.header = ResponseHeader()
                ($0.id, $0.ttl, $0.grantedTtl) = (lease, found.remaining, found.granted)
                $0.keys = found.keys.map { Data($0) }
            }
            return protobuf(LeaseInternalResponse.with { $0.leaseTimeToLiveResponse = lease })
        case (.members(let all), .promote):
            return WebResponse(
                status: 200, headers: [WebHeader("Content-Type", "application/json")],
                body: Array(ClusterMember.list(all).utf8))
        case (.proposed(let note), .change): return text(200, note ?? "")
        case (.failed(let failure), _): return refusal(failure, of: request)
        default:
            fatalError("The leader's answer \(answer) does not belong to the request \(request).")
        }
    }

    private static func refusal(_ failure: LeaderAnswer.Failure, of request: LeaderQuery) -> WebResponse {
        switch failure {
        case .leaseNotFound: text(404, "lease not found")
        case .memberNotFound: text(404, "membership: ID not found")
        case .memberNotLearner: text(412, "membership: can only promote a learner member")
        case .learnerNotReady:
            text(412, "etcdserver: can only promote a learner member which is in sync with leader")
        case .applyTooSlow: text(408, "waiting for node to catch up its applied index has timed out")
        case .timedOut: text(408, "etcdserver: request timed out")
        case .notLeading: text(503, "not leader")
        case .notServed: text(404, "authentication is on, and the request has no token")
        case .refused(let status):
            if case .change = request {
                text(409, "\(status.code.rawValue) \(status.message)")
            } else {
                text(500, status.message)
            }
        case .other(let words):
            if case .keepAlive = request { text(400, words) } else { text(500, words) }
        }
    }

    /// What the leader answered; nil: ask again, it leads no more or cannot tell.
    static func decode(_ response: WebResponse, to request: LeaderQuery) -> LeaderAnswer? {
        switch (request, response.status) {
        case (.keepAlive, 200):
            return (try? LeaseKeepAliveResponse(serializedBytes: response.body)).map { .renewed(ttl: $0.ttl) }
        case (.timeToLive, 200):
            let found = try? LeaseInternalResponse(serializedBytes: response.body).leaseTimeToLiveResponse
            return found.map {
                .timeToLive(
                    Lessor.TimeToLive(
                        remaining: $0.ttl, granted: $0.grantedTtl, keys: $0.keys.map { Array($0) }))
            }
        case (.promote, 200): return ClusterMember.list(parsing: response.body).map { .members($0) }
        case (.change, _): return decodeChange(response)
        case (.promote, 404): return .failed(.memberNotFound)
        case (.promote, 412):
            let words = String(decoding: response.body, as: UTF8.self)
            return .failed(words.contains("in sync") ? .learnerNotReady : .memberNotLearner)
        case (_, 404): return .failed(.leaseNotFound)
        case (.promote, 500):
            let words = String(decoding: response.body, as: UTF8.self).trimmingNewline
            return .failed(.other(words.contains("Internal Server Error") ? unexplainedRefusal : words))
        case (_, 408): return .failed(.applyTooSlow)
        default: return nil
        }
    }

    private static func decodeChange(_ response: WebResponse) -> LeaderAnswer? {
        let words = String(decoding: response.body, as: UTF8.self).trimmingNewline
        switch response.status {
        case 200: return .proposed(note: words.isEmpty ? nil : words)
        case 404: return .failed(.notServed)
        case 409:
            let parts = words.split(separator: " ", maxSplits: 1)
            guard parts.count == 2, let code = UInt8(parts[0]).flatMap({ GRPCCode(rawValue: $0) })
            else { return nil }
            return .failed(.refused(GRPCStatus(code, String(parts[1]))))
        default: return nil
        }
    }

    private static func protobuf(_ message: some SwiftProtobuf.Message) -> WebResponse {
        WebResponse(
            status: 200, headers: [WebHeader("Content-Type", "application/protobuf")], body: message.encoded)
    }

    private static func text(_ status: Int, _ words: String) -> WebResponse { .text(status, words) }
}

extension WebResponse {
    /// The text and a line end, as Go's http.Error answers.
    static func text(_ status: Int, _ words: String, headers: [WebHeader] = []) -> WebResponse {
        WebResponse(
            status: status,
            headers: [WebHeader("Content-Type", "text/plain; charset=utf-8")] + headers,
            body: Array((words + "\n").utf8))
    }
}

extension MembershipRequest {
    fileprivate var encoded: [UInt8] {
        var bytes = change.proposal(id: id).data
        bytes.appendField(5, rules.isStrict)
        bytes.appendField(6, UInt64(max(0, rules.learnersMax)))
        return bytes
    }

    fileprivate init?(decoding bytes: borrowing RawSpan) {
        var numbers: [Int: UInt64] = [:]
        var cursor = WireCursor()
        do {
            while let field = try cursor.next(in: bytes) {
                if case .varint(let number) = field.value { numbers[field.number] = number }
            }
            let entry = try MembershipChange.decode(bytes)
            guard let change = entry.change else { return nil }
            self.init(
                id: entry.request, change: change,
                rules: MembershipRules(
                    isStrict: numbers[5] ?? 0 != 0, learnersMax: Int(clamping: numbers[6] ?? 0)))
        } catch { return nil }
    }
}

extension String {
    fileprivate var trimmingNewline: String { hasSuffix("\n") ? String(dropLast()) : self }
}
