import Archive
import Glibc
import Journal
import Terminal

/// Makes sure that a restore from the copy gives the history of this member, with no folder named.
///
/// That reads the headers of all files in the store. So a good result is remembered in the file `checked` at
/// the top of the archive, together with the folders that the copy had.
struct CopyCheck {
    /// The member's archive.
    let root: String
    let store: Rclone
    /// The folder of the copy that has the member's newest run.
    let folder: String

    private let disk = SystemDisk()

    private var memoPath: String { root + "/checked" }

    func run() throws {
        // Another member may have removed a merged file since it was listed.
        do { try attempt() } catch is UnreadFile { try attempt() }
    }

    private func attempt() throws {
        let (listing, now) = (try store.list(), time(nil))
        let outline = listing.outline(beside: folder, at: now)
        let memo = Array("\(folder) is restored beside\n\(outline)".utf8)
        if outline.isEmpty || isRemembered(memo) { return }
        switch try RestoreForecast(for: folder, in: listing, of: store, at: now) {
        case .settled:
            // Without the file, as in a folder that is only readable, the next round checks again.
            try? remember(memo)
        case .provisional: break
        case .superseded(let others):
            try store.leave(Claim(seconds: now + 1).name, in: folder)
            throw ambiguity(beside: others)
        case .ambiguous(let others): throw ambiguity(beside: others)
        case .incomplete:
            throw Failure(
                "this member's files were copied, but \(store.remote) lacks others that the newest "
                    + "revision needs. `etcdutl archive verify` names them")
        }
    }

    private func ambiguity(beside others: [MomentSpan]) -> Failure {
        let lines = others.map { span in
            "\n  \(store.name(span.folder)), up to revision \(span.last.revision) at \(span.last.time)"
        }.joined()
        return Failure(
            "all files were copied into \(store.name(folder)), but the newest revision is ambiguous, "
                + "because the copy also holds another cluster or history:\(lines)\n"
                + "Decide which one counts, and stop the other's `archive copy`. Then move the other's "
                + "folders out of the remote with `rclone move`, and out of any archive that has them. "
                + "Or give this cluster a new remote")
    }

    private func isRemembered(_ memo: [UInt8]) -> Bool {
        guard let file = try? disk.open(memoPath, .read) else { return false }
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        try? disk.read(file, at: 0, count: memo.count + 1, into: &bytes)
        return bytes == memo
    }

    private func remember(_ memo: [UInt8]) throws(DiskError) {
        let file = try disk.open(memoPath, .create(permissions: 0o600))
        defer { disk.close(file) }
        // The span ends with the call.
        try unsafe disk.write(file, at: 0, memo.span.bytes)
    }
}
