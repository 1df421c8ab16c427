import EtcdAPI
import EtcdClient

/// Who has last granted or renewed some leases. Only the member that was called knows it, so all are asked.
package struct LeaseHolders: Sendable {
    /// A lease is missing if no member that answers has heard of its holder since its start.
    package private(set) var rows: [Int64: HolderRow] = [:]
    /// The members that did not tell, each with the reason.
    package private(set) var failures: [(endpoint: String, error: EtcdError)] = []
    /// The seconds that have at least passed since `revision`, by the member that has known it longest.
    package private(set) var revisionAge = 0.0

    package init(of leases: [Int64], since revision: Int64 = 0, _ configuration: Configuration)
        async throws(EtcdError)
    {
        let list: MemberListResponse = try await Client(configuration).ask(.memberList, MemberListRequest())
        let listed = list.members.compactMap(\.clientUrls.first)
        var request = ClientsRequest()
        (request.holdersOf, request.ageOf) = (leases, revision)
        let asked = request
        // Behind a forwarded port only the given endpoints answer.
        let endpoints = listed + configuration.endpoints.filter { !listed.contains($0) }
        let answers = await endpoints.askEach(configuration) {
            client async throws(EtcdError) -> ClientsResponse in
            try await client.ask(.clients, asked)
        }
        for (endpoint, result) in answers {
            switch result {
            case .failure(let error): if listed.contains(endpoint) { failures.append((endpoint, error)) }
            case .success(let response):
                revisionAge = max(revisionAge, response.revisionAge)
                for row in response.holders where row.secondsAgo < rows[row.lease]?.secondsAgo ?? .infinity {
                    rows[row.lease] = row
                }
            }
        }
    }
}
