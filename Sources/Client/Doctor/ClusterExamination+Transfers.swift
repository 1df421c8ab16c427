import EtcdAPI

/// Snapshots on their way. Only the sender can tell of them, because a new member serves no clients yet.
extension ClusterExamination {
    /// How far the snapshot for this member is, if it is being sent one.
    func transfer(to receiver: Examination) -> Finding? {
        let label = "{To=\"\(String(receiver.member.id, radix: 16))\"}"
        let sender = members.first {
            $0.metrics.value("etcd_network_snapshot_send_inflights_total" + label) ?? 0 > 0
        }
        guard let sender else { return nil }
        let share = sender.metrics.value("etcd_network_snapshot_send_progress_ratio" + label)
        let progress = share.flatMap { Int(exactly: ($0 * 100).rounded()) }.map { ": \($0) % of it are sent" }
        return .problem(
            receiver.name, "is getting a snapshot from \(sender.name)\(progress ?? "")",
            next: sender.supervisor.log(of: sender.name, matching: "snapshot"))
    }
}
