import Glibc
import Journal
import Raft
import Synchronization

/// Shows a copy as `fetch` would leave it, so that a `Catalog` can judge it where it is. It has the headers
/// of the files, and downloads the few that are read further. Nothing can be written.
final class RemoteDisk: Disk {
    /// The folder under which the copy appears.
    static let root = "copy"
    /// Downloaded files are forgotten when they exceed this size together.
    private static let keptBytesMax = 32 << 20
    /// Files up to this size are downloaded together with a neighbour.
    private static let smallFileSize = 256 << 10

    private let store: any RemoteStore
    private let files: [String: (folder: ListedFolder, header: FileHeader)]
    private let directories: [String: Set<String>]
    private let contents = Mutex<[String: [UInt8]]>([:])
    /// A catalog takes a failed read for damage, so its result counts only while this is nil.
    let failure = Mutex<UnreadFile?>(nil)

    init(_ listing: Listing, of store: any RemoteStore) throws {
        var files: [String: (folder: ListedFolder, header: FileHeader)] = [:]
        var paths: [String] = []
        for folder in listing.folders.values {
            for header in try Self.finishedFiles(in: folder, of: store) {
                files[Self.root + "/" + folder.path(of: header.name.text)] = (folder, header)
            }
            paths += folder.notes.map { Self.root + "/" + folder.path(of: $0) }
        }
        var directories: [String: Set<String>] = [:]
        for var path in paths + files.keys {
            while path != Self.root {
                let above = parent(of: path)
                directories[above, default: []].insert(String(path.dropFirst(above.count + 1)))
                path = above
            }
        }
        (self.store, self.files, self.directories) = (store, files, directories)
    }

    /// Leaves out stumps, and what an upload that is under way has put behind a hole.
    private static func finishedFiles(in folder: ListedFolder, of store: any RemoteStore) throws
        -> [FileHeader]
    {
        let headers = try headers(in: folder, of: store)
        let whole = headers.values.filter { folder.sizes[$0.name] == $0.size }
        let run = Run(folder.path, of: whole, on: SystemDisk())
        let spans = run.stretches.filter { !$0.bases.isEmpty }.map { $0.from.index...$0.to.index }
        for (name, size) in folder.sizes where headers[name] == nil && size >= FileHeader.size {
            let isPromised = folder.receipt.map { name.last <= $0.index } ?? false
            if isPromised, !spans.contains(where: { $0.contains(name.first) && $0.contains(name.last) }) {
                throw UnreadFile(name, in: folder)
            }
        }
        return whole.filter { header in spans.contains { $0.contains(header.to.index) } }
    }

    /// A store that refuses deletes has very many files that were merged. They are read only in place of a
    /// stump.
    private static func headers(in folder: ListedFolder, of store: any RemoteStore) throws -> [FileName:
        FileHeader]
    {
        var (outer, holder) = ([FileName](), nil as FileName?)
        for name in folder.sizes.keys.sorted(by: { ($0.first, $1.last) < ($1.first, $0.last) }) {
            if holder?.covers(name) == true { continue }
            outer.append(name)
            if case .entries = name { holder = name }
        }
        let headers = try store.headers(of: outer, in: folder)
        let stumps = outer.filter { headers[$0]?.size != folder.sizes[$0] }
        let inner = folder.sizes.keys.filter { name in stumps.contains { $0.covers(name) } }
        return headers.merging(try store.headers(of: inner, in: folder)) { first, _ in first }
    }

    func list(_ directory: String) -> [String]? { directories[directory].map(Array.init) }

    func open(_ path: String, _ access: FileAccess) throws(DiskError) -> OpenFile {
        guard access == .read else { throw readOnly }
        return OpenFile(descriptor: -1, path: path)
    }

    func size(_ file: OpenFile) -> UInt64 { files[file.path]?.header.size ?? 0 }

    func read(_ file: OpenFile, at offset: UInt64, count: Int, into buffer: inout [UInt8]) throws(DiskError) {
        guard let (folder, header) = files[file.path] else {
            throw DiskError(.read, path: file.path, errno: ENOENT)
        }
        let bytes =
            Int(offset) + count <= FileHeader.size
            ? header.bytes : try content(of: header, in: folder, at: file.path)
        buffer += bytes.dropFirst(Int(offset)).prefix(count)
    }

    private func content(of header: FileHeader, in folder: ListedFolder, at path: String) throws(DiskError)
        -> [UInt8]
    {
        if let kept = contents.withLock({ $0[path] }) { return kept }
        let arrived = download(around: header, in: folder)
        guard let bytes = arrived[path] else {
            failure.withLock { $0 = UnreadFile(header.name, in: folder) }
            throw DiskError(.read, path: path, errno: EIO)
        }
        contents.withLock { contents in
            if contents.values.reduce(bytes.count, { $0 + $1.count }) > Self.keptBytesMax { contents = [:] }
            contents.merge(arrived) { kept, _ in kept }
        }
        return bytes
    }

    /// Returns the files that have arrived, by their paths. The entries by which two histories are compared
    /// may each have a file, and each call of the store starts a process.
    private func download(around header: FileHeader, in folder: ListedFolder) -> [String: [UInt8]] {
        let reach = Limits.comparedEntries
        let near = header.from.index.lowered(by: reach)...LogIndex(header.to.index.rawValue + reach)
        let wanted = files.values.filter { $0.folder.path == folder.path }.map(\.header).filter {
            $0 == header || (near.contains($0.to.index) && $0.size <= Self.smallFileSize)
        }
        var rest = ArraySlice((try? store.contents(of: wanted.map(\.name.text), in: folder.path)) ?? [])
        var arrived: [String: [UInt8]] = [:]
        while let next = wanted.first(where: { rest.starts(with: $0.bytes) }), rest.count >= next.size {
            arrived[Self.root + "/" + folder.path(of: next.name.text)] = Array(rest.prefix(Int(next.size)))
            rest.removeFirst(Int(next.size))
        }
        return arrived
    }
}

/// The operations that a reader does not need.
extension RemoteDisk {
    private var readOnly: DiskError { DiskError(.write, path: Self.root, errno: EROFS) }

    func close(_ file: OpenFile) {}
    func bypassCache(_ file: OpenFile) {}
    func startWriteback(_ file: OpenFile, offset: UInt64, size: UInt64) {}
    func freeBytes(at path: String) -> UInt64? { 0 }
    func write(_ file: OpenFile, at: UInt64, _ bytes: borrowing RawSpan) throws(DiskError) { throw readOnly }
    func allocate(_ file: OpenFile, size: UInt64) throws(DiskError) { throw readOnly }
    func truncate(_ file: OpenFile, size: UInt64) throws(DiskError) { throw readOnly }
    func sync(_ file: OpenFile) throws(DiskError) { throw readOnly }
    func lock(_ file: OpenFile) throws(DiskError) -> Bool { throw readOnly }
    func createDirectory(_ path: String) throws(DiskError) { throw readOnly }
    func rename(_ from: String, to: String) throws(DiskError) { throw readOnly }
    func link(_ from: String, to: String) throws(DiskError) { throw readOnly }
    func identity(_ path: String) throws(DiskError) -> FileIdentity { throw readOnly }
    func remove(_ path: String) throws(DiskError) { throw readOnly }
    func removeDirectory(_ path: String) throws(DiskError) { throw readOnly }
    func syncDirectory(_ path: String) throws(DiskError) { throw readOnly }
}
