/// What a page knows of all keys below it, so that a count need not visit them.
///
/// Invariant: `liveCount` keys below the page have a newest change that is no tombstone, and no key has a
/// change after `newest`. So from that revision on, `liveCount` keys live there.
extension Page {
    @inline(__always) var liveCount: Int {
        get { Int(load(12, UInt32.self)) }
        nonmutating set { store(12, UInt32(truncatingIfNeeded: newValue)) }
    }

    @inline(__always) var newest: Int64 {
        get { load(24, Int64.self) }
        nonmutating set { store(24, newValue) }
    }

    /// The two numbers as they follow from the slots of a leaf, or from the children of an inner page.
    var summaryOfParts: (liveCount: Int, newest: Int64) {
        var (live, last): (Int, Int64) = (0, 0)
        if isLeaf {
            for index in 0..<count {
                if !payload(index).isTombstone { live += 1 }
                last = max(last, payload(index).mod)
            }
        } else {
            for index in -1..<count {
                live += child(index).liveCount
                last = max(last, child(index).newest)
            }
        }
        return (live, last)
    }

    func summarize() { (liveCount, newest) = summaryOfParts }

    /// Summarizes this page and all below it.
    func summarizeAll() {
        if !isLeaf { for index in -1..<count { child(index).summarizeAll() } }
        summarize()
    }

    /// Whether the invariant holds for this page and all below it.
    var isSummarized: Bool {
        let parts = summaryOfParts
        return liveCount == parts.liveCount && newest >= parts.newest
            && (isLeaf || (-1..<count).allSatisfy { child($0).isSummarized })
    }
}

extension KeyTree {
    /// As `find`, for a payload that is to be changed.
    func findToChange(_ key: UnsafeRawBufferPointer) -> Payload? {
        unsafe descend(key) ? path.last.map { $0.page.payload($0.index) } : nil
    }

    /// As `findToChange`, but only in the leaf that it has reached last. No page may have been split or
    /// merged since.
    func findInLastLeaf(_ key: UnsafeRawBufferPointer) -> Payload? {
        guard let leaf = path.last?.page, key.count >= leaf.prefixSize,
            unsafe compareBytes(UnsafeRawBufferPointer(rebasing: key[..<leaf.prefixSize]), leaf.prefix) == 0
        else { return nil }
        let (index, isFound) = unsafe leaf.search(UnsafeRawBufferPointer(rebasing: key[leaf.prefixSize...]))
        return isFound ? leaf.payload(index) : nil
    }

    /// Tells the pages above the key that `findOrInsert` or `findToChange` found last of its new change.
    @inline(__always) func noteChange(at revision: Int64, addingLive added: Int) {
        for step in path {
            step.page.liveCount += added
            step.page.newest = revision
        }
    }
}
