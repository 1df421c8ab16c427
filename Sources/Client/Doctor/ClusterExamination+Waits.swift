import EtcdAPI

extension ClusterExamination {
    /// The finding that members have met another cluster at the URLs of their peers, which this client may
    /// not reach.
    func foreignPeers() -> Finding? {
        let reports = members.compactMap { member in
            member.metrics.values("etcd_server_foreign_peers", by: "peers").first.map { (member, $0.label) }
        }
        guard let (first, peers) = reports.first else { return nil }
        return .problem(
            reports.count == 1 ? first.name : nil,
            "has peers that serve another cluster, which may take writes too: \(peers)",
            next: etcdctl("endpoint status -w json", at: "URLS")
                + "  # with all client URLs: docs/operating/troubleshooting.md#two-clusters")
    }

    func waits() -> [Finding] {
        members.flatMap { member in
            member.metrics.values("etcd_server_member_change_waiting", by: "for").map {
                .warning(
                    member.name, "cannot change the members yet, and waits for \($0.label)",
                    next: etcdctl("member list") + "  # see docs/operating/automatic.md")
            }
        }
    }

    /// What a member waits for whose process runs without its data. Its client port looks like a slow one.
    func awaited(by member: Examination) -> String? { reason("etcd_server_waiting_peers", of: member) }

    /// Adds to the finding about a missing member what the others find at its peer URL.
    func explained(_ finding: Finding, about member: Examination) -> Finding {
        if let awaited = awaited(by: member) {
            return .problem(
                member.name, "runs without its data, and waits for \(awaited)",
                next: supervisor.status(of: member.name) + "; see docs/operating/automatic.md")
        }
        guard let reason = reason("etcd_server_silent_peers", of: member) else { return finding }
        let urls = member.member.peerUrls.joined(separator: ",")
        return .problem(
            member.name, "\(finding.text). The others do not reach it at \(urls): \(reason)",
            next: finding.next)
    }

    private func reason(_ metric: String, of member: Examination) -> String? {
        pages.compactMap { $0.reason(metric, of: member.member.id) }.first
    }
}
