import Raft
import Wire

/// The `.snap` files of a member, `<term>-<index>.snap` in sixteen hexadecimal digits each (`member/snap`).
///
/// Files of other names are left alone (the database lies in the same directory).
package struct SnapshotDirectory: Sendable {
    package let path: String
    package let disk: any Disk
    /// Tests and the simulation make parts small.
    package var partSizes = Limits.partSizes
    /// See `Limits.snapshotGrowth`.
    package var growthMax = Double(Limits.snapshotGrowth.upperBound)

    package init(_ path: String, disk: any Disk = SystemDisk()) {
        self.path = withoutTrailingSlashes(path)
        self.disk = disk
    }

    /// Lets a file take about the room of `maxSnapshots` whole ones (0: of all).
    package mutating func limitGrowth(maxSnapshots: Int) {
        let bounds = Limits.snapshotGrowth
        growthMax = Double(
            min(max(maxSnapshots > 0 ? maxSnapshots : .max, bounds.lowerBound), bounds.upperBound))
    }

    /// The positions there are files of, newest first; none of them is checked.
    package func snapshots() throws(JournalError) -> [EntryID] {
        let names = try list()
        return (Self.positions(among: names) + Self.displaced(among: names)).sorted(by: >)
    }

    /// Where the file is now, which is not the usual place if a program of etcd has renamed it.
    package func path(of snapshot: EntryID) -> String {
        let (usual, broken) = (usualPath(of: snapshot), usualPath(of: snapshot) + Self.brokenSuffix)
        guard (try? disk.identity(broken)) != nil, let names = try? list() else { return usual }
        return Self.displaced(among: names).contains(snapshot) ? broken : usual
    }

    func usualPath(of snapshot: EntryID) -> String { joined(path, Self.name(of: snapshot)) }

    /// Whether the file has no names but those of snapshots here, so that it may grow. A name that was set
    /// aside means damage, and a hard link that a user has made must keep its newest snapshot.
    package func isPrivate(_ file: String) -> Bool {
        guard let identity = try? disk.identity(file), let snapshots = try? snapshots() else { return false }
        let names = snapshots.map(path(of:)) + [linkingPath]
        return names.count { (try? disk.identity($0))?.node == identity.node } == identity.nameCount
    }

    /// The bytes of the new files that are being written or received.
    package var unfinishedSize: UInt64 {
        let names = ((try? list()) ?? []).filter { $0.hasPrefix(Self.temporaryPrefix) }
        let files = names.compactMap { try? disk.identity(joined(path, $0)) }
        return files.filter { $0.nameCount == 1 }.reduce(0) { $0 + $1.size }
    }

    /// Removes the files of unfinished writers (`tmp…`). To be called at start only.
    package func removeTemporaries() throws(JournalError) {
        for name in try list().sorted() where name.hasPrefix(Self.temporaryPrefix) {
            try onDisk { () throws(DiskError) in try disk.remove(joined(path, name)) }
        }
    }

    /// How much of a file is checked before it is used.
    package enum Scrutiny: Sendable {
        /// Header, footer and length are checked. This is enough while the database is sound.
        case ends
        /// Every block and the digest are checked. A database may be rebuilt from such a file.
        case everything
    }

    /// What `newest` found.
    package struct Choice: Equatable, Sendable {
        package var snapshot: SnapshotSummary?
        /// Files passed over, and why. Damaged ones are named `<name>.broken` now; etcd's own are untouched.
        package var rejected: [Rejection] = []
    }

    package struct Rejection: Equatable, Sendable {
        package var path: String
        package var reason: JournalError
    }

    /// The newest file that is sound and one of `candidates` (see `DurableLog.validSnapshots`). Damaged ones
    /// that are newer are set aside as `.broken`. Throws only when the disk fails.
    package func newest(
        among candidates: some Collection<EntryID>, scrutiny: Scrutiny
    ) throws(JournalError) -> Choice {
        var choice = Choice()
        for id in try snapshots() where candidates.contains(id) {
            let path = path(of: id)
            do throws(JournalError) {
                var reader = try SnapshotReader(path: path, disk: disk)
                guard reader.metadata.id == id else { throw .snapshotCorrupt(path: path, offset: 0, .name) }
                if case .everything = scrutiny { try reader.verify() }
                choice.snapshot = reader.summary
                return choice
            } catch .snapshotCorrupt(let path, let offset, let fault) {
                choice.rejected.append(
                    Rejection(path: path, reason: .snapshotCorrupt(path: path, offset: offset, fault)))
                try setAside(id)
            } catch .etcdSnapshot(let path, let metadata) {
                choice.rejected.append(Rejection(path: path, reason: .etcdSnapshot(path: path, metadata)))
            } catch {
                throw error
            }
        }
        return choice
    }

    /// Removes the oldest files beyond `maxSnapshots` (0: none); the newest stays in any case, and so do
    /// those that are `held`. Only after the newest is recorded in the log. Returns the paths removed.
    package func purge(
        maxSnapshots: Int, held: some Collection<EntryID> = []
    ) throws(JournalError) -> [String] {
        guard maxSnapshots > 0 else { return [] }
        var removed: [String] = []
        for id in try snapshots().dropFirst(maxSnapshots).reversed() where !held.contains(id) {
            let path = path(of: id)
            try remove(path)
            // A damaged file of this position would count as a snapshot again.
            if (try? disk.identity(path + Self.brokenSuffix)) != nil { try remove(path + Self.brokenSuffix) }
            removed.append(path)
        }
        return removed
    }

    package func remove(_ path: String) throws(JournalError) {
        // An open file is freed by `close`, which does that without delaying the log.
        let file = try? disk.open(path, .readWrite)
        defer { if let file { disk.close(file) } }
        try onDisk { () throws(DiskError) in try disk.remove(path) }
    }

    /// Where the file `name` is written until it is complete. A start removes what is left there.
    package func temporaryPath(of name: String) -> String { joined(path, Self.temporaryPrefix + "-" + name) }

    func temporaryPath(of snapshot: EntryID) -> String { temporaryPath(of: Self.name(of: snapshot)) }

    /// A temporary name for what another member sends; `number` tells apart what comes at the same time.
    func receivingPath(_ number: UInt64) -> String {
        joined(path, Self.temporaryPrefix + "-received-" + String(number) + Self.suffix)
    }

    /// The temporary name of a `SnapshotBase`. No file is ever created under it, which would empty the base.
    var linkingPath: String { temporaryPath(of: "linked" + Self.suffix) }

    /// The snapshot with whose name that of a file begins, as in `<name>.broken`.
    package static func position(namedBy path: String) -> EntryID? {
        let name = path.split(separator: "/").last ?? ""
        return position(of: String(name.prefix(33 + suffix.count)))
    }

    /// The snapshots whose names are there with `ending` behind them.
    static func positions(among names: Set<String>, ending: String = "") -> [EntryID] {
        names.filter { $0.hasSuffix(ending) }.compactMap { position(of: String($0.dropLast(ending.count))) }
            .sorted()
    }

    private static func position(of name: String) -> EntryID? {
        hexPair(name, suffix: suffix).map { EntryID(term: Term($0), index: LogIndex($1)) }
    }

    func sync() throws(JournalError) { try onDisk { () throws(DiskError) in try disk.syncDirectory(path) } }

    private static let suffix = ".snap"
    private static let temporaryPrefix = "tmp"

    package static func name(of id: EntryID) -> String {
        hexText(id.term.rawValue, width: 16) + "-" + hexText(id.index.rawValue, width: 16) + suffix
    }

    func list() throws(JournalError) -> Set<String> {
        do throws(DiskError) { return Set(try disk.list(path) ?? []) } catch { throw .disk(error) }
    }
}
