import Archive

/// Why a moment cannot be found or read.
package enum UndoError: Error, CustomStringConvertible {
    case compacted(Int64)
    case future(Int64, newest: Int64)
    /// The revision that the plan was to be compared with has been compacted meanwhile.
    case outdated
    case notInBackup(Int64, holds: ClosedRange<Int64>)
    case noTimes
    case beforeAuditLog(Timestamp)
    /// The store had one of these revisions at that time.
    case gapInAuditLog(Timestamp, ClosedRange<Int64>)

    package var description: String {
        switch self {
        case .compacted(let revision):
            "revision \(revision) is compacted: read it with etcdctl undo --archive DIR or --backup FILE"
        case .future(let revision, let newest):
            "there is no revision \(revision): the cluster has revisions 1 to \(newest)"
        case .outdated: "the cluster was compacted while the plan was made: make it again"
        case .notInBackup(let revision, let holds):
            "the backup holds revisions \(holds.lowerBound) to \(holds.upperBound), and not \(revision)"
        case .noTimes: "no times are known: the store keeps none. Give --archive DIR or --audit-log FILE"
        case .beforeAuditLog(let time): "the audit log has no write up to \(time)"
        case .gapInAuditLog(let time, let revisions):
            "the audit log lacks writes around \(time): give the logs of all members, or --to-revision with "
                + "one from \(revisions.lowerBound) to \(revisions.upperBound)"
        }
    }
}
