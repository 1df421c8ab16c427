import Raft

/// Judges a fetched copy by the listing of its store.
extension Catalog {
    /// The paths of files that an interrupted round has left, and that no receipt counts on. They would make
    /// a restore of the newest moment refuse, because they tell of entries that cannot be read.
    package func unfinished(by listing: Listing) -> [String] {
        let hasReceipts = listing.folders.values.contains { $0.receipt != nil }
        return runs.flatMap { run -> [String] in
            let (names, receipt) = (run.names, listing[path(of: run)].receipt)
            guard let chain = run.wholeChain else {
                return hasReceipts && receipt == nil ? names.map(run.path) : []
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

    /// The folder that was written last, if neither it nor that of another member of its time can be restored
    /// as far as its last round has promised.
    package func shortfall(by listing: Listing) -> ListedFolder? {
        let folders = listing.folders.values
        guard let last = folders.max(by: { ($0.until, $0.path) < ($1.until, $1.path) }) else { return nil }
        let companions = folders.filter { folder in
            folder.writer?.cluster == last.writer?.cluster && folder.writer?.member != last.writer?.member
                && folder.until > 0 && last.until - folder.until <= Receipt.unknownIntervalSeconds
        }
        let isKept = ([last] + companions).contains { folder in
            runs.first { path(of: $0) == folder.path }?.wholeChain.map { $0.to.index >= folder.promise }
                ?? false
        }
        return isKept ? nil : last
    }
}

extension ListedFolder {
    fileprivate var until: Int { receipt?.until ?? 0 }

    /// Release 1.1.0 left no receipts. Its last file may be the stump of an upload.
    fileprivate var promise: LogIndex {
        receipt?.index ?? sizes.keys.map(\.last).sorted().dropLast().last ?? LogIndex(0)
    }
}

extension Run {
    /// What can be restored without the sound beginnings of damaged files.
    fileprivate var wholeChain: Stretch? { Run(folder, of: wholeFiles.map(\.header), on: disk).restorable }
}
