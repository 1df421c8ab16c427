import Journal
import Raft

/// Judges a fetched copy by the listing of its store.
extension Catalog {
    /// The paths of files that an interrupted round has left, and that no receipt counts on. They would make
    /// a restore of the newest moment refuse, because they tell of entries that cannot be read.
    package func unfinished(by listing: Listing) -> [String] {
        runs.flatMap { run -> [String] in
            let (names, receipt) = (run.names, listing[path(of: run)].receipt)
            guard let chain = run.wholeChain else {
                return listing.hasReceipts && receipt == nil ? names.map(run.path) : []
            }
            let whole = Set(run.wholeFiles.map(\.header.name))
            let isSafe = receipt.map { $0.index <= chain.to.index } ?? false
            return names.filter { name in
                if name.last > chain.to.index { return isSafe }
                if whole.contains(name) { return false }
                guard case .entries(let first, _) = name else {
                    return !run.files.contains { $0.header.base == name.last }
                }
                return first > chain.from.index
            }.map(run.path)
        }.sorted()
    }

    /// The folder with the furthest promise in the history that was copied last, if no folder of that history
    /// can be restored so far.
    package func shortfall(by listing: Listing) -> ListedFolder? {
        func run(of folder: ListedFolder) -> Run? { runs.first { path(of: $0) == folder.path } }
        func restores(_ folder: ListedFolder, _ index: LogIndex) -> Bool {
            run(of: folder)?.wholeChain.map { $0.to.index >= index } ?? false
        }
        let folders = listing.folders.values.sorted { ($0.until, $0.path) < ($1.until, $1.path) }
        guard let last = folders.last, folders.contains(where: { !restores($0, $0.promise) }) else {
            return nil
        }
        guard let end = run(of: last)?.stretches.last, end.to.index > LogIndex(0) else {
            return restores(last, last.promise) ? nil : last
        }
        let history = folders.filter { run(of: $0)?.stretches.last?.kinship(with: end) == .same }
        let promising = history.filter { $0.receipt != nil }.max { $0.promise < $1.promise } ?? last
        return history.contains { restores($0, promising.promise) } ? nil : promising
    }
}

extension Listing {
    /// Gives a folder the receipts and claims of the store, in place of those of an earlier fetch. They are
    /// written before the download, so that a restore notices if that was interrupted.
    package func writeNotes(into root: String, on disk: any Disk) throws(DiskError) {
        for folder in folders.values {
            let (path, notes) = (root + "/" + folder.path, folder.notes)
            try disk.makeFolder(path)
            let earlier = try disk.list(path)?.filter { Receipt($0) != nil || Claim($0) != nil } ?? []
            for name in notes { disk.close(try disk.open(path + "/" + name, .create(permissions: 0o600))) }
            for name in earlier where !notes.contains(name) { try disk.remove(path + "/" + name) }
        }
    }
}

extension ListedFolder {
    /// Release 1.1.0 left no receipts. Its last file may be the stump of an upload.
    fileprivate var promise: LogIndex {
        receipt?.index ?? sizes.keys.map(\.last).sorted().dropLast().last ?? LogIndex(0)
    }
}

extension Run {
    /// What can be restored without the sound beginnings of damaged files.
    fileprivate var wholeChain: Stretch? { Run(folder, of: wholeFiles.map(\.header), on: disk).restorable }
}
