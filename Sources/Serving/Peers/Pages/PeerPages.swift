import HTTP
import Raft
import Store
import Telemetry
import Wire

/// The pages of the peer port that name the members and the versions.
///
/// Each event loop that serves the port has one. It answers at once from local state.
package final class PeerPages: WebApplication {
    private let membership: Membership

    package init(membership: Membership) { self.membership = membership }

    package func handle(_ request: WebRequest, _ responder: WebResponder) {
        responder.respond(answer(method: request.method, path: request.path))
    }

    package func answer(method: String, path: String) -> WebResponse {
        switch path {
        case "/members": get(method) { page(ClusterMember.list(membership.members), "application/json") }
        case "/version": get(method) { versions }
        default: text(404, "404 page not found\n")
        }
    }

    private func get(_ method: String, _ body: () -> WebResponse) -> WebResponse {
        if method == "GET" || method == "HEAD" { return body() }
        var refusal = text(405, "Method Not Allowed\n")
        refusal.headers.append(WebHeader("Allow", "GET"))
        return refusal
    }

    /// 1. A member joins a cluster of 3.5 that was 3.4 once, and applies the log from its beginning.
    /// 2. If it told 3.4 meanwhile, a leader of etcd 3.5 would lower the version of the cluster.
    private var versions: WebResponse {
        guard membership.member(membership.localID) != nil else {
            return text(503, "this member does not know the version of its cluster yet\n")
        }
        var answer = page(membership.versionsJSON, "application/json")
        answer.headers.append(WebHeader(PeerHeaders.programVersion, Version.etcd))
        return answer
    }

    private func page(_ body: String, _ type: String) -> WebResponse {
        WebResponse(
            status: 200,
            headers: [
                WebHeader("Content-Type", type),
                WebHeader("X-Etcd-Cluster-Id", String(membership.clusterID, radix: 16)),
            ], body: Array(body.utf8))
    }

    private func text(_ status: Int, _ body: String) -> WebResponse {
        WebResponse(
            status: status, headers: [WebHeader("Content-Type", "text/plain; charset=utf-8")],
            body: Array(body.utf8))
    }
}
