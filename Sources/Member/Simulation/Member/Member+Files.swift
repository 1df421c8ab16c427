import Backend
import Journal
import Raft
import Recovery
import Store

/// What the `Administrator` does with the files of a member. Except for copying, the member must be down.
extension Member {
    /// Where the disk of the log is mounted in a run with incidents.
    static let logMount = "/mnt"

    /// The paths for a `DirectoryCopy`, in the order of rsync.
    var files: [String] {
        [directory.member, directory.snapshots].flatMap { folder in
            disk.files(in: folder).map { folder + "/" + $0 }
        } + [DirectoryCopy.database]
            + disk.files(in: directory.wal).map { DirectoryCopy.logFolder + "/" + $0 }
    }

    func location(of file: String) -> (disk: any Disk, path: String) {
        switch DirectoryCopy.Part(of: file) {
        case .database: (SystemDisk(), directory.database)
        case .log: (disk, directory.wal + file.dropFirst(DirectoryCopy.logFolder.count))
        case .snapshots, .marks: (disk, file)
        }
    }

    func makeFolders() throws(DiskError) {
        try SystemDisk().createDirectory(parent(of: directory.database))
        for folder in [directory.member, directory.snapshots, Self.logMount] { try makeFolder(folder) }
    }

    private func makeFolder(_ path: String) throws(DiskError) {
        try disk.createDirectory(path)
        try disk.syncDirectory(parent(of: path))
    }

    func replaceFiles(by copy: DirectoryCopy) throws(DiskError) {
        disk = SimulatedDisk()
        try SystemDisk().removeTree(parent(of: directory.database))
        try makeFolders()
        for (file, bytes) in copy.files.sorted(by: { $0.key < $1.key }) {
            let (disk, path) = location(of: file)
            if try disk.list(parent(of: path)) == nil { try makeFolder(parent(of: path)) }
            try disk.store(bytes, at: path)
        }
    }

    func replace(_ parts: [DirectoryCopy.Part], by other: DirectoryCopy) throws(DiskError) {
        var copy = try DirectoryCopy(of: self)
        for file in Set(copy.files.keys).union(other.files.keys) where parts.contains(.init(of: file)) {
            copy.files[file] = other.files[file]
        }
        try replaceFiles(by: copy)
    }

    func unmountLogDisk() throws(DiskError) {
        try disk.rename(Self.logMount, to: "/unmounted")
        try makeFolder(Self.logMount)
    }

    /// Hides what was written below the mount point meanwhile.
    func mountLogDisk() throws(DiskError) {
        disk.arm(.none)
        try disk.removeTree(Self.logMount)
        try disk.rename("/unmounted", to: Self.logMount)
        try disk.syncDirectory("/")
    }

    /// Zeroes a sector of the log that lies before an entry which the database has.
    func zeroAppliedSector() {
        let (applied, size) = (storedIndex, SimulatedFile.sectorSize)
        let records = loggedEntries.prefix { $0.entry.index <= applied }.filter { $0.offset >= size }
        guard let record = records.randomElement(using: &chance) else { return }
        let end = record.offset / size * size
        cluster.note("operator: member \(place) has zeros before \(end) in \(record.path)")
        disk.damage(record.path) { $0.replaceSubrange(end - size..<end, with: repeatElement(0, count: size)) }
    }

    /// The index up to which the database and the log together hold the committed entries.
    var heldIndex: LogIndex {
        let committed = cluster.referee.log
        return loggedEntries.reduce(storedIndex) { held, record in
            committed.dropFirst(Int(held.rawValue)).first == record.entry ? record.entry.index : held
        }
    }

    /// The index of the database, or 0 if that has no state of the present history.
    private var storedIndex: LogIndex {
        guard let (state, index) = stored, cluster.referee.has(state, at: index) else { return LogIndex(0) }
        return index
    }

    /// What the database has while the member is down.
    var stored: (state: ObservedState, index: LogIndex)? {
        guard let environment = try? Environment(path: directory.database, options: recovery.databaseOptions),
            let index = try? StoredState.load(from: environment).consistentIndex,
            let state = try? ObservedState(environment)
        else { return nil }
        return (state, index)
    }

    private var loggedEntries: [(entry: Entry, path: String, offset: Int)] {
        var found: [(entry: Entry, path: String, offset: Int)] = []
        guard var reader = try? LogReader(in: directory.wal, disk: disk) else { return [] }
        while let record = try? reader.next() {
            if record.kind == .entry, let entry = reader.withData({ try? Entry(decoding: $0) }) {
                found.append((entry, reader.path, Int(record.offset)))
            }
        }
        return found
    }
}
