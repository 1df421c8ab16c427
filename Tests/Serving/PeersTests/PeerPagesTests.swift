import HTTP
import Raft
import Testing

@testable import Peers
@testable import Store

@Suite struct PeerPagesTests {
    private let membership = Membership(localID: MemberID(1), clusterID: 0xab)

    private func pages() -> PeerPages { PeerPages(membership: membership) }

    @Test func `members answers a JSON array ended by a line feed, under the cluster's id`() {
        let answer = pages().answer(method: "GET", path: "/members")
        #expect(answer.status == 200)
        #expect(answer.body == Array("[]\n".utf8))
        #expect(answer.headers.contains(WebHeader("X-Etcd-Cluster-Id", "ab")))
    }

    @Test func `version is told once the member has applied its own addition`() throws {
        #expect(pages().answer(method: "GET", path: "/version").status == 503)
        _ = try membership.apply(.add(ClusterMember(id: MemberID(1), peerURLs: ["http://a:1"])))
        let expected = #"{"etcdserver":"3.7.5","etcdcluster":"not_decided","storage":"3.7.0"}"#
        #expect(pages().answer(method: "GET", path: "/version").body == Array(expected.utf8))
    }

    @Test func `other methods are refused and other pages are not found`() {
        #expect(pages().answer(method: "POST", path: "/members").status == 405)
        #expect(pages().answer(method: "GET", path: "/health").status == 404)
    }
}
