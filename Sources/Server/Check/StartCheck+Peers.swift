import DaemonConfiguration
import HTTP
import MemberCore
import Peers
import Raft
import Store
import TLS

// Whether the other members answer this one, and whether their releases can be in a cluster with it.
extension StartCheck {
    /// The time that a member has for its answer.
    static let patience: Duration = .seconds(5)

    static func anyAnswers(_ members: [ClusterMember], _ identity: TLSIdentity?) -> Bool {
        !ClusterInquiry.versions(of: members.flatMap(\.peerURLs), security: identity, timeout: patience)
            .isEmpty
    }

    /// Calls every other member as this one would. Returns whether there are any, and all have answered.
    mutating func checkPeers(_ cluster: Cluster, _ survey: DirectorySurvey?, _ identity: TLSIdentity?) -> Bool
    {
        var isTakeover = false
        if case .etcd = survey?.content { isTakeover = true }
        // The etcd that is to be replaced tells its release too.
        let ownURLs = isTakeover ? cluster.ownURLs.map(\.description) : []
        let answers = ClusterInquiry.ask(
            "GET", "/version", of: cluster.others.flatMap(\.peerURLs) + ownURLs, security: identity,
            timeout: Self.patience)
        func versions(_ urls: [String]) -> ClusterInquiry.Versions? {
            urls.lazy.compactMap { try? answers[$0]?.get() }.compactMap(ClusterInquiry.Versions.init).first
        }
        if cluster.others.isEmpty { peers.add(.fact, "there are no other members") }
        var answering: [String] = []
        var meetsEtcd = isTakeover
        for member in cluster.others {
            let name = member.name.isEmpty ? member.id.hex : member.name
            let hasAnswered = member.peerURLs.contains { (try? answers[$0]?.get()) != nil }
            for url in member.peerURLs {
                guard case .failure(let error) = answers[url] else {
                    peers.add(.fact, "\(name) answers at \(url)")
                    continue
                }
                // A member that has never started, or has another URL that works, need not answer here.
                let isExcused = hasAnswered || error.isAbsence && (cluster.isNew || member.name.isEmpty)
                peers.add(isExcused ? .warning : .problem, "\(name) at \(url): \(error). \(error.remedy)")
            }
            if hasAnswered { answering += member.peerURLs }
            guard let told = versions(member.peerURLs) else {
                releases.add(.warning, "the release of \(name) is not known, because it did not tell it")
                continue
            }
            checkRelease(told, of: name)
            meetsEtcd = meetsEtcd || told.isEtcd
        }
        if let own = versions(ownURLs) { releases.add(.fact, "this member runs etcd \(own.server)") }
        if meetsEtcd, !cluster.others.isEmpty {
            let safest = EtcdRelease.safest.map(\.text).joined(separator: ", ")
            releases.add(.fact, "the safest releases to come from are \(safest), and their later patches")
        }
        if let id = cluster.localID { checkMembership(of: id, at: answering, identity) }
        return !answering.isEmpty && answering == cluster.others.flatMap(\.peerURLs)
    }

    private mutating func checkMembership(of id: MemberID, at urls: [String], _ identity: TLSIdentity?) {
        let views = ClusterInquiry.views(of: urls, security: identity, timeout: Self.patience)
        for view in views.sorted(by: { $0.url < $1.url }) where !view.members.contains(where: { $0.id == id })
        {
            peers.add(
                .problem,
                "\(view.url) does not know member \(id.hex): it was removed, or the data directory is of "
                    + "another cluster. Compare with `etcdctl member list`")
        }
    }

    private mutating func checkRelease(_ told: ClusterInquiry.Versions, of name: String) {
        guard told.isEtcd else { return releases.add(.fact, "\(name) runs this server") }
        guard let version = ClusterVersion(told.server), EtcdRelease(version).mayBeMixed else {
            return releases.add(
                .problem,
                "\(name) runs etcd \(told.server), which cannot be in one cluster with this server. "
                    + "Bring all members to a release from 3.4 to 3.7 first")
        }
        releases.add(.fact, "\(name) runs etcd \(told.server), which may be in one cluster with this server")
        for difference in EtcdRelease(version).knownDifferences {
            releases.add(.warning, "etcd \(version.text) differs from this server: \(difference)")
        }
    }
}

extension PeerRequestError {
    /// Whether nobody was there, as opposed to somebody who refused.
    fileprivate var isAbsence: Bool {
        switch self {
        case .net, .timeout: true
        default: false
        }
    }

    fileprivate var remedy: String {
        switch self {
        case .net, .timeout: "Start that member, or open the way to it"
        case .tls(.untrusted), .tls(.refused):
            "Its certificate must be signed by an authority in --peer-trusted-ca-file, and name that host"
        case .tls(.notTLS), .malformed, .tooLarge, .badURL: "Compare the URL with its --listen-peer-urls"
        case .noSecurity: "Give --peer-cert-file, --peer-key-file and --peer-trusted-ca-file"
        case .tls, .closed, .ended:
            "Its log says why. It must trust the authority of --peer-cert-file, and that certificate must "
                + "allow clientAuth and name the address of this machine"
        }
    }
}
