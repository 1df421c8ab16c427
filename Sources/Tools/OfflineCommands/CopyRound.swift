import Archive
import Glibc
import Journal
import Raft
import Terminal
import Wire

/// One round of `etcdutl archive copy`. It only adds to the copy, and has succeeded when the store lists all
/// files that restore the newest revision, and a restore would choose them. Expiry may fail.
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
        let renewal = try ReceiptRenewal(store, receiptSeconds: receiptSeconds)
        do { try renewal.run { try copyAll(renewal) } } catch let file as UnreadFile {
            throw Failure(
                "\(store.name(file.path)) cannot be read. If the store works and this stays so, "
                    + "the file is damaged: move it out of the remote with `rclone moveto`")
        }
    }

    private func copyAll(_ renewal: ReceiptRenewal) throws {
        let (stamp, began) = (CopyStamp(archive: root), time(nil))
        if stamp.seconds == nil { try stamp.set(seconds: CopyStamp.never) }
        _ = try localRuns()
        let listing = try store.list()
        let runs = try localRuns()
        let newest = runs[runs.count - 1]
        if let rival = listing.rival(of: newest, among: runs, at: began) { throw refusal(beside: rival) }
        let previous = listing.lastCopied(of: runs)
        if let previous, let receipt = previous.receipt { renewal.keep(receipt, in: previous.path) }
        // The newest run goes first, and one that cannot be copied does not keep the others back.
        let copied = Result { try copyNewest(newest, listing, renewal) }
        let earlier = runs.dropLast().reversed().map { run in Result { try copyEnded(run, listing) } }
        let (folder, revision) = try copied.get()
        try CopyCheck(root: root, store: store, folder: folder).run()
        try stamp.set(seconds: began, revision: revision)
        for result in earlier { try result.get() }
    }

    private func copyNewest(_ run: LocalRun, _ listing: Listing, _ renewal: ReceiptRenewal) throws -> (
        folder: String, revision: Int64
    ) {
        let (copy, safe) = try upload(run, listing)
        let receipt = Receipt(safe, until: time(nil) + receiptSeconds)
        renewal.keep(receipt, in: copy.folder.path)
        try finish(copy, with: receipt, dropping: [])
        return (copy.folder.path, safe.revision)
    }

    private func copyEnded(_ run: LocalRun, _ listing: Listing) throws {
        let (copy, safe) = try upload(run, listing)
        let standing = copy.folder.receipt.flatMap { $0.index == safe.index ? $0 : nil }
        try finish(copy, with: standing ?? Receipt(safe, until: 0), dropping: copy.folder.claims)
    }

    private func localRuns() throws(Failure) -> [LocalRun] {
        guard let runs = Catalog(root)?.localRuns, !runs.isEmpty else {
            throw Failure(
                "\(root.hasPrefix("./") ? root.dropFirst(2) : root[...]) has no archive with a base yet")
        }
        return runs
    }

    /// Returns the folder of the run, and the newest point in time that it now restores.
    private func upload(_ run: LocalRun, _ listing: Listing) throws -> (RunCopy, Moment) {
        var copy = try RunCopy(run, in: listing, of: store)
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
            if let safe = copy.safe, safe.index >= run.end.index { return (copy, safe) }
            try run.rescan()
        }
        throw Failure(
            "\(store.name(path)) cannot be restored up to revision \(run.end.revision): the store does not "
                + "list all files, or they are damaged here. "
                + "See `etcdutl snapshot status \(run.folder.shellWord)`")
    }

    /// Leaves the receipt, and then removes what is needless.
    private func finish(_ copy: RunCopy, with receipt: Receipt, dropping claims: [Claim]) throws(Failure) {
        if receipt != copy.folder.receipt { try store.leave(receipt.name, in: copy.folder.path) }
        let now = Timestamp(seconds: time(nil))
        let names = copy.needless(beside: receipt, retention: retention, at: now) + claims.map(\.name)
        if names.isEmpty { return }
        do { try store.delete(names, in: copy.folder.path) } catch {
            report("warning: the copy is up to date, but files that it no longer needs stay in it: \(error)")
        }
    }

    private func refusal(beside rival: ListedFolder) -> Failure {
        let until = Timestamp(seconds: rival.until)
        return Failure(
            "another cluster copies into \(store.remote), so nothing was copied: \(store.name(rival.path)) "
                + "counts as in use until \(until). If this is a rehearsal, give it a remote of its own. "
                + "If that cluster is lost, stop its `archive copy`; "
                + "the first round after that time succeeds")
    }
}
