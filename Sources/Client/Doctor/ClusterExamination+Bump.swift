/// What a restore, a forced start or damage has cost the cluster.
extension ClusterExamination {
    /// For so long doctor tells of it.
    private static let bumpSecondsMax = 86_400.0

    func recentBump() -> [Finding] {
        guard let metrics = leader?.metrics,
            let (cause, kept) = metrics.values("etcd_server_bump_kept_revision", by: "cause").first,
            let since = metrics.value("etcd_server_bump_timestamp_seconds"),
            ContinuousClock.wallSeconds - since < Self.bumpSecondsMax
        else { return [] }
        let event =
            switch cause {
            case "restore": "was restored"
            case "force": "was forced to go on with one member"
            default: "has lost the end of its WAL"
            }
        let exception = members(running: .etcd).isEmpty ? "" : ", unless a member of etcd leads"
        return [
            .warning(
                nil,
                "\(event) within the last day, so writes after revision \(whole(kept)) may be missing. "
                    + "It has raised its revision, ended all watches, and renews no lease from before"
                    + exception,
                next: "\(etcdctl("snapshot save NEW.db"))  # once clients have found their data")
        ]
    }
}
