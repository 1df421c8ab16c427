import DaemonConfiguration
import Peers
import Raft
import Recovery
import Services
import Store
import TLS
import Wire

/// The identity of a member that joins a running cluster (--initial-cluster-state=existing). The running
/// members know it by its peer URLs, with which it was added before.
struct Joining {
    let localID: MemberID
    let clusterID: UInt64
    /// All members of the cluster, including this one.
    let members: [ClusterMember]

    init(_ configuration: ServerConfiguration, _ security: TLSIdentity?, names: NameWait) throws(BootError) {
        let cluster: InitialCluster
        do throws(InitialCluster.Problem) {
            cluster = try InitialCluster.parse(configuration.cluster.initialCluster)
            try cluster.verifyJoin(configuration)
        } catch {
            throw BootError.configuration(error.description)
        }
        let name = configuration.member.name
        let others = cluster.members.filter { $0.name != name }
        let allowance = configuration.latencyAllowance
        let patience = .seconds(10) + allowance
        let view = try Self.view(
            others.flatMap(\.peerURLs).map(\.description), for: NamedPeer(configuration), security, patience)
        let isFromDNS = !configuration.cluster.discovery.srvDomain.isEmpty
        let pairs = try names.attempt { resolve throws(BootError) in
            var listed = cluster.members
            if isFromDNS { listed.removeAll { Self.isStale($0, view, resolve) } }
            return try Self.pairs(listed, view, resolve)
        }
        guard let local = pairs[name] else {
            throw BootError.configuration("couldn't find local name \(goQuoted(name)) in the initial cluster")
        }
        localID = local
        clusterID = view.clusterID
        members = view.members
        let urls = members.filter { $0.id != local }.flatMap(\.peerURLs)
        let reports = PeerReports(
            asking: urls, about: nil, security: security, within: .seconds(1) + allowance)
        guard reports.witness(toRunOf: local) == nil else {
            throw BootError.cluster(
                "member \(local.hex) has run in this cluster, and there is no WAL of it in --data-dir: "
                    + "it must not vote again as if it had promised nothing; "
                    + Replacement(of: local, among: members, configuration).text)
        }
        try Self.checkVersions(members.filter { $0.id != local }, security, patience)
    }

    private static func view(
        _ urls: [String], for own: NamedPeer, _ security: TLSIdentity?, _ patience: Duration
    )
        throws(BootError) -> PeerReport.Running
    {
        let reports = PeerReports(asking: urls, about: nil, security: security, within: patience)
        if let host = reports.host(ofNewcomerAt: own.urls) { return host }
        let reasons = urls.map { url in
            if case .silent(let reason) = reports[[url]] {
                "\(url): \(reason)"
            } else {
                "\(url): it has no data"
            }
        }
        throw BootError.cluster(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from "
                + "the given URLs (\(reasons.joined(separator: "; ")))")
    }

    /// Whether an SRV record has outlived its member and the name of its target.
    private static func isStale(
        _ member: InitialCluster.Member, _ view: PeerReport.Running, _ resolve: (String) -> [String]
    ) -> Bool {
        let known = view.members.flatMap(\.peerURLs)
        return member.peerURLs.allSatisfy { !known.contains($0.description) && resolve($0.host).isEmpty }
    }

    /// Finds the id of each name of --initial-cluster. Its members have to be those of the cluster, compared
    /// by the texts of their URLs and then by the addresses to which these lead.
    private static func pairs(
        _ listed: [InitialCluster.Member], _ view: PeerReport.Running, _ resolve: (String) -> [String]
    ) throws(BootError) -> [String: MemberID] {
        func mismatch(_ reason: String) -> BootError {
            BootError.cluster("error validating peerURLs \(view.text): \(reason)")
        }
        guard listed.count == view.members.count else {
            throw mismatch("member count is unequal")
        }
        var ids: [String: MemberID] = [:]
        for member in listed {
            let urls = member.peerURLs.map(\.description).sorted()
            ids[member.name] = view.members.first { $0.peerURLs.sorted() == urls }?.id
        }
        for member in listed where ids[member.name] == nil {
            let found = view.members.filter { other in
                let urls = other.peerURLs.compactMap { try? ListenURL($0) }
                return !ids.values.contains(other.id)
                    && ListenURL.areSame(member.peerURLs, urls, resolve: resolve)
            }
            // With two candidates this member could take the id of another.
            guard found.count == 1 else {
                throw mismatch(
                    "unmatched member while checking PeerURLs: \(goList(member.peerURLs.map(\.description))) "
                        + "leads to \(found.isEmpty ? "no member" : "several members") of the cluster")
            }
            ids[member.name] = found[0].id
        }
        return ids
    }

    /// Checks that this version can be part of the cluster. At least one member has to answer.
    private static func checkVersions(
        _ others: [ClusterMember], _ security: TLSIdentity?, _ patience: Duration
    ) throws(BootError) {
        let answers = ClusterInquiry.versions(
            of: others.flatMap(\.peerURLs), security: security, timeout: patience)
        let refusal = "incompatible with current running cluster"
        guard !answers.isEmpty else { throw .cluster("\(refusal): no member has told its version") }
        let own = ClusterVersion.newest
        // While the version is not decided, no member has reason to refuse this one.
        for cluster in answers.values.compactMap({ ClusterVersion($0.cluster) })
        where cluster.major != own.major || cluster.withoutPatch > own {
            throw .cluster(
                "\(refusal): its version is \(cluster.shortText), and this program is \(own.shortText). "
                    + "Lower the version of the cluster first, with `etcdctl downgrade enable "
                    + "\(cluster.previous.shortText)`")
        }
    }
}

extension PeerReport.Running {
    /// The list as etcd prints a cluster.
    fileprivate var text: String {
        let list = members.map { member in
            "&{ID:\(member.id.hex) RaftAttributes:{PeerURLs:\(goList(member.peerURLs)) "
                + "IsLearner:\(member.isLearner)} Attributes:{Name:\(member.name) "
                + "ClientURLs:\(goList(member.clientURLs))}}"
        }
        return "{ClusterID:\(String(clusterID, radix: 16)) Members:\(goList(list)) "
            + "RemovedMemberIDs:[]}"
    }
}
