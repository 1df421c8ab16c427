import CLMDB
import Glibc

/// Keeps the pages in memory that every view reads before it can ask for any: LMDB's two meta pages, and the
/// one with the names of the buckets. They have maps of their own, so that --memory-mlock keeps its locks.
@safe final class PinnedRoots {
    private var maps: [UnsafeMutableRawBufferPointer] = unsafe []

    /// It may wait for the disk. Pages that the process may not lock stay as they are.
    init(_ view: borrowing ReadTransaction) {
        let (file, handle) = (view.generation, view.handle)
        pin(0..<2 * file.pageSize, of: file)
        let address = unsafe Array(Bucket.key.name.utf8).withUnsafeBytes { name in
            var (key, value) = unsafe (MDB_val(name), MDB_val())
            _ = unsafe mdb_get(handle.transaction, Generation.names, &key, &value)
            return unsafe UInt(bitPattern: value.mv_data)
        }
        guard file.map.contains(address) else { return }
        let offset = Int(address - file.map.lowerBound)
        pin((offset..<offset + 1).aligned(to: file.pageSize), of: file)
    }

    deinit { for unsafe map in unsafe maps { _ = unsafe munmap(map.baseAddress, map.count) } }

    private func pin(_ extent: Extent, of file: Generation) {
        let pages = extent.aligned(to: Extent.kernelPageSize)
        let start = unsafe mmap(nil, pages.count, PROT_READ, MAP_SHARED, file.descriptor, pages.lowerBound)
        guard unsafe start != MAP_FAILED else { return }
        _ = unsafe mlock(start, pages.count)
        unsafe maps.append(UnsafeMutableRawBufferPointer(start: start, count: pages.count))
    }
}
