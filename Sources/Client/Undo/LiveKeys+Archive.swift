import Archive
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Journal
import SwiftProtobuf
import Transfer

extension LiveKeys {
    /// Calls `body` with each change that an archive has in these revisions, the oldest first. Returns the
    /// revisions whose changes it may lack. The new folder `scratch` is removed at the end.
    package func forEachChange(
        in revisions: ClosedRange<Int64>, archive: String, cluster: UInt64, scratch: String,
        progress: (UInt64) -> Void, _ body: (EtcdAPI.Event) throws -> Void
    ) throws -> RevisionSet {
        let catalog = try Catalog(opening: archive)
        try SystemDisk().createDirectory(scratch)
        defer { try? SystemDisk().removeDirectory(scratch) }
        // Revision 1 is that of the empty store.
        var (next, missing) = (max(2, revisions.lowerBound), RevisionSet())
        while next <= revisions.upperBound, let start = catalog.firstRevision(from: next) {
            var route = try catalog.route(to: .revision(start))
            guard route.cluster == cluster else { throw UndoError.otherCluster }
            guard
                let span = catalog.spans.first(where: {
                    $0.folder == route.folder && $0.first.revision <= start && start <= $0.last.revision
                })
            else { break }
            route.last = span.last
            let end = min(span.last.revision, revisions.upperBound)
            // This throws if a restored cluster has used these revisions again.
            _ = try catalog.route(to: .revision(catalog.firstRevision(from: max(start, end)) ?? start))
            let compacted = try ArchiveReplay.forEachChange(
                route, in: next...end, scratch: scratch, progress: progress
            ) { revision, record in
                var change = EtcdAPI.Event()
                change.kv = try Pair(serializedBytes: record)
                (change.kv.modRevision, change.type) = (revision, change.kv.version == 0 ? .delete : .put)
                if range.contains(change.kv.key) { try body(change) }
            }
            if compacted > next { missing.append(next...min(compacted - 1, end)) }
            next = end + 1
        }
        if next <= revisions.upperBound { missing.append(next...revisions.upperBound) }
        return missing
    }
}
