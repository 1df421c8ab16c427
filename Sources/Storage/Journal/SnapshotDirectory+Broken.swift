import Raft

// The files that are named `<name>.snap.broken`.
//
// etcd and its `etcdctl backup` give that name to every file that they cannot read, which is each of ours,
// and even while the member runs. So the name proves nothing: such a file is only *displaced*, and counts as
// a snapshot. It is *damaged* if this server has left the empty file `<name>.snap.damaged` beside it, or has
// written `<name>.snap` anew.
extension SnapshotDirectory {
    static let brokenSuffix = ".broken"
    private static let markSuffix = ".damaged"

    /// Renames a damaged file to `<name>.broken` and marks it, so that it is not tried again.
    package func setAside(_ snapshot: EntryID) throws(JournalError) {
        let (present, usual) = (path(of: snapshot), usualPath(of: snapshot))
        do throws(DiskError) {
            if present == usual { try disk.rename(usual, to: usual + Self.brokenSuffix) }
            disk.close(try disk.open(usual + Self.markSuffix, .create(permissions: 0o600)))
            try disk.syncDirectory(path)
        } catch {
            throw .disk(error)
        }
    }

    /// Gives displaced files their names back, and removes marks that are no longer needed. Returns the paths
    /// that are back.
    package func takeBack() throws(JournalError) -> [String] {
        let names = try list()
        let paths = Self.displaced(among: names).map(usualPath(of:))
        do throws(DiskError) {
            for path in paths { try disk.rename(path + Self.brokenSuffix, to: path) }
            for id in Self.positions(among: names, ending: Self.markSuffix) {
                let name = Self.name(of: id)
                guard names.contains(name) || !names.contains(name + Self.brokenSuffix) else { continue }
                try disk.remove(usualPath(of: id) + Self.markSuffix)
            }
        } catch {
            throw .disk(error)
        }
        return paths
    }

    /// The paths of the damaged snapshots, newest first.
    package func damaged() throws(JournalError) -> [String] {
        let names = try list()
        let displaced = Self.displaced(among: names)
        return Self.positions(among: names, ending: Self.brokenSuffix).filter { !displaced.contains($0) }
            .sorted(by: >).map { usualPath(of: $0) + Self.brokenSuffix }
    }

    /// Removes all damaged files but the newest, which may have several names. Returns the paths removed.
    package func purgeDamaged() throws(JournalError) -> [String] {
        let paths = try damaged()
        guard let newest = paths.first, let kept = try? disk.identity(newest).node else { return [] }
        let older = paths.filter { (try? disk.identity($0).node) != kept }
        for path in older { try remove(path) }
        return older
    }

    static func displaced(among names: Set<String>) -> [EntryID] {
        positions(among: names, ending: brokenSuffix).filter {
            names.isDisjoint(with: [name(of: $0), name(of: $0) + markSuffix])
        }
    }
}
