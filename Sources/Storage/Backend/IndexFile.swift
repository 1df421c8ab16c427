import FileOwner
import Glibc

/// The file `db.index`, in which an orderly stop leaves the index of keys, so that the next start need not
/// read the values. It is a cache: one that is missing, damaged or of another state is ignored. So it is not
/// synced. Numbers are little-endian.
///
///     size  field
///     n     the index, as MVCC encodes it
///     m     the `Ledger` of the last commit
///     8     m
///     32    of the database file: inode, size, and seconds and nanoseconds of its modification time
///     4     the version of all this, which is also that of MVCC's encoding
///     4     CRC-32C of everything before
///
/// The modification time shows that another program has written to the database since.
struct IndexFile {
    private static let version: UInt32 = 1
    private static let trailerSize = 48

    let content: [UInt8]
    let ledger: [UInt8]

    static func path(beside database: String) -> String { database + ".index" }

    /// Inode, size, time and version, as the file has them.
    private static func stamp(of database: String) -> [UInt8]? {
        var status = stat()
        guard unsafe stat(database, &status) == 0 else { return nil }
        let time = status.st_mtim
        let numbers: [Int] = [
            Int(truncatingIfNeeded: status.st_ino), status.st_size, time.tv_sec, time.tv_nsec,
        ]
        return numbers.flatMap { bytes(of: $0) } + bytes(of: version)
    }

    private static func bytes(of number: some FixedWidthInteger) -> [UInt8] {
        (0..<number.bitWidth / 8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
    }

    /// Nil unless the file is sound, and the database has not been written since.
    static func read(beside database: String) -> IndexFile? {
        let path = path(beside: database)
        guard let size = try? fileSize(path), size >= trailerSize, let stamp = stamp(of: database),
            let file = unsafe fopen(path, "re")
        else { return nil }
        defer { unsafe fclose(file) }
        var bytes = [UInt8](repeating: 0, count: size)
        guard unsafe fread(&bytes, 1, size, file) == size, bytes.dropLast(4).suffix(stamp.count) == stamp[...]
        else { return nil }
        // All offsets lie within the trailer, which the file has.
        let ledgerSize: Int? = unsafe bytes.withUnsafeBytes { all in
            let checksum = unsafe UnsafeRawBufferPointer(rebasing: all[..<(size - 4)]).checksum(after: 0)
            guard unsafe all.number(at: size - 4, UInt32.self) == checksum else { return nil }
            return unsafe all.number(at: size - trailerSize, Int.self)
        }
        guard let ledgerSize, (0...size - trailerSize).contains(ledgerSize) else { return nil }
        let ledger = Array(bytes.dropLast(trailerSize).suffix(ledgerSize))
        bytes.removeLast(trailerSize + ledgerSize)
        return IndexFile(content: bytes, ledger: ledger)
    }

    /// Returns whether the file was written. Otherwise there is none.
    func write(beside database: String) -> Bool {
        let path = Self.path(beside: database)
        guard let stamp = Self.stamp(of: database) else { return false }
        var trailer = ledger + Self.bytes(of: ledger.count) + stamp
        let checksum = [content, trailer].reduce(0 as UInt32) { before, part in
            unsafe part.withUnsafeBytes { unsafe $0.checksum(after: before) }
        }
        trailer += Self.bytes(of: checksum)
        unsafe unlink(path)
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        leaveToOwner(path)
        let isWhole = [content, trailer].allSatisfy { (part: [UInt8]) in
            unsafe Glibc.write(descriptor, part, part.count) == part.count
        }
        if !isWhole { unsafe unlink(path) }
        return isWhole
    }
}

extension Environment {
    /// Leaves the index for the next opening, and returns whether it could. No commit may follow.
    package func saveIndex(_ index: [UInt8]) -> Bool {
        guard let ledger = ledgerBytes else { return false }
        return IndexFile(content: index, ledger: ledger).write(beside: place)
    }

    /// Returns, once, what `saveIndex` has left for exactly the present state.
    package func takeSavedIndex() -> [UInt8]? {
        guard let saved = takeIndexFile(), saved.ledger == ledgerBytes else { return nil }
        return saved.content
    }

    /// Frees the space of a saved index, which the first commit makes useless.
    package func removeSavedIndex() { unsafe unlink(IndexFile.path(beside: place)) }

    /// Nil in format 1, which has no ledger.
    private var ledgerBytes: [UInt8]? {
        try? read().storedLedger
    }
}

extension ReadTransaction {
    fileprivate var storedLedger: [UInt8]? {
        unsafe Ledger.stored(in: handle.transaction).map { unsafe [UInt8]($0) }
    }
}
