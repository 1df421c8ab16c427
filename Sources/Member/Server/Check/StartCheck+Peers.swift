import DaemonConfiguration
import HTTP
import Peers
import Raft
import Recovery
import Store
import TLS
import Transfer

// Whether the other members answer this one, and whether their releases can be in a cluster with it.
extension StartCheck {
    /// The time that a member has for its answer.
    var patience: Duration { .seconds(5) + configuration.latencyAllowance }

    func anyAnswers(_ members: [ClusterMember], _ identity: TLSIdentity?) -> Bool {
        !ClusterInquiry.versions(of: members.flatMap(\.peerURLs), security: identity, timeout: patience)
            .isEmpty
    }

    /// Calls every other member as this one would. Returns whether there are any, and all have answered.
    mutating func checkPeers(_ cluster: Cluster, _ survey: DirectorySurvey?, _ identity: TLSIdentity?) -> Bool
    {
        let isComplete = askPeers(cluster, survey, identity, within: patience).isComplete
        // The etcd that is to be replaced tells its release too.
        let ownURLs =
            if case .etcd = survey?.content { cluster.ownURLs.map(\.description) } else { [String]() }
        if let own = ClusterInquiry.versions(of: ownURLs, security: identity, timeout: patience).first {
            releases.add(.fact, "this member runs etcd \(own.value.server)")
        }
        return isComplete
    }

    /// Throws if the answers of the others forbid the takeover. Its clients are waiting, so they get less
    /// time.
    mutating func checkPeersOfTakeover(
        _ cluster: Cluster, _ survey: DirectorySurvey, _ identity: TLSIdentity?
    ) throws(BootError) {
        let time = .seconds(1) + configuration.latencyAllowance
        guard let refusal = askPeers(cluster, survey, identity, within: time).refusal
        else { return }
        throw .cluster("the database of etcd is not taken over, and is left as it was: \(refusal)")
    }

    private func takeoverFacts(_ survey: DirectorySurvey?) -> PeerVerdict.Takeover? {
        guard case .etcd(let path, let version) = survey?.content else { return nil }
        // The survey has read both, so an error comes from an etcd that is still writing.
        let repeats = try? EtcdDatabase(path: path).repeatsAuthChange(ofLog: directory.wal)
        return PeerVerdict.Takeover(clusterVersion: version, repeatsAuthChange: repeats == true)
    }

    private mutating func askPeers(
        _ cluster: Cluster, _ survey: DirectorySurvey?, _ identity: TLSIdentity?, within time: Duration
    ) -> (isComplete: Bool, refusal: String?) {
        let results = ClusterInquiry.ask(
            "GET", "/version", of: cluster.others.flatMap(\.peerURLs), security: identity, timeout: time)
        let responses = results.compactMapValues { try? $0.get() }
        let reports = PeerReports(
            asking: Array(responses.keys), about: survey, security: identity, within: time)
        if cluster.others.isEmpty { peers.add(.fact, "there are no other members") }
        var answers: [PeerVerdict.Answer] = []
        var isComplete = !cluster.others.isEmpty
        for member in cluster.others {
            let name = member.name.isEmpty ? member.id.hex : member.name
            let own = member.peerURLs.compactMap { responses[$0] }
            for url in member.peerURLs {
                guard case .failure(let error) = results[url] else {
                    peers.add(.fact, "\(name) answers at \(url)")
                    continue
                }
                // A member that has never started, or has another URL that works, need not answer here.
                let isExcused = !own.isEmpty || error.isAbsence && (cluster.isNew || member.name.isEmpty)
                peers.add(isExcused ? .warning : .problem, "\(name) at \(url): \(error). \(error.remedy)")
            }
            isComplete = isComplete && !own.isEmpty
            answers.append(
                PeerVerdict.Answer(
                    name: name, versions: own.compactMap(ClusterInquiry.Versions.init).first,
                    report: member.peerURLs.map { ($0, reports[[$0]]) }.first { !$0.1.isSilent }))
        }
        let verdict = PeerVerdict(localID: cluster.localID, takeoverFacts(survey), answers)
        for (weight, text) in verdict.membership.findings { peers.add(weight, text) }
        for (weight, text) in verdict.releases.findings { releases.add(weight, text) }
        return (isComplete, verdict.refusal)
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
