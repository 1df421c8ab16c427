import HTTP
import MVCC
import Store

/// A watcher lives as long as its user may read its keys (docs/protocol/auth.md).
extension WatchStream {
    /// The refusal of a new watcher, which needs a valid token as in etcd.
    func refusal(ofWatching range: KeyRange) -> GRPCStatus? {
        // The earlier watchers must not pass to another user of the same name.
        service.reviewAccess()
        do throws(StoreError) {
            let user = try service.access.holder(of: call)
            try service.context.auth.permissions(ofHolder: user).check(.read, range)
            holder = user
            return nil
        } catch { return GRPCStatus(error) }
    }

    /// Ends the watchers whose keys the user may no longer read.
    ///
    /// If that holds for all, the stream ends, because Go's client drops the reason of a cancellation.
    func reviewAccess() {
        if watching.isEmpty { return }
        holder = holder ?? (try? service.access.holder(of: call))
        guard let holder else { return end(.needsLogin, because: .refused) }
        let denial = GRPCStatus(.permissionDenied)
        guard let permissions = try? service.context.auth.permissions(ofHolder: holder) else {
            return end(denial, because: .refused)
        }
        if permissions.isRoot { return }
        let denied = watching.filter { _, watched in
            service.watchers.hub.range(of: watched.watcher).flatMap { try? permissions.check(.read, $0) }
                == nil
        }
        if denied.count == watching.count { return end(denial, because: .refused) }
        for id in denied.keys.sorted() { cancel(id, refusal: denial) }
    }
}
