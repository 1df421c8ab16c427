/// Members of etcd and of this server in one cluster.
extension ClusterExamination {
    /// The metric of the Go version tells the programs apart, because both tell a version of etcd.
    func mixture() -> [Finding] {
        func names(builtWith runtime: String) -> String {
            answering.filter { member in
                member.metrics.values("etcd_server_go_version", by: "server_go_version")
                    .contains { $0.label.hasPrefix(runtime) }
            }.map(\.name).joined(separator: ", ")
        }
        let (etcd, ours) = (names(builtWith: "go"), names(builtWith: "none"))
        if etcd.isEmpty || ours.isEmpty { return [] }
        return [
            .warning(
                nil,
                "runs etcd on \(etcd) and swift-etcd on \(ours): the move is not finished",
                next: "etcd --version  # on each machine; install swift-etcd where etcd still runs")
        ]
    }
}
