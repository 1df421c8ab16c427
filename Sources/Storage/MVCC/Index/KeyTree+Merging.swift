extension KeyTree {
    /// Two pages are merged only if the result has room for some more keys.
    private static let mergedBytesMax = Page.size * 9 / 10

    /// Merges the page at `level` of the path with a neighbour, if it is less than a quarter full. Returns
    /// whether it did, after which the path is no longer valid.
    ///
    /// Both neighbours are tried. In a queue the next page is full when one has become empty, so only the
    /// next page, when it has shrunk in turn, can take the empty one away.
    func mergeIfSparse(level: Int) -> Bool {
        guard path[level].page.usedBytes < KeyTree.mergeBytes else { return false }
        let step = path[level - 1]
        return step.index >= 0 && merge(at: step.index, level: level)
            || step.index + 1 < step.page.count && merge(at: step.index + 1, level: level)
    }

    /// Merges the two pages of `level` around a separator of their parent on the path, if they fit into one.
    private func merge(at separator: Int, level: Int) -> Bool {
        let parent = path[level - 1].page
        let (left, right) = (parent.child(separator - 1), parent.child(separator))
        guard left.usedBytes + right.usedBytes <= KeyTree.mergedBytesMax else { return false }
        // The fences of both together: the parent's own where the pair stands at its edge.
        let (outerLow, outerHigh) = fences(level: level - 1)
        let low = separator > 0 ? KeyTree.fullKey(parent, separator - 1) : outerLow
        let high = separator + 1 < parent.count ? KeyTree.fullKey(parent, separator + 1) : outerHigh
        let prefix = KeyTree.prefix(low, high)
        let middle = KeyTree.fullKey(parent, separator)
        var bytes = Page.headerSize + prefix.count
        for page in [left, right] {
            let growth = page.prefixSize - prefix.count
            for index in 0..<page.count {
                bytes += Page.slotSize + page.cellSize(index)
                if page.suffixSize(index) != Page.outside { bytes += growth }
            }
        }
        if !left.isLeaf {
            bytes += Page.slotSize + Page.innerPayload + KeyTree.inlineBytes(middle.count - prefix.count)
        }
        guard bytes <= KeyTree.mergedBytesMax else { return false }
        let merged = makePage(isLeaf: left.isLeaf, prefix: prefix)
        copy(0..<left.count, of: left, to: merged)
        if !left.isLeaf {
            merged.leftmost = left.leftmost
            addSeparator(middle, right.leftmost, to: merged, at: merged.count)
        }
        copy(0..<right.count, of: right, to: merged)
        merged.summarize()
        removeSlot(separator, of: parent)
        setChild(separator - 1, of: parent, to: merged)
        pool.giveBack(left)
        pool.giveBack(right)
        return true
    }
}
