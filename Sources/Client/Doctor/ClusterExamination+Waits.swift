import EtcdAPI

extension ClusterExamination {
    /// What the members themselves have found out about their peers, which this client may not reach.
    func waits() -> [Finding] {
        members.flatMap { member in
            let foreign = member.metrics.values("etcd_server_foreign_peers", by: "peers").map {
                Finding.problem(
                    member.name,
                    "has peers that serve another cluster, which may take writes too: \($0.label)",
                    next: etcdctl("endpoint status -w json", at: "URLS")
                        + "  # with all client URLs: docs/operating/troubleshooting.md#two-clusters")
            }
            let changes = member.metrics.values("etcd_server_member_change_waiting", by: "for").map {
                Finding.warning(
                    member.name, "cannot change the members yet, and waits for \($0.label)",
                    next: etcdctl("member list") + "  # see docs/operating/automatic.md")
            }
            return foreign + changes
        }
    }

    /// What a member waits for whose process runs without its data. Its client port looks like a slow one.
    func awaited(by member: Examination) -> String? { reason("etcd_server_waiting_peers", of: member) }

    /// Adds to the finding about a missing member what the others find at its peer URL.
    func explained(_ finding: Finding, about member: Examination) -> Finding {
        if let awaited = awaited(by: member) {
            return .problem(
                member.name, "runs without its data, and waits for \(awaited)",
                next: Supervisor.local.status(of: member.name) + "; see docs/operating/automatic.md")
        }
        if servesAnotherCluster(member) {
            return .problem(
                member.name, "runs as a member of another cluster",
                next: Supervisor.local.status(of: member.name)
                    + "; see docs/operating/troubleshooting.md#two-clusters")
        }
        guard let reason = reason("etcd_server_silent_peers", of: member) else { return finding }
        let urls = member.member.peerUrls.joined(separator: ",")
        return .problem(
            member.name, "\(finding.text). The others do not reach it at \(urls): \(reason)",
            next: finding.next)
    }

    private func servesAnotherCluster(_ member: Examination) -> Bool {
        let words = pages.flatMap { $0.values("etcd_server_foreign_peers", by: "peers") }
            .flatMap { $0.label.split(whereSeparator: " ,;()".contains) }
        return words.contains { member.member.peerUrls.contains(String($0)) }
    }

    private func reason(_ metric: String, of member: Examination) -> String? {
        pages.compactMap { $0.reason(metric, of: member.member.id) }.first
    }
}
