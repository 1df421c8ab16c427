import Archive
import Glibc
import Journal
import Terminal
import Wire

/// The copy of an archive, fetched into a folder and made ready for a restore.
struct FetchedCopy {
    let catalog: Catalog

    /// Throws if there is no archive, or if the newest writes that a round has copied are not there.
    init(from store: Rclone, into folder: String) throws {
        try store.checkForMissingColon()
        umask(0o077)
        // The receipts are listed first, so that they promise nothing that the download cannot have seen.
        let listing = try store.list()
        try listing.writeNotes(into: folder, on: SystemDisk())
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
        if let short = catalog.shortfall(by: listing) {
            let faults = catalog.faultsOfFiles.map { "\n  \($0)" }.joined()
            throw Failure(
                (failure.map { "\($0), and " } ?? "") + Self.text(ofShortfall: short, in: store) + faults)
        }
        if let failure { report("warning: \(failure), but the newest writes have arrived") }
    }

    private static func text(ofShortfall folder: ListedFolder, in store: Rclone) -> String {
        let start = "\(store.name(folder.path)) cannot be restored up to "
        guard let receipt = folder.receipt else { return start + "its end" }
        return start + "revision \(receipt.revision), which a round had copied. "
            + "If its files are gone for good, restore what `fetch` has brought with --to-revision, "
            + "or give those writes up with "
            + "`rclone deletefile \(store.name(folder.path(of: receipt.name)).shellWord)`"
    }
}
