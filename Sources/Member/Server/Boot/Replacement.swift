import DaemonConfiguration
import Raft
import Store
import Wire

/// The commands that replace a member which has lost acknowledged entries or its vote.
struct Replacement {
    /// Nil if nothing tells the id of the member.
    private let member: MemberID?
    /// All members of the cluster. Empty if they are unknown.
    var members: [ClusterMember]
    private let name: String
    private let peerURLs: [String]

    init(of member: MemberID?, among members: [ClusterMember] = [], _ configuration: ServerConfiguration) {
        self.member = member
        self.members = members
        name = configuration.member.name
        peerURLs = configuration.cluster.advertisePeerURLs.map(\.description)
    }

    var text: String {
        let others = members.filter { $0.id != member && !$0.isLearner }
        let isLearner = members.contains { $0.id == member && $0.isLearner }
        let urls = peerURLs.joined(separator: ",").shellWord
        let add =
            "`etcdctl member add \(name.shellWord) --peer-urls=\(urls)\(isLearner ? " --learner" : "")`"
        // Without this, etcdctl would ask the member on its own machine, which is the one that is down.
        let endpoints = others.flatMap(\.clientURLs).joined(separator: ",")
        let export = endpoints.isEmpty ? "" : "`export ETCDCTL_ENDPOINTS=\(endpoints.shellWord)`, then "
        let start =
            "start that with an empty --data-dir (and --wal-dir) and the variables that `member add` prints, "
            + "such as --initial-cluster-state=existing"
        // One of two voters is no majority, and cannot remove the other.
        if others.count == 1, !isLearner {
            return "replace it by a new member: restart \(goQuoted(others[0].name)), which has no majority "
                + "alone, once with `--force-new-cluster`, then \(export)\(add), and \(start)"
        }
        let remove = "`etcdctl member remove \(member?.hex ?? "ID")`"
        return "replace it by a new member: \(export)\(remove), then \(add), and \(start). "
            + (member == nil ? "`etcdctl member list` shows the ID. " : "")
            + "If the others are no majority any more, see docs/operating/members.md"
    }
}
