// Plain records lie in smaller blocks than compressed ones, and leave up to a quarter of their pages unused.
// The quota has to count that padding, or what fits a member with compression would not fit a restore or a
// member without. The `Ledger` has no place for it, so it is estimated when a file is opened, and each commit
// adds its exact change.

import CLMDB

extension Block {
    /// The bytes that the records would take in plain blocks, beyond what `savedSize` accounts for.
    var padding: Int {
        guard unsafe isCompressed else { return 0 }
        let shares = unsafe (0..<count).map { unsafe Self.slotSize + key($0).count + plainSize(ofValue: $0) }
        return unsafe Packing.fileSize(of: shares) - Self.room(for: plainSize)
    }
}

extension ReadTransaction {
    /// So many blocks give the size of a database to about one percent. Each may be a read of the disk.
    private static let sampleCount = 256

    /// The sum of `Block.padding`, from evenly spaced blocks. Damaged ones are left for their readers to
    /// find.
    func estimatePadding() throws(BackendError) -> Int {
        let tree = try unsafe Tree(.key, of: generation, in: handle.transaction)
        var statistics = MDB_stat()
        try check("mdb_stat", unsafe mdb_stat(handle.transaction, generation.handle(of: .key), &statistics))
        let count = statistics.ms_entries
        let spacing = count / Self.sampleCount + 1
        var sum = 0
        for place in 0..<max(count, 0) {
            guard let node = try unsafe tree.step(place == 0 ? MDB_FIRST : MDB_NEXT) else { break }
            guard place % spacing == 0, let block = unsafe Block(node.value, bound: node.key),
                unsafe block.hasSoundHead
            else { continue }
            sum += unsafe block.padding * min(spacing, count - place)
        }
        return sum
    }
}
