import Journal
import Raft

/// A run of the member's own archive from which something can be restored.
package struct LocalRun {
    let run: Run
    /// Below the top of the archive.
    package let path: String
    /// The newest moment that it can restore.
    package let end: Moment

    package var folder: String { run.folder }
    var beginsEmpty: Bool { run.files.first.map { $0.from.revision <= 1 } ?? false }

    /// Looks at the folder again, for files that were merged meanwhile.
    package func rescan() throws(DiskError) { try run.scan() }
}

extension Catalog {
    /// The runs that are worth a copy, the one that was written last at the end.
    package var localRuns: [LocalRun] {
        runs.compactMap { run in run.restorable.map { LocalRun(run: run, path: path(of: run), end: $0.to) } }
            .sorted { ($0.end.time, $0.path) < ($1.end.time, $1.path) }
    }
}

/// A run and the folder of the copy that it continues: what is missing there, and what is needless.
///
/// The header of a file has the moment before it, with its time in microseconds, and so names the file that
/// it follows. If the run has the last moment of the folder, it therefore has the folder's history, and
/// files of the same name and size are the same.
package struct RunCopy {
    /// A round removes at most so many files from a folder, which bounds its work where deletes are refused.
    private static let expiredMax = 1000

    private let run: Run
    package private(set) var folder: ListedFolder
    /// The headers of the files that the store lists with their full size.
    private var whole: [FileName: FileHeader] = [:]
    /// The folder that the run was copied into until now, if this is a new one beside it.
    package private(set) var abandoned: ListedFolder?

    /// Chooses the folder. The run must have been scanned after the listing was taken, or what another
    /// machine has copied meanwhile would look like another history.
    package init(_ local: LocalRun, in listing: Listing, of store: any RemoteStore) throws {
        run = local.run
        let branches = listing.branches(of: local.path)
        for branch in branches {
            guard let headers = try Self.wholeFiles(in: branch, continuedBy: run, store) else { continue }
            (folder, whole) = (branch, headers)
            return
        }
        abandoned = branches.first
        folder = listing[local.path + (branches.first.map { ".\($0.branch + 1)" } ?? "")]
    }

    /// Nil unless the run continues the folder. Throws `UnreadFile` if a file that would tell cannot be read.
    private static func wholeFiles(
        in folder: ListedFolder, continuedBy run: Run, _ store: any RemoteStore
    ) throws -> [FileName: FileHeader]? {
        let own = Dictionary(uniqueKeysWithValues: run.files.map { ($0.header.name, $0.header) })
        let twins = own.filter { folder.sizes[$0] == $1.size }
        let merged = twins.filter { $1.level > 0 }.keys
        let others = folder.sizes.keys.filter { name in
            twins[name] == nil && !merged.contains { $0.covers(name) }
        }
        let lastTwins = [FileHeader.Kind.base, .entries].compactMap { kind in
            twins.filter { $1.kind == kind }.keys.max { $0.last < $1.last }
        }
        let asked = (others + lastTwins).filter { folder.sizes[$0] ?? 0 >= FileHeader.size }
        let headers = try store.headers(of: asked, in: folder)
        let tip = headers.values.filter { $0.kind == .entries }.map(\.to).max { $0.index < $1.index }
        // Other files may be stumps, which an encrypted store can never read.
        let promised = asked.filter {
            $0.last == folder.receipt?.index && $0.last > tip?.index ?? LogIndex(0)
        }
        if let name = (lastTwins + promised).first(where: { headers[$0] == nil }) {
            throw UnreadFile(name, in: folder)
        }
        let agrees = headers.allSatisfy { name, header in
            if let ownHeader = own[name] { return ownHeader == header }
            return run.hasExpired(name.last) || tip.map { name.last <= $0.index } ?? false
        }
        guard agrees, tip.map({ run.hasExpired($0.index) || run.has($0) }) ?? true,
            others.allSatisfy({ $0.last <= run.lastIndex ?? LogIndex(0) })
        else { return nil }
        return twins.merging(headers.filter { folder.sizes[$0] == $1.size }) { twin, _ in twin }
    }

    /// The names of the files to upload. They were read and found sound, so no damage spreads to the copy.
    package func missing() -> [String] {
        var sound = Set<FileName>()
        while true {
            let merged = Set(run.outline.merged.map(\.file.header.name))
            let names = run.wholeFiles.map(\.header.name).filter { whole[$0] == nil && !merged.contains($0) }
            if sound.isSuperset(of: names) { return names.map(\.text) }
            for name in names where sound.insert(name).inserted { run.verify(name) }
        }
    }

    /// Takes the listing of the folder after an upload.
    package mutating func update(from listed: ListedFolder) {
        folder.sizes = listed.sizes
        for file in run.wholeFiles where whole[file.header.name] == nil {
            whole[file.header.name] = file.header
        }
        whole = whole.filter { listed.sizes[$0] == $1.size }
    }

    private var chain: Stretch? { Run(folder.path, of: whole.values, on: run.disk).restorable }

    /// The newest moment that the copy can restore.
    package var safe: Moment? { chain?.to }

    /// The names that other files of the copy itself have made needless: earlier receipts, files that a
    /// merged one covers, and what leads up to a base that is older than `retention`. What the run still
    /// needs stays in any case. A `retention` of nil keeps every moment.
    package func needless(beside receipt: Receipt, retention: Duration?, at now: Timestamp) -> [String] {
        guard let chain else { return [] }
        let base = chain.bases.last { base in retention.map { now - base.end.time >= $0 } ?? false }
        let own = Set(run.files.map(\.header.name))
        let merged = whole.filter { $1.level > 0 }.keys
        let files = folder.sizes.keys.filter { name in
            if merged.contains(where: { $0.covers(name) }) { return true }
            guard let base, let first = run.bases.first, !own.contains(name) else { return false }
            return name != base.header.name && name.last <= base.end.index
                && base.end.index <= first.end.index
        }
        let receipts = folder.receipts.filter { $0 != receipt && $0.index <= receipt.index }
        return Array((receipts.map(\.name) + files.map(\.text).sorted()).prefix(Self.expiredMax))
    }
}

extension Run {
    /// A run that has these files, without a look at the disk.
    convenience init(_ folder: String, of headers: some Sequence<FileHeader>, on disk: any Disk) {
        self.init(folder, on: disk)
        for header in headers { add(header) }
    }

    /// The last stretch that has a base.
    var restorable: Stretch? { stretches.last { !$0.bases.isEmpty } }

    /// Whether the run begins behind this entry, so that it cannot contradict a file that ends there.
    fileprivate func hasExpired(_ index: LogIndex) -> Bool {
        files.first.map { $0.isBase ? index <= $0.from.index : index < $0.from.index } ?? false
    }

    /// Whether a batch ends with this very moment, or the first file follows it.
    fileprivate func has(_ moment: Moment) -> Bool {
        var isFound = files.contains { !$0.isBase && ($0.from == moment || $0.end == moment) }
        if isFound { return true }
        forEachBatch(after: moment.index.lowered(by: 1)) { _, batch in
            isFound = batch.end == moment
            return false
        }
        return isFound
    }
}

extension FileName {
    /// Whether this is another file of entries, which has all those of `other`.
    func covers(_ other: FileName) -> Bool {
        guard case .entries(let first, let last) = self, case .entries(let from, let to) = other else {
            return false
        }
        return self != other && first <= from && to <= last
    }
}
