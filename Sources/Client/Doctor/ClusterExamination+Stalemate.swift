import EtcdAPI
import Wire

extension ClusterExamination {
    /// Names the member to go on with, if members heal and have no leader to heal from. Those that heal tell
    /// how far the others are, which may not answer clients at all.
    func stalemate() -> Finding? {
        var ends: [String: (term: UInt64, index: UInt64)] = [:]
        for metrics in members.map(\.metrics) {
            let terms = metrics.values("etcd_server_healing_last_term", by: "name")
            for (term, index) in zip(terms, metrics.values("etcd_server_healing_last_index", by: "name")) {
                ends[term.label.oneLine.shellWord] =
                    (UInt64(exactly: term.value) ?? 0, UInt64(exactly: index.value) ?? 0)
            }
        }
        let sorted = ends.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }
        guard leader == nil, let furthest = sorted.first?.key else { return nil }
        let list = sorted.map { "\($0.key) at term \($0.value.term), index \($0.value.index)" }
        let down = silent.map { ". \($0.name) does not answer" }.joined()
        return .problem(
            nil,
            "has no leader, and members that have lost data wait for one. Of those that were heard, "
                + "\(furthest) is furthest: \(list.joined(separator: "; "))\(down)",
            next: supervisor.start("each member that is down")
                + ", with all disks mounted. If that does not help, "
                + "stop all and start \(furthest) once with --force-new-cluster, which drops the other "
                + "members and the writes that only they have: docs/operating/members.md")
    }
}
