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
}
