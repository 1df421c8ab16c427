import Archive
import Wire

/// Why a plan cannot be made, or must not be written.
package enum UndoError: Error, CustomStringConvertible {
    case compacted(Int64)
    /// The cluster does not have this revision, or no longer.
    case unreadable(Int64)
    case tooLarge([UInt8])
    case future(Int64, newest: Int64)
    /// The revision that the plan was to be compared with has been compacted meanwhile.
    case outdated
    case notInBackup(Int64, holds: ClosedRange<Int64>)
    case noTimes
    case beforeAuditLog(Timestamp)
    /// The store had one of these revisions at that time.
    case gapInAuditLog(Timestamp, ClosedRange<Int64>)
    /// The archive ends before the time, and the cluster has gone on to `newest`.
    case afterArchive(Timestamp, end: Moment, newest: Int64)
    case otherCluster
    /// Nothing ties a backup to the cluster. These are the peer URLs in it.
    case otherMembers([String])
    /// A file has another state at this revision than the cluster had.
    case otherHistory(Int64, key: [UInt8])
    case changesCompacted(Int64)
    /// The user may not write these keys, and perhaps others.
    case denied([[UInt8]], isAll: Bool)

    /// The plan of an import is not the one that was made at this revision. These keys were written since.
    case otherPlan(Int64, changed: [[UInt8]])
    case leased([[UInt8]])

    private static func list(_ keys: [[UInt8]]) -> String {
        keys.map { goQuoted($0) }.joined(separator: ", ")
    }

    private static let onlyCreating = "; with --keep-newer, undo takes only the missing keys from it"

    package var description: String {
        switch self {
        case .compacted(let revision):
            "revision \(revision) is compacted: read it with etcdctl undo --archive DIR or --backup FILE"
        case .unreadable(let revision):
            "revision \(revision) is compacted or not reached yet; etcdctl history shows the revisions"
        case .tooLarge(let key):
            "\(goQuoted(key)) with its value exceeds the member's --max-request-bytes. Nothing was changed"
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
        case .afterArchive(let time, let end, let newest):
            "the archive ends at revision \(end.revision) (\(end.time)), before \(time), and the cluster "
                + "is at revision \(newest): give a newer archive, or --to-revision"
        case .otherCluster: "the archive was written by a cluster with another id" + Self.onlyCreating
        case .otherMembers(let urls):
            "the backup is of a cluster with other members (\(urls.joined(separator: ",").oneLine))"
                + Self.onlyCreating
        case .otherHistory(let revision, let key):
            "the file is not from the past of this cluster: at revision \(revision) they differ in "
                + goQuoted(key) + Self.onlyCreating
        case .changesCompacted(let revision):
            "revision \(revision) is compacted, so --only-revisions cannot tell which keys it has deleted"
        case .otherPlan(let revision, let changed):
            "this is not the plan of revision \(revision): "
                + (changed.isEmpty
                    ? "the file, the prefix, --delete or the cluster is another, or a key was deleted since"
                    : "somebody has written \(Self.list(changed)) since")
                + ". Nothing was changed; review the new plan"
        case .leased(let keys):
            "the file has keys that a program holds with a lease: \(Self.list(keys)). Nothing was changed; "
                + "remove them from the file, or delete them first"
        case .denied(let keys, let isAll):
            "permission denied: the user may not write \(Self.list(keys))"
                + (isAll ? "" : " and perhaps more")
                + ". Nothing was changed; use another user, or a narrower prefix"
        }
    }
}
