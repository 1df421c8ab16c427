import Backend
import DaemonConfiguration
import Glibc
import Journal
import MemberCore
import Raft
import Store
import Transfer
import Wire

/// Tells an operator what to do for a member that has lost a part of its state.
///
/// A restore founds a cluster. Beside other members that would be a second one, which takes writes at the old
/// address. So a restore is offered only to a member that was the only voter, and others are replaced.
struct LossAdvice {
    let configuration: ServerConfiguration
    let directory: DataDirectory
    let probe: ([String]) -> [String: PeerReport]

    /// A file of the data directory that can be read to its end.
    private struct Remnant {
        let path: String
        var index: UInt64 = 0
        var members: [ClusterMember] = []

        init?(path: String) {
            self.path = path
            let read: Void? = try? StateSource(path: path).forEach { bucket, key, value in
                if bucket == .members, let member = ClusterMember(json: value.copied()) {
                    members.append(member)
                } else if bucket == .meta, key.copied() == Array("consistent_index".utf8) {
                    index = value.copied().reduce(0) { $0 << 8 | UInt64($1) }
                }
                return true
            }
            if read == nil || members.isEmpty { return nil }
        }
    }

    /// It reads the database, which therefore must be closed.
    func text(_ survey: DirectorySurvey?) -> String {
        let remnant = newestRemnant()
        let (remedy, isRestore) = remedy(remnant, survey)
        guard let last = survey?.holding?.last.index.rawValue else { return remedy }
        // A restore reads only the remnant, and a forced start the WAL behind it too.
        if isRestore, last > remnant?.index ?? 0 {
            return "If the missing or damaged file cannot be put back, start this member, the only voter of "
                + "its cluster, once with `--force-new-cluster`. That keeps all up to index \(last), and the "
                + "old WAL. If a backup is newer, restore that instead: \(restore("FILE"))"
        }
        return remedy + ". If no other member and no backup has more, one start with --force-new-cluster "
            + "goes on alone with all up to index \(last)"
    }

    /// `isRestore` is true if the advice is to restore the remnant.
    private func remedy(_ remnant: Remnant?, _ survey: DirectorySurvey?) -> (text: String, isRestore: Bool) {
        let members = askOthers(besides: remnant?.members ?? [], survey) ?? remnant?.members ?? []
        let own = identity(among: members)
        let replacement = Replacement(of: own, among: members, configuration).text
        let voters = members.filter { !$0.isLearner }
        let begin = "If the missing or damaged file cannot be put back, "
        let isSoleVoter = voters.count == 1 && (members.count == 1 || voters[0].id == own)
        if isSoleVoter, let remnant, !mayHaveGrown(remnant) {
            let text =
                begin + "restore what is left of this member, the only voter of its cluster: "
                + restore(remnant.path.shellWord + " --skip-hash-check")
                + ". That keeps the state up to index \(remnant.index). If a backup is newer, restore that"
            return (text, true)
        }
        if members.isEmpty ? !namedPeers.isEmpty : !isSoleVoter {
            let warning = "do not restore this member alone, which would bootstrap a second cluster; "
            return (begin + warning + replacement, false)
        }
        let text =
            begin + "and the cluster has other voters, \(replacement). Only if this was its only voter, "
            + "restore a backup: \(restore("FILE"))"
        return (text, false)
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
            + "--bump-revision=1000000000 --mark-compacted && chown -R \(geteuid()):\(getegid()) \(target)`, "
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

    private func newestRemnant() -> Remnant? {
        let snapshots = SnapshotDirectory(DataDirectory(root: directory.absoluteRoot, wal: "").snapshots)
        let database = Remnant(path: snapshots.path + "/db")
        let later = ((try? snapshots.snapshots()) ?? []).filter { $0.index.rawValue > database?.index ?? 0 }
        for id in later {
            if let snapshot = Remnant(path: snapshots.path(of: id)) { return snapshot }
        }
        return database
    }

    /// Whether the log, as far as it can be read, changes the members after the state of `remnant`.
    private func mayHaveGrown(_ remnant: Remnant) -> Bool {
        guard var reader = try? LogReader(in: directory.wal) else { return false }
        while let record = try? reader.next() {
            let content = try? reader.withData { try LogContent(record.kind, decoding: $0) }
            switch content {
            case .entry(let id, let kind, _) where kind != .normal && id.index.rawValue > remnant.index:
                return true
            case .snapshot(let snapshot) where snapshot.id.index.rawValue > remnant.index:
                if snapshot.configuration?.voters.count ?? 0 > 1 { return true }
            default: continue
            }
        }
        return false
    }
}
