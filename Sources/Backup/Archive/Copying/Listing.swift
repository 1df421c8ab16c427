import Raft

/// A folder of the copy, as its store lists it.
///
/// It has the path of a run. Where the run has not continued what the folder holds, as after a rollback of
/// the member's volume, the next folder has `.2` behind that path. So each folder is one chain of files, and
/// a name never stands for two contents.
package struct ListedFolder: Sendable {
    package let path: String
    var sizes: [FileName: UInt64] = [:]
    var receipts: [Receipt] = []
    package var claims: [Claim] = []

    /// The receipt that promises most.
    package var receipt: Receipt? { receipts.max { ($0.index, $0.until) < ($1.index, $1.until) } }

    /// The Unix time up to which its writer counts as running.
    package var until: Int { receipts.map(\.until).max() ?? 0 }

    var lastClaim: Timestamp? { claims.map(\.seconds).max().map(Timestamp.init(seconds:)) }

    /// The names of the receipts and claims that count.
    var notes: Set<String> {
        let latest = receipts.max { $0.until < $1.until }
        return Set([receipt, latest].compactMap { $0?.name } + claims.map(\.name))
    }

    package func path(of name: String) -> String { path.isEmpty ? name : path + "/" + name }

    var runPath: String { String(path.dropLast(branch == 1 ? 0 : String(branch).count + 1)) }

    var branch: Int {
        guard let dot = path.lastIndex(of: ".") else { return 1 }
        return Int(path[path.index(after: dot)...]) ?? 1
    }

    /// Who wrote it, by the path `<cluster>/<time>-<member>-<tag>`. Nil for any other path.
    var writer: Writer? { Writer(ofFolder: path) }
}

/// The files of archives in another store. Other files, such as unfinished uploads of rclone, are left out.
package struct Listing: Sendable {
    package private(set) var folders: [String: ListedFolder] = [:]

    init() {}

    /// Each line has the size of a file, a semicolon, and its path below the top of the copy.
    package init(lines: some Sequence<Substring>) {
        for line in lines {
            let fields = line.split(separator: ";", maxSplits: 1)
            guard fields.count == 2 else { continue }
            var names = fields[1].split(separator: "/")
            let (name, path) = (names.popLast() ?? "", names.joined(separator: "/"))
            // The size of an encrypted file that is cut short may be unknown, which is -1.
            if !names.contains("..") { add(String(name), size: UInt64(fields[0]) ?? 0, to: path) }
        }
    }

    mutating func add(_ name: String, size: UInt64, to path: String) {
        if let file = FileName(name) {
            folders[path, default: ListedFolder(path: path)].sizes[file] = size
        } else if let receipt = Receipt(name) {
            folders[path, default: ListedFolder(path: path)].receipts.append(receipt)
        } else if let claim = Claim(name) {
            folders[path, default: ListedFolder(path: path)].claims.append(claim)
        }
    }

    package subscript(path: String) -> ListedFolder { folders[path] ?? ListedFolder(path: path) }

    var hasReceipts: Bool { folders.values.contains { !$0.receipts.isEmpty } }

    /// The folder of these runs that was copied last.
    package func lastCopied(of runs: [LocalRun]) -> ListedFolder? {
        runs.flatMap { branches(of: $0.path) }.max { $0.until < $1.until }
    }

    /// The folders that a run has been copied into, the latest first.
    func branches(of runPath: String) -> [ListedFolder] {
        folders.values.filter { $0.runPath == runPath }.sorted { $0.branch > $1.branch }
    }

    /// The folder of another cluster that still copies into this store, if `run` must therefore stay out.
    ///
    /// A restored cluster has the settings of the original, and only the original's receipts tell a rehearsal
    /// from a disaster. Let in are a data directory that has been here before, and one that began empty:
    /// a restore never takes an empty cluster for the successor of another.
    package func rival(of run: LocalRun, among own: [LocalRun], at now: Int) -> ListedFolder? {
        guard let writer = Writer(ofFolder: run.path) else { return nil }
        let beganEmpty = own.contains { Writer(ofFolder: $0.path) == writer && $0.beginsEmpty }
        if beganEmpty || folders.values.contains(where: { $0.writer == writer }) { return nil }
        let isClusterKnown = folders.values.contains { $0.writer?.cluster == writer.cluster }
        return folders.values.sorted { $0.path < $1.path }.first { folder in
            guard let other = folder.writer, let receipt = folder.receipt, folder.until > now,
                !own.contains(where: { $0.path == folder.runPath })
            else { return false }
            guard other.cluster == writer.cluster else { return !isClusterKnown }
            return other.member == writer.member || writer.wasRestored(from: other)
                || receipt.contradicts(run.end)
        }
    }
}
