import Invariants

extension KeyTree {
    /// Walks the whole tree, and ends the process if an invariant of `Page` does not hold.
    func checkInvariants() {
        var keys = 0
        var pages = 0
        var depth: Int? = nil
        check(root, low: nil, high: nil, level: 0, keys: &keys, pages: &pages, depth: &depth)
        invariant(keys == count, "The index counts \(count) keys, but its pages hold \(keys).")
        invariant(pages == pool.pagesInUse, "Some pages of the index belong to no parent, or to two.")
    }

    private func check(
        _ page: Page, low: [UInt8]?, high: [UInt8]?, level: Int, keys: inout Int, pages: inout Int,
        depth: inout Int?
    ) {
        pages += 1
        invariant(
            level < KeyTree.depthMax,
            "The index is deeper than \(KeyTree.depthMax) levels, so its pages may form a circle.")
        let prefix = unsafe [UInt8](page.prefix)
        invariant(
            prefix == KeyTree.prefix(low, high),
            "The prefix of a page is not the one that its lowest and highest keys share.")
        var cells = 0
        var separators: [[UInt8]] = []
        for index in 0..<page.count {
            let suffix = unsafe [UInt8](page.suffix(index))
            let key = prefix + suffix
            invariant(
                page.head(index) == (unsafe suffix.withUnsafeBytes { unsafe Page.head(of: $0) }),
                "The stored first bytes of a key are not those of the key.")
            if let last = separators.last {
                invariant(last.lexicographicallyPrecedes(key), "The keys of a page do not ascend.")
            }
            if let low {
                invariant(
                    !key.lexicographicallyPrecedes(low),
                    "A page has a key below the lowest that its parent allows.")
            }
            if let high {
                invariant(
                    key.lexicographicallyPrecedes(high),
                    "A page has a key that its parent keeps in a later page.")
            }
            cells += page.cellSize(index)
            invariant(page.cellOffset(index) >= page.heapTop, "A cell lies in the free part of its page.")
            separators.append(key)
        }
        let heap = Page.size - page.prefixSize - page.heapTop
        invariant(
            heap == cells + page.deadBytes && page.freeBytes >= 0,
            "The cells and the freed bytes of a page do not add up to its heap.")
        if page.isLeaf {
            keys += page.count
            invariant(depth == nil || depth == level, "Two leaves of the index lie on different levels.")
            depth = level
            return
        }
        for index in -1..<page.count {
            check(
                page.child(index), low: index < 0 ? low : separators[index],
                high: index + 1 < page.count ? separators[index + 1] : high, level: level + 1, keys: &keys,
                pages: &pages, depth: &depth)
        }
    }
}
