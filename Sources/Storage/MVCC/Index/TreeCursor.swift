/// A walk over the leaves of the key tree in key order; valid until the tree changes.
@safe struct TreeCursor {
    private let tree: KeyTree
    private var path: [KeyTree.Step] = []

    /// Stands before the first key that is not below `key`.
    init(_ tree: KeyTree, from key: UnsafeRawBufferPointer) {
        self.tree = tree
        // A tree of many millions of keys is no deeper.
        path.reserveCapacity(6)
        var page = tree.root
        while true {
            let (index, isFound) = unsafe page.search(
                UnsafeRawBufferPointer(rebasing: key[page.prefixSize...]))
            if page.isLeaf {
                path.append(KeyTree.Step(page: page, index: index))
                return
            }
            let child = isFound ? index : index - 1
            path.append(KeyTree.Step(page: page, index: child))
            page = page.child(child)
        }
    }

    /// The leaf and the slots of it that lie ahead; nil at the end. `slots` may be empty. Behind this leaf,
    /// pages for which `isPassed` is true are left out with all below them.
    @inline(__always) mutating func nextLeaf(
        passing isPassed: (Page) -> Bool = { _ in false }
    ) -> (page: Page, slots: Range<Int>)? {
        guard let last = path.popLast() else { return nil }
        while let step = path.popLast() {
            guard step.index + 1 < step.page.count else { continue }
            path.append(KeyTree.Step(page: step.page, index: step.index + 1))
            let page = step.page.child(step.index + 1)
            if isPassed(page) { continue }
            // The leftmost child has the place -1.
            path.append(KeyTree.Step(page: page, index: page.isLeaf ? 0 : -2))
            if page.isLeaf { break }
        }
        return (last.page, last.index..<last.page.count)
    }
}

extension Page {
    /// The payload of a leaf's slot.
    @inline(__always) func payload(_ index: Int) -> Payload { unsafe Payload(base + cellOffset(index)) }

    /// How many of the page's slots lie below `end`.
    func count(below end: UnsafeRawBufferPointer) -> Int {
        let prefix = unsafe self.prefix
        let shared = unsafe UnsafeRawBufferPointer(rebasing: end[..<min(end.count, prefix.count)])
        let order = unsafe compareBytes(shared, prefix)
        if order != 0 { return order < 0 ? 0 : count }
        return unsafe search(UnsafeRawBufferPointer(rebasing: end[prefix.count...])).index
    }

    /// The same for an end that may be open.
    @inline(__always) func count(below end: [UInt8]?) -> Int {
        guard let end else { return count }
        return unsafe end.withUnsafeBytes { unsafe count(below: $0) }
    }

    /// Appends the whole key of a slot.
    func appendKey(_ index: Int, to bytes: inout [UInt8]) {
        unsafe bytes.append(contentsOf: prefix)
        unsafe bytes.append(contentsOf: suffix(index))
    }
}
