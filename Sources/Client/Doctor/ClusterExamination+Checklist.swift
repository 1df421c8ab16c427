import EtcdAPI
import EtcdClient

/// What docs/operating/production.md asks for, as far as the members show that it is missing.
extension ClusterExamination {
    /// The age from which the alert `EtcdBackup` fires at the latest.
    private static let backupSecondsMax = 26 * 3600.0

    /// Empty for a cluster that only its own machine reaches, which is a trial.
    var checklist: [Finding] {
        let hosts = members.flatMap(\.member.clientUrls).compactMap { try? Endpoint($0).host }
        guard roster == .members, !hosts.allSatisfy(Self.isLocal) else { return [] }
        return [backup(), compaction(), authentication()].compactMap(\.self)
    }

    /// A socket file has a slash.
    static func isLocal(_ host: String) -> Bool {
        host == "localhost" || host == "::1" || host.hasPrefix("127.") || host.contains("/")
    }

    /// Only if every member tells: the one that does not may have made it.
    private func backup() -> Finding? {
        let times = members.compactMap { $0.metrics.value("etcd_server_last_backup_timestamp_seconds") }
        guard times.count == members.count, let last = times.max(),
            members.allSatisfy({ $0.metrics.value("etcd_archive_lag_seconds") == nil })
        else { return nil }
        let age = ContinuousClock.wallSeconds - last
        guard age > Self.backupSecondsMax else { return nil }
        return .missing(
            last == 0
                ? "has no archive, and no member has sent a backup"
                : "has sent no backup for \(whole(age / 3600)) hours",
            next: etcdctl("snapshot save backup.db", at: members[0].endpoint)
                + "  # and let a timer do that: docs/operating/backup.md")
    }

    private func compaction() -> Finding? {
        let isCompacted = members.contains {
            $0.metrics.value("etcd_debugging_mvcc_compact_revision") ?? 0 > 0
        }
        guard !isCompacted, members.allSatisfy(\.neverCompacts) else { return nil }
        return .missing(
            "has never been compacted, so its history will fill the quota",
            next: "set --auto-compaction-retention=1h on every member, unless Kubernetes compacts it "
                + "(docs/operating/space.md)")
    }

    private func authentication() -> Finding? {
        guard isOpenToAll else { return nil }
        return .missing(
            "lets anybody who reaches it read and write all keys",
            next: "give the clients certificates (docs/operating/tls.md) or passwords "
                + "(docs/operating/authentication.md)")
    }
}
