import CLMDB
import Glibc

/// An LMDB file without a record, whose pages have 4 KiB under any kernel.
///
/// LMDB takes the size of its pages from the file, and for a new file from the kernel: on arm64 often 16 or
/// 64 KiB. A flush would then write several times as much, and LMDB before 0.9.30 can fail to split such a
/// page (ITS#9806). It has no setting for this, so the two meta pages are written here.
enum BlankFile {
    static let pageSize = 4096

    /// Leaves a file alone that has any bytes. One that cannot be opened is left to LMDB, which says why.
    static func create(at path: String) throws(BackendError) {
        var status = stat()
        guard unsafe stat(path, &status) != 0 || status.st_size == 0 else { return }
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let written = unsafe pwrite(descriptor, metaPage(0) + metaPage(1), 2 * pageSize, 0)
        if written == 2 * pageSize { return }
        let failure = written < 0 ? errno : ENOSPC
        _ = ftruncate(descriptor, 0)
        try check("pwrite", failure)
    }

    /// `MDB_page` and `MDB_meta` as words of a little-endian machine.
    private static func metaPage(_ number: UInt64) -> [UInt64] {
        let (isMeta, magic, version): (UInt64, UInt64, UInt64) = (8, 0xbeef_c0de, 1)
        // The first word of the tree of free pages has the size of a page and the flags of the file.
        let shape = UInt64(pageSize) | UInt64(MDB_NOSUBDIR | MDB_INTEGERKEY) << 32
        func emptyTree(_ first: UInt64) -> [UInt64] { [first, 0, 0, 0, 0, .max] }
        let (address, mapSize, lastPage): (UInt64, UInt64, UInt64) = (0, 1 << 20, 1)
        let head = [number, isMeta << 16, magic | version << 32, address, mapSize]
        let words = head + emptyTree(shape) + emptyTree(0) + [lastPage]
        return words + repeatElement(0, count: pageSize / 8 - words.count)
    }
}
