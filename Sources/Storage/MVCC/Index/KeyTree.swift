import Glibc
import Invariants

/// A B+tree from keys of any length to 24 bytes of payload, in the pages of `Page`.
///
/// It has no lock of its own: `Keyspace` holds its lock during every call. Separators are as short as they
/// can be; pages split at the middle of their bytes, but at the right edge of the tree a full page stays
/// full. A page less than a quarter full is merged with a neighbour under the same parent where both fit.
@safe final class KeyTree {
    /// A page on the way down, and which child was taken (-1 the leftmost; for the leaf, the slot).
    struct Step {
        var page: Page
        var index: Int
    }

    let pool = PagePool()
    private(set) var root: Page
    /// Keys in the tree.
    private(set) var count = 0
    private(set) var path: [Step] = []

    static let depthMax = 16
    static let mergeBytes = Page.size / 4

    init() {
        root = pool.take()
        unsafe root.reset(isLeaf: true, prefix: UnsafeRawBufferPointer(start: nil, count: 0))
        path.reserveCapacity(KeyTree.depthMax)
    }

    deinit { freeKeys(below: root) }

    private func freeKeys(below page: Page) {
        if !page.isLeaf { for index in -1..<page.count { freeKeys(below: page.child(index)) } }
        for index in 0..<page.count where page.suffixSize(index) == Page.outside {
            unsafe pool.freeKey(page.outsideKey(index))
        }
    }

    /// The payload of `key`; valid until the tree changes.
    func find(_ key: UnsafeRawBufferPointer) -> Payload? {
        var page = root
        while !page.isLeaf {
            let (index, isFound) = unsafe page.search(
                UnsafeRawBufferPointer(rebasing: key[page.prefixSize...]))
            page = page.child(isFound ? index : index - 1)
        }
        let (index, isFound) = unsafe page.search(UnsafeRawBufferPointer(rebasing: key[page.prefixSize...]))
        return isFound ? unsafe Payload(page.base + page.cellOffset(index)) : nil
    }

    /// The payload of `key`, which is put in with an undefined payload where missing.
    func findOrInsert(_ key: UnsafeRawBufferPointer) -> (payload: Payload, isNew: Bool) {
        // `KeyspaceWrite.put` takes no empty key, and the length of a request has 32 bits.
        invariant(
            key.count > 0 && key.count <= Int(UInt32.max),
            "A key of the index must have between 1 byte and 4 GiB, but has \(key.count).")
        while true {
            let isFound = unsafe descend(key)
            let step = path[path.count - 1]
            let page = step.page
            if isFound { return (unsafe Payload(page.base + page.cellOffset(step.index)), false) }
            let suffix = unsafe UnsafeRawBufferPointer(rebasing: key[page.prefixSize...])
            if hasRoom(page, keyBytes: suffix.count) {
                let cell = unsafe insert(suffix, of: key, into: page, at: step.index)
                count += 1
                return (unsafe Payload(page.base + cell), true)
            }
            unsafe split(level: path.count - 1, adding: key)
        }
    }

    /// The leaf of the key that `findOrInsert` was asked for last, and the end of the keys it may hold.
    var lastInsertion: (leaf: Page, end: [UInt8]?) {
        (path[path.count - 1].page, fences(level: path.count - 1).high)
    }

    /// Inserts `key`, which is above all others, into the last leaf. Returns nil when that is full.
    func append(_ key: UnsafeRawBufferPointer, to leaf: Page) -> Payload? {
        let suffix = unsafe UnsafeRawBufferPointer(rebasing: key[leaf.prefixSize...])
        guard leaf.freeBytes >= Page.slotSize + Page.leafPayload + KeyTree.inlineBytes(suffix.count) else {
            return nil
        }
        let cell = unsafe insert(suffix, of: key, into: leaf, at: leaf.count)
        count += 1
        return unsafe Payload(leaf.base + cell)
    }

    /// Removes `key`, and returns whether it existed. The caller frees what its payload refers to.
    @discardableResult
    func remove(_ key: UnsafeRawBufferPointer) -> Bool {
        guard unsafe descend(key) else { return false }
        let step = path[path.count - 1]
        removeSlot(step.index, of: step.page)
        count -= 1
        guard step.page.usedBytes < KeyTree.mergeBytes else { return true }
        // Each merge gives the pages on the way to the key other neighbours.
        while (1..<path.count).reversed().contains(where: mergeIfSparse) {
            while !root.isLeaf, root.count == 0 {
                let child = root.leftmost
                pool.giveBack(root)
                root = child
            }
            _ = unsafe descend(key)
        }
        return true
    }

    /// Fills `path` down to the leaf of `key`; answers whether it is there. The last index is its slot.
    func descend(_ key: UnsafeRawBufferPointer) -> Bool {
        path.removeAll(keepingCapacity: true)
        var page = root
        while true {
            let (index, isFound) = unsafe page.search(
                UnsafeRawBufferPointer(rebasing: key[page.prefixSize...]))
            if page.isLeaf {
                path.append(Step(page: page, index: index))
                return isFound
            }
            let child = isFound ? index : index - 1
            path.append(Step(page: page, index: child))
            page = page.child(child)
        }
    }

    static func inlineBytes(_ suffixBytes: Int) -> Int {
        suffixBytes <= Page.inlineMax ? suffixBytes : Page.outsideSize
    }

    /// Whether a key with a suffix of that size fits. If the dead bytes of the page are needed for that, the
    /// page is rebuilt without them.
    private func hasRoom(_ page: Page, keyBytes: Int) -> Bool {
        let needed = Page.slotSize + page.payloadSize + KeyTree.inlineBytes(keyBytes)
        if page.freeBytes >= needed { return true }
        guard page.freeBytes + page.deadBytes >= needed else { return false }
        let scratch = pool.take()
        unsafe scratch.reset(isLeaf: page.isLeaf, prefix: page.prefix)
        if !page.isLeaf { scratch.leftmost = page.leftmost }
        copy(0..<page.count, of: page, to: scratch)
        (scratch.liveCount, scratch.newest) = (page.liveCount, page.newest)
        unsafe memcpy(page.base, scratch.base, Page.size)
        pool.giveBack(scratch)
        return true
    }

    /// Makes the slot and cell of a new key, payload undefined; answers the cell's offset.
    private func insert(
        _ suffix: UnsafeRawBufferPointer, of key: UnsafeRawBufferPointer, into page: Page, at index: Int
    ) -> Int {
        let none = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
        let head = unsafe Page.head(of: suffix)
        if suffix.count <= Page.inlineMax {
            let size = suffix.count
            let cell = page.insertSlot(index, head: head, size: UInt16(size), keyBytes: size)
            if let source = suffix.baseAddress {
                unsafe memcpy(page.base + cell + page.payloadSize, source, size)
            }
            return cell
        }
        let cell = page.insertSlot(index, head: head, size: Page.outside, keyBytes: Page.outsideSize)
        let copy = unsafe pool.copyKey(key, none)
        unsafe page.store(cell + page.payloadSize, UnsafeRawPointer(copy.baseAddress))
        page.store(cell + page.payloadSize + 8, UInt32(copy.count))
        return cell
    }

    func removeSlot(_ index: Int, of page: Page) {
        if page.suffixSize(index) == Page.outside { unsafe pool.freeKey(page.outsideKey(index)) }
        page.removeSlot(index)
    }

    /// Appends slots of one page to another of the same kind. Keys that lie outside then belong to the other
    /// page. The target's prefix may be longer or shorter than the source's.
    func copy(_ range: Range<Int>, of source: Page, to target: Page) {
        let (old, new) = (source.prefixSize, target.prefixSize)
        for index in range {
            var size = source.suffixSize(index)
            // A shorter prefix gives some of the old one back to the suffix, a longer one takes some.
            let kept = unsafe UnsafeRawBufferPointer(rebasing: source.prefix[min(new, old)...])
            let suffix = unsafe source.suffix(index)
            let rest = unsafe UnsafeRawBufferPointer(rebasing: suffix[max(0, new - old)...])
            let keyBytes = kept.count + rest.count
            let isOutside = size == Page.outside || keyBytes > Page.inlineMax
            if !isOutside { size = UInt16(keyBytes) }
            let head = unsafe KeyTree.head(kept, rest)
            let cell = target.insertSlot(
                target.count, head: head, size: isOutside ? Page.outside : size,
                keyBytes: isOutside ? Page.outsideSize : keyBytes)
            unsafe memcpy(target.base + cell, source.base + source.cellOffset(index), source.payloadSize)
            let place = cell + target.payloadSize
            if !isOutside {
                if let bytes = kept.baseAddress { unsafe memcpy(target.base + place, bytes, kept.count) }
                if let bytes = rest.baseAddress {
                    unsafe memcpy(target.base + place + kept.count, bytes, rest.count)
                }
            } else {
                let key =
                    unsafe source.suffixSize(index) == Page.outside
                    ? source.outsideKey(index)
                    : unsafe UnsafeRawBufferPointer(pool.copyKey(source.prefix, suffix))
                unsafe target.store(place, key.baseAddress)
                target.store(place + 8, UInt32(key.count))
            }
        }
    }

    private static func head(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer) -> UInt32 {
        if first.count == 0 { return unsafe Page.head(of: second) }
        if first.count >= 4 { return unsafe Page.head(of: first) }
        let shift = UInt32(8 * first.count)
        return unsafe Page.head(of: first) | Page.head(of: second) >> shift
    }
}

// Methods that change the shape of the tree.
extension KeyTree {
    static func fullKey(_ page: Page, _ index: Int) -> [UInt8] {
        unsafe [UInt8](page.prefix) + [UInt8](page.suffix(index))
    }

    /// The separators around the page at `level` of the path: keys k of the page have low <= k < high.
    func fences(level: Int) -> (low: [UInt8]?, high: [UInt8]?) {
        var (low, high): ([UInt8]?, [UInt8]?) = (nil, nil)
        for step in path[..<level].reversed() {
            if low == nil, step.index >= 0 { low = KeyTree.fullKey(step.page, step.index) }
            if high == nil, step.index + 1 < step.page.count {
                high = KeyTree.fullKey(step.page, step.index + 1)
            }
            if low != nil, high != nil { break }
        }
        return (low, high)
    }

    static func sharedPrefix(_ a: [UInt8], _ b: [UInt8]) -> Int {
        var size = 0
        while size < a.count, size < b.count, a[size] == b[size] { size += 1 }
        return size
    }

    /// The prefix a page between these fences may leave out of its keys.
    static func prefix(_ low: [UInt8]?, _ high: [UInt8]?) -> [UInt8] {
        guard let low, let high else { return [] }
        return Array(low[..<min(sharedPrefix(low, high), Page.prefixMax)])
    }

    func makePage(isLeaf: Bool, prefix: [UInt8]) -> Page {
        let page = pool.take()
        unsafe prefix.withUnsafeBytes { unsafe page.reset(isLeaf: isLeaf, prefix: $0) }
        return page
    }

    /// Splits the page at `level` of the path, or its parent first when that has no room for one more
    /// separator. The path is no longer valid then, and the caller descends again.
    private func split(level: Int, adding key: UnsafeRawBufferPointer) {
        let step = path[level]
        let page = step.page
        let (low, high) = fences(level: level)
        // If the keys come in order, the page stays full, and the next one begins empty.
        let isAppend = page.isLeaf && step.index == page.count && mayGainPrefix(page)
        let middle = isAppend ? page.count : middleSlot(of: page)
        let separator: [UInt8]
        if isAppend {
            let new = unsafe [UInt8](key)
            separator = KeyTree.appendSeparator(page, new, isOpen: high == nil)
        } else if page.isLeaf {
            let (last, first) = (KeyTree.fullKey(page, middle - 1), KeyTree.fullKey(page, middle))
            separator = Array(first[...KeyTree.sharedPrefix(last, first)])
        } else {
            separator = KeyTree.fullKey(page, middle)
        }
        if level > 0 {
            let parent = path[level - 1].page
            guard hasRoom(parent, keyBytes: separator.count - parent.prefixSize) else {
                return unsafe split(level: level - 1, adding: key)
            }
        }
        let left = makePage(isLeaf: page.isLeaf, prefix: KeyTree.prefix(low, separator))
        let right = makePage(isLeaf: page.isLeaf, prefix: KeyTree.prefix(separator, high))
        copy(0..<middle, of: page, to: left)
        if page.isLeaf {
            copy(middle..<page.count, of: page, to: right)
        } else {
            left.leftmost = page.leftmost
            right.leftmost = page.child(middle)
            copy(middle + 1..<page.count, of: page, to: right)
            if page.suffixSize(middle) == Page.outside { unsafe pool.freeKey(page.outsideKey(middle)) }
        }
        left.summarize()
        right.summarize()
        pool.giveBack(page)
        replaceChild(level: level, by: left, separator, right)
    }

    /// Whether a full page stays one when its keys share more than before. Each key in it then gives up what
    /// the prefix gains; where all lie outside, nothing does:
    ///
    /// 1. A leaf is full of 90 keys of 600 bytes, of which it holds 12 each.
    /// 2. One more comes behind them, so the leaf is to keep them all, and to hold their prefix of 512 bytes.
    private func mayGainPrefix(_ page: Page) -> Bool {
        page.freeBytes + page.deadBytes >= Page.prefixMax
            || (0..<page.count).contains { page.suffixSize($0) != Page.outside }
    }

    /// What ends a leaf that is full when a key comes behind all of its own.
    ///
    /// The last page of the tree (`isOpen`) has no upper fence and therefore no prefix. It is given one:
    /// the end of the keys that begin as all of its own and the new one do. It then keeps them without their
    /// prefix, takes more of the kind, and whatever comes behind goes to a new last page.
    private static func appendSeparator(_ page: Page, _ new: [UInt8], isOpen: Bool) -> [UInt8] {
        if isOpen {
            var shared = new[..<sharedPrefix(fullKey(page, 0), new)]
            while shared.last == 0xff { shared.removeLast() }
            if let last = shared.popLast() { return shared + [last + 1] }
        }
        return Array(new[...sharedPrefix(fullKey(page, page.count - 1), new)])
    }

    /// Where to cut: the slot before which about half of the bytes lie, at least one on each side.
    private func middleSlot(of page: Page) -> Int {
        let half = page.usedBytes / 2
        var (bytes, slot) = (0, 0)
        while slot < page.count - 1, bytes < half {
            bytes += page.cellSize(slot) + Page.slotSize
            slot += 1
        }
        return max(1, slot)
    }

    /// Replaces the page at `level` by two. The parent has room for that.
    private func replaceChild(level: Int, by left: Page, _ separator: [UInt8], _ right: Page) {
        if level == 0 {
            root = makePage(isLeaf: false, prefix: [])
            root.leftmost = left
            addSeparator(separator, right, to: root, at: 0)
            root.summarize()
        } else {
            let step = path[level - 1]
            setChild(step.index, of: step.page, to: left)
            addSeparator(separator, right, to: step.page, at: step.index + 1)
        }
    }

    func setChild(_ index: Int, of page: Page, to child: Page) {
        if index < 0 { page.leftmost = child } else { unsafe page.store(page.cellOffset(index), child.base) }
    }

    func addSeparator(_ key: [UInt8], _ child: Page, to page: Page, at index: Int) {
        unsafe key.withUnsafeBytes { key in
            let suffix = unsafe UnsafeRawBufferPointer(rebasing: key[page.prefixSize...])
            let cell = unsafe insert(suffix, of: key, into: page, at: index)
            unsafe page.store(cell, child.base)
        }
    }
}
