import Archive
import Glibc
import Journal
import Raft
import Terminal
import Wire

/// One round of `etcdutl archive copy`. It only adds to the copy, and has succeeded when the store lists all
/// files that restore the newest revision. Expiry follows as a step of its own, which may fail.
struct CopyRound {
    /// A long upload misses files that are merged meanwhile; the next attempt takes the merged one.
    private static let attemptsMax = 3

    /// The member's archive.
    let root: String
    let store: Rclone
    /// Every moment stays in the copy for so long; nil is for ever.
    let retention: Duration?
    /// The seconds after which a missing receipt means that this member is gone.
    let receiptSeconds: Int

    func run() throws {
        let (stamp, began) = (CopyStamp(archive: root), time(nil))
        if stamp.seconds == nil { try stamp.set(seconds: CopyStamp.never) }
        _ = try localRuns()
        let listing = try store.list()
        let runs = try localRuns()
        let newest = runs[runs.count - 1]
        if let rival = listing.rival(of: newest, among: runs, at: began) { throw refusal(beside: rival) }
        // The newest run goes first, and one that cannot be copied does not keep the others back.
        let results = runs.reversed().map { run in
            Result { try copy(run, listing, isNewest: run.path == newest.path) }
        }
        try stamp.set(seconds: began, revision: results[0].get().revision)
        for result in results { _ = try result.get() }
    }

    private func localRuns() throws(Failure) -> [LocalRun] {
        guard let runs = Catalog(root)?.localRuns, !runs.isEmpty else {
            throw Failure(
                "\(root.hasPrefix("./") ? root.dropFirst(2) : root[...]) has no archive with a base yet")
        }
        return runs
    }

    private func copy(_ run: LocalRun, _ listing: Listing, isNewest: Bool) throws -> Receipt {
        var copy = try RunCopy(run, in: listing, read: store.heads)
        let path = copy.folder.path
        if let old = copy.abandoned {
            report(
                "warning: \(run.folder) does not continue its copy, as after a rollback of its volume. "
                    + "\(store.name(old.path)) stays as it is"
                    + (old.receipt.map { ", with the writes up to revision \($0.revision)" } ?? "")
                    + "; new files go to \(store.name(path))")
        }
        for _ in 0..<Self.attemptsMax {
            let names = copy.missing()
            if !names.isEmpty {
                try store.upload(names, from: run.folder, to: path)
                copy.update(from: try store.list(path)[path])
            }
            guard let safe = copy.safe, safe.index >= run.end.index else {
                try run.rescan()
                continue
            }
            var receipt = Receipt(safe, until: isNewest ? time(nil) + receiptSeconds : 0)
            if !isNewest, let earlier = copy.folder.receipt, earlier.index == safe.index { receipt = earlier }
            if receipt != copy.folder.receipt { try store.leave(receipt, in: path) }
            expire(copy, beside: receipt)
            return receipt
        }
        throw Failure(
            "\(store.name(path)) cannot be restored up to revision \(run.end.revision): the store does not "
                + "list all files, or they are damaged here. "
                + "See `etcdutl snapshot status \(run.folder.shellWord)`")
    }

    private func expire(_ copy: RunCopy, beside receipt: Receipt) {
        let names = copy.needless(beside: receipt, retention: retention, at: Timestamp(seconds: time(nil)))
        if names.isEmpty { return }
        do { try store.delete(names, in: copy.folder.path) } catch {
            report("warning: the copy is up to date, but files that it no longer needs stay in it: \(error)")
        }
    }

    private func refusal(beside rival: ListedFolder) -> Failure {
        let until = Timestamp(seconds: rival.receipt?.until ?? 0)
        return Failure(
            "another cluster copies into \(store.remote), so nothing was copied: \(store.name(rival.path)) "
                + "counts as in use until \(until). If this is a rehearsal, give it a remote of its own. "
                + "If that cluster is lost, stop its `archive copy`; "
                + "the first round after that time succeeds")
    }
}

extension Timestamp {
    fileprivate init(seconds: Int) { self.init(microseconds: Int64(min(seconds, 1 << 37)) * 1_000_000) }
}
