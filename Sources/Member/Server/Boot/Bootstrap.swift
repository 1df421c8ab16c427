import DaemonConfiguration
import Raft
import Recovery
import Store
import TLS

/// The identity of a member of a new cluster, and the entries with which every founder begins its log.
struct Bootstrap {
    let local: ClusterMember
    var localID: MemberID { local.id }
    let clusterID: UInt64
    /// Ascending by id: one raftpb.ConfChange of kind AddNode each.
    let members: [Node.BootstrapMember]
    let founders: [ClusterMember]
    private let replacement: Replacement
    private let patience: Duration

    /// From --initial-cluster and its token, checked against the member's own name and URLs.
    init(_ configuration: ServerConfiguration, resolve: (String) -> [String]) throws(BootError) {
        let cluster: InitialCluster
        do throws(InitialCluster.Problem) {
            cluster = try InitialCluster.parse(configuration.cluster.initialCluster)
            try cluster.verify(configuration, resolve: resolve)
        } catch {
            throw BootError.configuration(error.description)
        }
        let token = configuration.cluster.token
        var founders: [ClusterMember] = []
        for member in cluster.members {
            let urls = member.peerURLs.map(\.description)
            let id = MemberID(peerURLs: urls, token: token)
            founders.append(ClusterMember(id: id, peerURLs: urls, name: member.name))
        }
        founders.sort { $0.id < $1.id }
        guard let local = founders.first(where: { $0.name == configuration.member.name }) else {
            throw BootError.configuration(
                "couldn't find local name \(configuration.member.name) in the initial cluster")
        }
        self.local = local
        replacement = Replacement(of: local.id, configuration)
        patience = .seconds(1) + configuration.latencyAllowance
        clusterID = Store.clusterID(of: founders.map(\.id))
        self.founders = founders
        members = founders.map { founder in
            Node.BootstrapMember(id: founder.id, data: MembershipChange.add(founder).proposal(id: 0).data)
        }
    }

    /// Asks the others whether this member has been in the cluster before. A member that has lost its data
    /// must not vote again as if it had never voted. If no other member answers, the cluster is new.
    func checkFirstStart(_ security: TLSIdentity?) throws(BootError) {
        let urls = founders.filter { $0.id != localID }.flatMap(\.peerURLs)
        let reports = PeerReports(asking: urls, about: nil, security: security, within: patience)
        guard let witness = reports.witness(toRunOf: localID) else { return }
        var replacement = replacement
        replacement.members = witness.members
        throw BootError.cluster("member \(localID.hex) has already been bootstrapped; \(replacement.text)")
    }
}
