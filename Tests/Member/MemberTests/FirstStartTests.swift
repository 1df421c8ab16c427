import Recovery
import RunningMember
import Supervision
import Raft
import Store
import Testing

@Suite struct `A first start without auto` {
    private let added = ClusterMember(id: MemberID(7), peerURLs: ["new"])

    private func reports(_ lists: [ClusterMember]...) -> PeerReports {
        let responses = lists.enumerated().map {
            ("\($0)", PeerReport.running(.init(clusterID: 1, members: $1)))
        }
        return PeerReports(Dictionary(uniqueKeysWithValues: responses), for: nil)
    }

    @Test func `one peer that has seen it serve is enough to refuse it`() {
        var served = added
        served.clientURLs = ["client"]
        #expect(reports([added], [served]).witness(toRunOf: added.id)?.members == [served])
        #expect(reports([added], []).witness(toRunOf: added.id) == nil)
    }

    @Test func `it takes the members from a peer that expects it, not from an old machine`() {
        let former = ClusterMember(id: MemberID(3), peerURLs: ["new"], name: "former")
        #expect(reports([former], [added]).host(ofNewcomerAt: ["new"])?.members == [added])
        #expect(reports([former]).host(ofNewcomerAt: ["new"])?.members == [former])
        #expect(reports().host(ofNewcomerAt: ["new"]) == nil)
    }
}
