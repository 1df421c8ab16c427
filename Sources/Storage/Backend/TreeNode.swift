/// A node of a branch or a leaf of LMDB. `FileCheck` has the layout.
struct TreeNode {
    /// A value that lies in its leaf follows the key.
    let key: Range<Int>
    let valueSize: Int
    /// The child of a branch, or the first page of a large value.
    let page: UInt64?

    /// Returns nil if the node reaches out of its page. All offsets are those of `bytes`.
    @inline(__always) init?(at start: Int, in bytes: UnsafeRawBufferPointer, pageEnd: Int, isBranch: Bool) {
        guard start + 8 <= pageEnd else { return nil }
        let head = unsafe bytes.number(at: start, UInt64.self)
        let (end, isLarge) = (start + 8 + Int(head >> 48), !isBranch && head >> 32 & 1 == 1)
        (key, valueSize) = (start + 8..<end, isBranch ? 0 : Int(head & 0xffff_ffff))
        guard end + (isLarge ? 8 : valueSize) <= pageEnd else { return nil }
        page = unsafe isLarge ? bytes.number(at: end, UInt64.self) : isBranch ? head & 0xffff_ffff_ffff : nil
    }
}
