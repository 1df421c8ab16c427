import Invariants

/// The place for keys that come in order, each above all others in the tree: the leaf that has the last one.
/// Only one key in some seventy, when the leaf is full, needs a descent.
@safe struct TreeEdge {
    fileprivate var leaf: Page?
    /// The end of the keys that the leaf may have, or nil.
    fileprivate var end: [UInt8]?
}

extension KeyTree {
    /// Puts in a key that is above all there are; its payload is undefined, and valid until the tree changes.
    /// Nothing else may have changed the tree since `edge` was new.
    func append(_ key: UnsafeRawBufferPointer, at edge: inout TreeEdge) -> Payload {
        if let leaf = edge.leaf, unsafe isBelow(edge.end, key),
            let payload = unsafe append(key, to: leaf)
        {
            return payload
        }
        let (payload, isNew) = unsafe findOrInsert(key)
        invariant(isNew, "While the index was built, a key came twice or not in ascending order.")
        (edge.leaf, edge.end) = lastInsertion
        return payload
    }

    private func isBelow(_ end: [UInt8]?, _ key: UnsafeRawBufferPointer) -> Bool {
        guard let end else { return true }
        return unsafe end.withUnsafeBytes { unsafe compareBytes(key, $0) < 0 }
    }
}
