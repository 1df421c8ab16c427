import Glibc

/// The memory of the key tree: pages, taken from slabs of 1 MiB, and the keys that are too long for a page.
@safe final class PagePool {
    private static let slabBytes = 1 << 20
    /// Beyond so many idle pages, and as many as are in use, their memory goes back to the system.
    private static let idlePagesKept = 1024
    private var slabs: [(base: UnsafeMutableRawPointer, isMapped: Bool)] = unsafe []
    private var idle: [Page] = []
    private var nextOffset = PagePool.slabBytes
    /// Bytes of the keys that lie outside the pages.
    private(set) var outsideBytes = 0
    /// Pages in use.
    private(set) var pagesInUse = 0

    deinit {
        while let slab = unsafe slabs.popLast() {
            if unsafe slab.isMapped {
                unsafe munmap(slab.base, Self.slabBytes)
            } else {
                unsafe slab.base.deallocate()
            }
        }
    }

    /// Bytes taken from the system for pages.
    var footprint: Int { unsafe slabs.count * PagePool.slabBytes + outsideBytes }

    func take() -> Page {
        pagesInUse += 1
        if let page = idle.popLast() { return page }
        if nextOffset == PagePool.slabBytes {
            let mapped = unsafe ScratchMemory.map(PagePool.slabBytes)
            let base = unsafe mapped ?? .allocate(byteCount: PagePool.slabBytes, alignment: Page.size)
            unsafe slabs.append((base, mapped != nil))
            nextOffset = 0
        }
        defer { nextOffset += Page.size }
        guard let slab = unsafe slabs.last?.base else {
            fatalError("There is no slab to take a page from, although one has just been added.")
        }
        return unsafe Page(slab + nextOffset)
    }

    func giveBack(_ page: Page) {
        pagesInUse -= 1
        idle.append(page)
        // The kernel supplies it again when it is touched. A larger page of its own would hold others.
        if idle.count > max(pagesInUse, Self.idlePagesKept), getpagesize() == Page.size {
            unsafe madvise(page.base, Page.size, MADV_DONTNEED)
        }
    }

    /// A copy of a key in memory of its own; `freeKey` ends it.
    func copyKey(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer)
        -> UnsafeMutableRawBufferPointer
    {
        let copy = UnsafeMutableRawBufferPointer.allocate(
            byteCount: first.count + second.count, alignment: 1)
        unsafe UnsafeMutableRawBufferPointer(rebasing: copy[..<first.count]).copyMemory(from: first)
        unsafe UnsafeMutableRawBufferPointer(rebasing: copy[first.count...]).copyMemory(from: second)
        outsideBytes += copy.count
        return unsafe copy
    }

    func freeKey(_ key: UnsafeRawBufferPointer) {
        outsideBytes -= key.count
        unsafe UnsafeMutableRawBufferPointer(mutating: key).deallocate()
    }
}
