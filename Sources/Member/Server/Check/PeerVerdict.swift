import Peers
import Raft
import Recovery
import Store

/// What the answers of the other members mean for a start. `etcd --check` prints it. A takeover is refused
/// for its problems, and logs its warnings. A member that has not answered causes no problem.
struct PeerVerdict {
    struct Answer {
        var name: String
        var versions: ClusterInquiry.Versions?
        /// As `PeerReports` has admitted it.
        var report: (url: String, content: PeerReport)?
    }

    /// What the data directory of an etcd says.
    struct Takeover {
        var clusterVersion: ClusterVersion?
        /// See `EtcdDatabase.repeatsAuthChange`.
        var repeatsAuthChange: Bool
    }

    private(set) var membership = CheckPoint("peers")
    private(set) var releases = CheckPoint("releases")

    var refusal: String? { (releases.findings + membership.findings).first { $0.weight == .problem }?.text }

    /// There is an answer for each other member.
    init(localID: MemberID?, _ takeover: Takeover?, _ answers: [Answer]) {
        if let localID { judgeMembership(of: localID, answers) }
        for answer in answers { judgeRelease(answer) }
        guard !answers.isEmpty else { return }
        if let takeover { judge(takeover, answers) }
        if takeover != nil || answers.contains(where: { $0.versions?.isEtcd == true }) {
            let safest = EtcdRelease.safest.map(\.text).joined(separator: ", ")
            releases.add(.fact, "the safest releases to come from are \(safest), and their later patches")
        }
    }

    /// A member that lags behind the others may not know a new one yet.
    private mutating func judgeMembership(of id: MemberID, _ answers: [Answer]) {
        let views = answers.compactMap(\.report).filter { $0.content.waiting == nil }
        let unaware = views.filter { $0.content.running?.lists(id) != true }
        for view in unaware {
            membership.add(
                unaware.count == views.count ? .problem : .warning,
                "\(view.url) does not know member \(id.hex): it was removed, or the data directory is of "
                    + "another cluster. Compare with `etcdctl member list`")
        }
    }

    private mutating func judgeRelease(_ answer: Answer) {
        let name = answer.name
        guard let told = answer.versions else {
            return releases.add(.warning, "the release of \(name) is not known, because it did not tell it")
        }
        guard told.isEtcd else { return releases.add(.fact, "\(name) runs this server") }
        guard let version = ClusterVersion(told.server), EtcdRelease(version).mayBeMixed else {
            return releases.add(
                .problem,
                "\(name) runs etcd \(told.server), which cannot be in one cluster with this server. "
                    + (ClusterVersion(told.server) ?? .v3_1 > .newest
                        ? "Run `etcdctl downgrade enable 3.7`, then stop all members before you swap one"
                        : "Bring all members to a release from 3.1 to 3.7 first"))
        }
        releases.add(.fact, "\(name) runs etcd \(told.server), which may be in one cluster with this server")
        for difference in EtcdRelease(version).knownDifferences {
            releases.add(.warning, "etcd \(version.text) differs from this server: \(difference)")
        }
    }

    private mutating func judge(_ takeover: Takeover, _ answers: [Answer]) {
        guard let version = takeover.clusterVersion, (.v3_1 ..< .v3_4).contains(version) else { return }
        releases.add(
            .warning,
            "etcd \(version.shortText) serves the v2 API, the default of its etcdctl. "
                + "Keys that are written by it from now on will be lost: stop its clients first")
        guard takeover.repeatsAuthChange else { return }
        // Members that are all swapped at once count alike.
        releases.add(
            answers.contains { $0.versions?.isEtcd == true } ? .problem : .warning,
            "users or roles have changed since the last write of a key. A member of this version that "
                + "restarts now counts that change twice, and then refuses writes that the others apply. "
                + "Put any key before you stop it. If it is stopped already, replace it "
                + "(docs/operating/members.md)")
    }
}
