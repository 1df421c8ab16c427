import Archive
import EtcdAPI

/// When revisions were written. The store keeps no times, so they come from an archive or from audit logs.
/// Each question reads the files, and blocks meanwhile.
package struct RevisionTimes: Sendable {
    private let archive: String?
    private let auditLogs: [AuditLog]

    package init(archive: String?, auditLogs: [String]) {
        self.archive = archive
        self.auditLogs = auditLogs.map(AuditLog.init)
    }

    package var isEmpty: Bool { archive == nil && auditLogs.isEmpty }

    /// Returns the times that are known of these revisions of a cluster.
    package func times(of revisions: Set<Int64>, cluster: UInt64) throws -> [Int64: Timestamp] {
        var times = try archive.map { try Catalog(opening: $0).times(of: revisions, cluster: cluster) } ?? [:]
        let missing = revisions.subtracting(times.keys)
        for log in auditLogs where !missing.isEmpty {
            let found = try log.reduce(into: [Int64: Timestamp]()) { found, write in
                // A later call that changed nothing is logged with the same revision.
                if missing.contains(write.revision), found[write.revision] == nil {
                    found[write.revision] = write.time
                }
            }
            times.merge(found, uniquingKeysWith: min)
        }
        return times
    }

    /// Returns for each change the user, the certificate and the address that have made it, if a log tells.
    package func authors(of changes: [Event]) throws -> [String?] {
        auditLogs.isEmpty ? changes.map { _ in nil } : try AuditLog.authors(of: changes, in: auditLogs)
    }

    /// Returns the revision that the store had at a time, and throws if the files leave that open.
    /// `header` is that of a present response of the cluster.
    package func revision(at time: Timestamp, _ header: ResponseHeader) throws -> Int64 {
        let newest = header.revision
        if let archive {
            let route = try Catalog(opening: archive).route(to: .time(time), newest: newest)
            guard route.cluster == header.clusterID else { throw UndoError.otherCluster }
            return route.last.revision
        }
        if auditLogs.isEmpty { throw UndoError.noTimes }
        let reached = try auditLogs.map { log in
            try log.reduce(into: Int64(0)) { if $1.time <= time { $0 = max($0, $1.revision) } }
        }
        guard let last = reached.max(), last > 0 else { throw UndoError.beforeAuditLog(time) }
        // A member logs only the calls that it has served, so the next write may be in another log.
        let following = try auditLogs.map { log in
            try log.reduce(into: newest + 1) { if $1.revision > last { $0 = min($0, $1.revision) } }
        }
        if let next = following.min(), next - 1 > last {
            throw UndoError.gapInAuditLog(time, last...(next - 1))
        }
        return last
    }
}
