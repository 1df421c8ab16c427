extension Examination {
    /// The age from which the alert `EtcdArchiveCopy` fires too.
    private static let copySecondsMax = 1200.0

    /// Tells which writes would be lost with all disks, if the copy in another store has fallen behind.
    func archiveCopy() -> [Finding] {
        guard let copied = metrics.value("etcd_archive_copied_timestamp_seconds"), copied > 0,
            case let age = ContinuousClock.wallSeconds - copied, age > Self.copySecondsMax
        else { return [] }
        let next = "journalctl -u etcd-archive-copy -n 20  # on the machine of \(name)"
        if copied == 1 {
            return [.warning(name, "has no copy of its archive in another store yet", next: next)]
        }
        let safe = Int64(metrics.value("etcd_archive_copied_revision") ?? 0)
        let text = "has not copied its archive for \(Int(age / 60)) minutes"
        if safe == 0 { return [.problem(name, text, next: next)] }
        if Double(safe) >= metrics.value("etcd_archive_revision") ?? 0 {
            return [.warning(name, text + "; no write has come since", next: next)]
        }
        return [.problem(name, text + "; the copy lacks all writes after revision \(safe)", next: next)]
    }
}
