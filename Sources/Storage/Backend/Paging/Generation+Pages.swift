import CPlatform
import Glibc
import Synchronization

/// The file as pages of the kernel's cache.
///
/// The map has no readahead of its own (MDB_NORDAHEAD), because that of the kernel reads up to several MiB
/// around each missing page. Where a database was larger than the memory, that allowed 200 records a second
/// from a disk that gives 8,000.
extension Generation {
    var fileSize: Int {
        var status = stat()
        return unsafe fstat(descriptor, &status) == 0 ? status.st_size : 0
    }

    func address(of offset: Int) -> UnsafeMutableRawPointer? {
        unsafe UnsafeMutableRawPointer(bitPattern: map.lowerBound + UInt(offset))
    }

    /// The extent from the first to the last page of `extent` that is wanted and not in memory. Nil if there
    /// is none. Unless the cache `isVisible`, no page counts as being in memory.
    func missingPart(of extent: Extent, where isWanted: (Extent) -> Bool = { _ in true }) -> Extent? {
        let unit = Extent.kernelPageSize
        let whole = extent.aligned(to: unit)
        // The kernel writes one byte for each page.
        return unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: whole.count / unit) { flags in
            if !cache.isVisible {
                unsafe flags.initialize(repeating: 0)
            } else if unsafe mincore(address(of: whole.lowerBound), whole.count, flags.baseAddress) != 0 {
                return nil
            }
            var missing: Extent?
            for place in 0..<whole.count / unit where unsafe flags[place] & 1 == 0 {
                let page = whole.dropFirst(place * unit).prefix(unit)
                if isWanted(page) { missing = (missing ?? page).lowerBound..<page.upperBound }
            }
            return missing
        }
    }

    /// Has the kernel read these bytes, and does not wait. The kernel may leave some out.
    func startReading(_ extent: Extent) {
        _ = posix_fadvise(descriptor, extent.lowerBound, extent.count, POSIX_FADV_WILLNEED)
    }

    /// Returns when these pages are in memory; false if the disk fails, or the file ends before them.
    func read(_ extent: Extent) -> Bool {
        if !cache.isFilledOnlyByMap.load(ordering: .relaxed) {
            guard readByDescriptor(extent) else { return false }
            // A lack of memory may have taken some pages again, but hardly the first and the last.
            guard cache.isVisible, missingPart(of: extent) == extent else { return true }
            cache.isFilledOnlyByMap.store(true, ordering: .relaxed)
        }
        return unsafe extent.upperBound - Extent.kernelPageSize < fileSize
            && platform_populate(address(of: extent.lowerBound), extent.count)
    }

    /// ZFS does not even get the one read that would show how it caches. Older releases can return wrong
    /// bytes when a file is read both ways (VictoriaMetrics pull request 10332).
    func noteFileSystem() {
        if platform_is_on_zfs(descriptor) { cache.isFilledOnlyByMap.store(true, ordering: .relaxed) }
    }

    /// This way is preferred, because through the map each page that `startReading` has left out is a request
    /// of its own.
    private func readByDescriptor(_ extent: Extent) -> Bool {
        // The buffer has room for the extent.
        unsafe withUnsafeTemporaryAllocation(byteCount: extent.count, alignment: 8) { buffer in
            let count = unsafe pread(descriptor, buffer.baseAddress, extent.count, extent.lowerBound)
            // The file may end inside a large page of the kernel.
            return count > extent.count - Extent.kernelPageSize
        }
    }

    /// Keeps these bytes in memory for as long as the file is open, if the process may.
    func keepInMemory(_ extent: Extent) { _ = unsafe mlock(address(of: extent.lowerBound), extent.count) }

    /// Lets the kernel take these pages again.
    func unlock(_ extent: Extent) { _ = unsafe munlock(address(of: extent.lowerBound), extent.count) }

    /// Lets the kernel read ahead while `body` reads the whole file.
    func readingAhead<R, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        // Without the advice the same is read, more slowly.
        _ = unsafe madvise(address(of: 0), map.count, MADV_NORMAL)
        defer { _ = unsafe madvise(address(of: 0), map.count, MADV_RANDOM) }
        return try body()
    }
}
