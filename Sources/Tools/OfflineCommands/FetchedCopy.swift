import Archive
import Glibc
import Journal
import Terminal

/// The copy of an archive, fetched into a folder and made ready for a restore.
struct FetchedCopy {
    let catalog: Catalog
    /// Set if the newest writes that a round has reported as safe are not there.
    let shortfall: Failure?

    /// Throws if there is no archive, or if rclone fails and the newest writes have not arrived.
    init(from store: Rclone, into folder: String) throws {
        umask(0o077)
        // The receipts are listed first, so that they promise nothing that the download cannot have seen.
        let listing = try store.list()
        var failure: Failure?
        do { try store.download(into: folder) } catch { failure = error }
        for path in Catalog(folder)?.unfinished(by: listing) ?? [] {
            report("warning: \(path) is of an upload that was interrupted, and is set aside")
            try SystemDisk().rename(path, to: path + ".unfinished")
        }
        guard let catalog = Catalog(folder) else {
            throw failure
                ?? Failure("the remote has no archive: check its path, and the password of an encryption")
        }
        self.catalog = catalog
        shortfall = catalog.shortfall(by: listing).map { folder in
            let goal = folder.receipt.map { "revision \($0.revision), which a round had copied" } ?? "its end"
            return Failure("\(store.name(folder.path)) cannot be restored up to \(goal)")
        }
        guard let failure else { return }
        if let shortfall { throw Failure("\(failure), and \(shortfall)") }
        report("warning: \(failure), but the newest writes have arrived")
    }
}
