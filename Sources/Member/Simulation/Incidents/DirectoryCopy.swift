import Glibc
import Journal

/// Files of a member, by the paths that they have in a data directory without --wal-dir.
struct DirectoryCopy {
    enum Part {
        case database, snapshots, log, marks

        init(of file: String) {
            switch parent(of: file) {
            case DirectoryCopy.logFolder: self = .log
            case parent(of: DirectoryCopy.database):
                self = file == DirectoryCopy.database ? .database : .snapshots
            default: self = .marks
            }
        }
    }

    static let database = "/member/snap/db"
    static let logFolder = "/member/wal"
    private static let folders = ["/member", parent(of: database), logFolder]

    var files: [String: [UInt8]] = [:]

    init() {}

    /// All files at one moment.
    init(of member: Member) throws(DiskError) {
        for file in member.files { try add(file, of: member) }
    }

    /// A real data directory.
    init(in scratch: ScratchDirectory) throws(DiskError) {
        let disk = SystemDisk()
        for folder in Self.folders {
            for file in disk.files(in: scratch.path + folder).map({ folder + "/" + $0 }) {
                files[file] = try disk.content(of: scratch.path + file)
            }
        }
    }

    /// Makes a real data directory.
    func store(in scratch: ScratchDirectory) throws(DiskError) {
        let disk = SystemDisk()
        for folder in Self.folders { try disk.createDirectory(scratch.path + folder) }
        for (file, bytes) in files { try disk.store(bytes, at: scratch.path + file) }
    }

    /// Copies one file as it is now, unless it is gone.
    mutating func add(_ file: String, of member: Member) throws(DiskError) {
        let (disk, path) = member.location(of: file)
        do throws(DiskError) { files[file] = try disk.content(of: path) } catch {
            if error.errno != ENOENT { throw error }
        }
    }
}

extension Disk {
    /// The names in a folder that are no folders, in order.
    func files(in folder: String) -> [String] {
        ((try? list(folder)) ?? []).filter { (try? list(folder + "/" + $0)) == nil }.sorted()
    }

    /// The paths of all files in a folder and below it.
    func tree(_ path: String) -> [String] {
        guard let names = try? list(path) else { return [path] }
        return names.flatMap { tree(path + "/" + $0) }
    }

    func content(of path: String) throws(DiskError) -> [UInt8] {
        let file = try open(path, .read)
        defer { close(file) }
        var bytes: [UInt8] = []
        try read(file, at: 0, count: Int(try size(file)), into: &bytes)
        return bytes
    }

    func store(_ bytes: [UInt8], at path: String) throws(DiskError) {
        let file = try open(path, .create(permissions: 0o600))
        defer { close(file) }
        // The span ends with the call.
        try unsafe write(file, at: 0, bytes.span.bytes)
        try sync(file)
        try syncDirectory(parent(of: path))
    }

    func removeTree(_ path: String) throws(DiskError) {
        guard let names = try? list(path) else { return try remove(path) }
        for name in names { try removeTree(path + "/" + name) }
        try removeDirectory(path)
    }
}
