import EtcdAPI
import Testing

@testable import Doctor

@Suite struct EndpointViewTests {
    private func view(_ ids: [UInt64], leadingIn term: UInt64? = nil) -> EndpointView {
        let members = ids.map { id in
            var member = Member()
            member.id = id
            return member
        }
        return EndpointView(endpoint: "host:2379", clusterID: 7, members: members, leadingTerm: term)
    }

    @Test func `the list of the leader counts where a follower has an older one`() {
        let views = [view([1, 2, 3]), view([1, 2], leadingIn: 4)]
        #expect(!views.areOfSeveralClusters && views.newestMembers?.map(\.id) == [1, 2])
    }

    @Test func `a second leader is of another cluster only if it has other members`() {
        #expect([view([1], leadingIn: 5), view([1, 2, 3], leadingIn: 4)].areOfSeveralClusters)
        #expect(![view([1, 2, 3], leadingIn: 5), view([1, 2, 3], leadingIn: 4)].areOfSeveralClusters)
    }
}
