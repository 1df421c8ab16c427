import TestSupport
import Testing

@testable import Bolt

/// What bbolt relies on when it changes a tree, beyond what a reader needs: node.go, `rebalance` and `spill`.
@Suite struct TreeShapeTests {
    /// Revisions are keys of 17 bytes, of which a branch of 4096 bytes takes 123.
    @Test func `a tree of etcd's pages is sound at each number of leaves, and around the third level`() throws
    {
        for leaves in Array(1...400) + Array(15_128...15_132) + Array(15_252...15_255) {
            try check(leaves: leaves, keySize: 17, pageSize: 4096)
        }
    }

    /// A branch takes two, three or four of these keys, which gives up to nine levels.
    @Test(arguments: [300, 140, 100]) func `a deep tree is sound at each number of leaves`(keySize: Int)
        throws
    {
        for leaves in 1...400 { try check(leaves: leaves, keySize: keySize, pageSize: 512) }
    }

    private func check(leaves: Int, keySize: Int, pageSize: Int) throws {
        // Two records fill a leaf.
        let value = [UInt8](repeating: 2, count: pageSize / 3)
        let tail = [UInt8](repeating: 1, count: keySize - 2)
        let records = (0..<2 * leaves).map {
            Pair(key: [UInt8($0 >> 8), UInt8($0 & 255)] + tail, value: value)
        }
        let scratch = Scratch()
        let path = scratch.file("db")
        _ = try write([("key", records)], to: path, pageSize: pageSize)
        let file = try BoltFile(path: path)
        let statistics = file.check { Issue.record("\(leaves) leaves: \($0)") }
        #expect(statistics.freePages == 0 && statistics.keys == UInt64(records.count))

        var level = [try file.page(file.buckets()[0].root, reference: 0)]
        while level.contains(where: \.isBranch) {
            try #require(level.allSatisfy { $0.isBranch && $0.count >= 2 }, "\(leaves) leaves")
            level = try level.flatMap { branch in
                let children = try (0..<branch.count).map {
                    try file.page(branch.child($0).number, reference: 0)
                }
                // A node finds its place in its parent by its first key.
                let keys = children.indices.map { branch.bytes[branch.key($0)] }
                try #require(children.map { $0.bytes[$0.key(0)] } == keys, "\(leaves) leaves")
                return children
            }
        }
        #expect(level.count == leaves)
    }
}
