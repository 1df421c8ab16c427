import EtcdAPI
import EtcdClient

/// What one of the given endpoints says of its cluster.
struct EndpointView: Sendable {
    let endpoint: String
    let clusterID: UInt64
    let members: [EtcdAPI.Member]
    /// Nil unless it takes itself for the leader.
    let leadingTerm: UInt64?

    /// Asks every endpoint. Those that do not answer are left out, and so are proxies.
    static func all(_ configuration: Configuration) async -> [EndpointView] {
        guard configuration.endpoints.count > 1 else { return [] }
        let answers = await configuration.endpoints.askEach(configuration) {
            client async throws(EtcdError) -> (MemberListResponse, StatusResponse?) in
            let list: MemberListResponse = try await client.ask(.memberList, MemberListRequest())
            return (list, try? await client.ask(.status, StatusRequest()))
        }
        return answers.compactMap { endpoint, result in
            guard case .success(let (list, status)) = result, list.members.contains(where: { $0.id != 0 })
            else { return nil }
            return EndpointView(
                endpoint: endpoint, clusterID: list.header.clusterID, members: list.members,
                leadingTerm: status?.leader == list.header.memberID ? status?.raftTerm : nil)
        }
    }
}

extension [EndpointView] {
    private var leaders: [EndpointView] { filter { $0.leadingTerm != nil } }

    /// The members as the latest leader lists them. A follower may not have applied the last change.
    var newestMembers: [EtcdAPI.Member]? {
        leaders.max { $0.leadingTerm ?? 0 < $1.leadingTerm ?? 0 }?.members
    }

    /// `--force-new-cluster` keeps the id. Its cluster shows as a second leader with other members.
    var areOfSeveralClusters: Bool {
        Set(map(\.clusterID)).count > 1 || Set(leaders.map { Set($0.members.map(\.id)) }).count > 1
    }
}

extension ClusterExamination {
    /// The finding about endpoints that are not of one cluster.
    func split() -> Finding? {
        guard views.areOfSeveralClusters else { return nil }
        let list = views.map {
            "\($0.endpoint) is of \(String($0.clusterID, radix: 16)) with "
                + counted($0.members.count, "member")
        }
        return .problem(
            nil,
            "has endpoints of different clusters, which may all take writes: \(list.joined(separator: ", "))",
            next: etcdctl("endpoint status -w json")
                + "  # see docs/operating/troubleshooting.md#two-clusters")
    }
}
