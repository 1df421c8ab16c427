import DaemonConfiguration
import Glibc
import Raft
import Recovery
import Store
import Wire

/// Tells an operator what to do for a member that has lost a part of its state.
///
/// A restore founds a cluster. Beside other members that would be a second one, which takes writes at the old
/// address. So a restore is offered only to a member that was the only voter, and others are replaced.
struct LossAdvice {
    let configuration: ServerConfiguration
    let directory: DataDirectory
    let probe: ([String]) -> [String: PeerReport]

    /// `survey` is nil if the directory cannot be read.
    func text(_ survey: DirectorySurvey?) -> String {
        let running = askOthers(besides: survey?.members ?? [], survey)
        let members = running ?? survey?.members ?? []
        let own = survey?.localID ?? identity(among: members) ?? (members.count == 1 ? members[0].id : nil)
        let replacement = Replacement(of: own, among: members, configuration).text
        let (begin, backup) = ("If the missing or damaged file cannot be put back, ", restore("FILE"))
        if let survey, survey.isSoleVoter(own),
            running?.contains(where: { !$0.isLearner && $0.id != own }) != true
        {
            let remedy = rescue(survey) ?? "restore a backup: " + backup
            return begin + "go on with this member, the only voter of its cluster: " + remedy
        }
        let lastResort =
            survey.flatMap(lastResort).map { ". If no other member and no backup has more, " + $0 } ?? ""
        if members.count > 1 || !namedPeers.isEmpty || survey?.configuration()?.members.count ?? 0 > 1 {
            let warning = "do not restore this member alone, which would bootstrap a second cluster; "
            return begin + warning + replacement + lastResort
        }
        return begin + "and the cluster has other voters, \(replacement). Only if this was its only voter, "
            + "restore a backup: \(backup)" + lastResort
    }

    /// The commands by which a sole voter keeps most of what its directory can still give.
    private func rescue(_ survey: DirectorySurvey) -> String? {
        let (root, file) = (directory.absoluteRoot, (directory.absoluteRoot + "/salvaged.db").shellWord)
        if survey.needsSalvage {
            return "save all that can be read, and see what is lost: `etcdutl snapshot export --salvage "
                + "--wal-dir=\(directory.wal.shellWord) \(root.shellWord) \(file)`. Then " + restore(file)
        }
        // A restore reads only the database, and a forced start the snapshots and the WAL too.
        guard survey.databaseIndex > LogIndex(0), survey.damage == nil,
            survey.databaseIndex >= survey.holding?.last.index ?? LogIndex(0)
        else {
            return survey.holding.map {
                "start it once with `--force-new-cluster`. That keeps all up to index "
                    + "\($0.last.index.rawValue), and the old WAL. If a backup is newer, restore that: "
                    + restore("FILE")
            }
        }
        return "restore what is left: " + restoreOfDatabase
            + ". That keeps all up to index \(survey.databaseIndex.rawValue)"
            + (survey.holding == nil ? "" : ", as --force-new-cluster does")
            + ". If a backup is newer, restore that"
    }

    private func lastResort(_ survey: DirectorySurvey) -> String? {
        if survey.needsSalvage {
            return "`etcdutl snapshot export --salvage` saves what can be read of this one"
        }
        // No start can be forced on the files of an etcd.
        if survey.isOfEtcd, survey.holding == nil, survey.databaseIndex > LogIndex(0) {
            return "stop the others, and go on alone with all up to index \(survey.databaseIndex.rawValue): "
                + restoreOfDatabase
        }
        return survey.holding.map {
            "one start with --force-new-cluster goes on alone with all up to index \($0.last.index.rawValue)"
        }
    }

    private var restoreOfDatabase: String {
        restore((directory.absoluteRoot + "/member/snap/db").shellWord + " --skip-hash-check")
    }

    /// The restored member goes into a folder of the data directory, because that may be a mount point, and
    /// the only place where the member may write. Nothing is moved or removed.
    private func restore(_ source: String) -> String {
        let target = (directory.absoluteRoot + "/restored").shellWord
        let name = configuration.member.name
        let cluster = ownURLs.map { "\(name)=\($0)" }.joined(separator: ",")
        let hasOwnLogDirectory = directory != DataDirectory(root: directory.root, wal: "")
        return "`etcdutl snapshot restore \(source) --data-dir=\(target) --name=\(name.shellWord) "
            + "--initial-cluster=\(cluster.shellWord) "
            + "--initial-advertise-peer-urls=\(ownURLs.joined(separator: ",").shellWord) "
            + "&& chown -R \(geteuid()):\(getegid()) \(target)`, "
            + "then start with `--data-dir=\(target)`" + (hasOwnLogDirectory ? " and without --wal-dir" : "")
    }

    private var ownURLs: [String] { configuration.cluster.advertisePeerURLs.map(\.description) }

    /// The peer URLs of the other members in --initial-cluster.
    private var namedPeers: [String] {
        MemberList(configuration).peers.filter { $0.name != configuration.member.name }.flatMap(\.urls)
    }

    private func identity(among members: [ClusterMember]) -> MemberID? {
        NamedPeer(configuration).id(among: members)
    }

    /// The members as a running one knows them, which is newer than any file here.
    private func askOthers(besides known: [ClusterMember], _ survey: DirectorySurvey?) -> [ClusterMember]? {
        let urls = (known.flatMap(\.peerURLs) + namedPeers).filter { !ownURLs.contains($0) }
        return PeerReports(probe(urls), about: survey).running.map(\.members).first {
            identity(among: $0) != nil
        }
    }
}
