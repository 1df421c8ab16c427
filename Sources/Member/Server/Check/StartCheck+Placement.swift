import DaemonConfiguration
import Net
import Recovery
import Store
import TLS

extension StartCheck {
    /// Throws if the settings put every member of an etcd's cluster at other peer URLs than its data does,
    /// and none answers there. That happens when a chart is installed over the volumes of another. The
    /// members would never meet, and etcd could not start on the converted data.
    func refuseMisplaced(_ survey: DirectorySurvey, _ identity: TLSIdentity?) throws(BootError) {
        let cluster = configuration.cluster
        let voters = survey.members.filter { !$0.isLearner }
        guard !cluster.forceNewCluster,
            let listed = try? InitialCluster.parse(cluster.initialCluster).members,
            listed.count > 1 || voters.count > 1
        else { return }
        let listedURLs = listed.flatMap(\.peerURLs)
        let storedURLs = voters.flatMap(\.parsedPeerURLs)
        guard let example = storedURLs.first, !storedURLs.contains(where: listedURLs.contains) else { return }
        // Unlike a members file, --initial-cluster may be out of date, because a restart does not read it.
        if cluster.membersFile.isEmpty {
            guard voters.count > 1, voters.allSatisfy({ voter in listed.contains { $0.name == voter.name } }),
                storedURLs.allSatisfy({ !$0.scheme.isSocketFile && HostNames.resolve($0.systemHost).isEmpty })
            else { return }
        }
        if anyAnswers(voters.filter { $0.id != survey.localID }, identity) { return }
        let flag = cluster.membersFile.isEmpty ? "--initial-cluster" : "--members-file"
        throw .configuration(
            "the database of etcd is not taken over, and is left as it was, because its members have peer "
                + "URLs such as \(example), where no other member answers, and \(flag) has none of them. "
                + "Give the members these URLs, or change them under etcd with `etcdctl member update`. For "
                + "the volumes of Bitnami's chart, see docs/operating/bitnami.md")
    }
}
