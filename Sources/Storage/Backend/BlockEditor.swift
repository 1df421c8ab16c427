import CLMDB
import CPlatform

/// Applies `RecordEdits` to the blocks of bucket `key`.
///
/// It works run by run: it takes neighbouring blocks out of LMDB, edits their records, and writes these as
/// new blocks between the same floor and bound. A record that stays keeps its checksum, so damage is never
/// made to look sound.
@safe struct BlockEditor: ~Copyable {
    private typealias Edits = ArraySlice<RecordEdits.Edit>

    private let tree: Tree
    private(set) var ledger: Ledger
    private(set) var removed: [RemovedRecords.Record] = []
    /// The run. Its bytes are those of the edits, or copies in `arena`: LMDB may reuse what was taken out.
    private var records: [StoredRecord] = unsafe []
    private var floor = unsafe UnsafeRawBufferPointer.empty
    private var bound = unsafe UnsafeRawBufferPointer.empty
    private var arena = Arena()
    private var writtenSinceYield = 0

    /// Records after which other threads may run: some 100 us.
    private static let yieldRecords = 128

    init(_ tree: consuming Tree, ledger: Ledger) {
        self.tree = tree
        self.ledger = ledger
    }

    mutating func apply(_ all: RecordEdits) throws(BackendError) {
        defer { withExtendedLifetime(all) {} }
        var rest = unsafe all.edits[...]
        while unsafe !rest.isEmpty {
            var end = unsafe rest.startIndex + 1
            while unsafe end < rest.endIndex && rest[end - 1].key.order(to: rest[end].key) < 0 { end += 1 }
            var ascending = unsafe rest[..<end]
            while unsafe !ascending.isEmpty { try unsafe rewriteRun(&ascending) }
            unsafe rest = rest[end...]
        }
    }

    /// Applies the first edits, as far as they concern blocks that follow each other.
    private mutating func rewriteRun(_ edits: inout Edits) throws(BackendError) {
        unsafe records.removeAll(keepingCapacity: true)
        arena = Arena()
        if let first = try unsafe block(from: edits[edits.startIndex].key) {
            unsafe floor = arena.copy(first.floor)
            unsafe bound = floor
            while unsafe !edits.isEmpty, let next = try unsafe blockAbove(),
                unsafe next.covers(edits[edits.startIndex].key)
            {
                try unsafe take(next, &edits)
            }
            if unsafe !edits.isEmpty, unsafe isLast(bound) { unsafe append(&edits) }
            try joinNeighbours()
        } else {
            unsafe floor = ledger.bound.withUnsafeBytes { unsafe arena.copy($0) }
            unsafe bound = floor
            unsafe append(&edits)
            if unsafe records.isEmpty { return }
            // The last block stays as it is if it would end there in any case.
            if let last = try unsafe blockBelow(),
                unsafe Packing.firstCount(of: (Self.shares(of: last) + shares)[...]) != last.count
            {
                try unsafe prepend(last)
            }
        }
        try write()
    }

    /// Keeps blocks from which records were deleted from getting ever emptier.
    private mutating func joinNeighbours() throws(BackendError) {
        if let below = try unsafe blockBelow(),
            unsafe isWorthJoining(below, making: Self.shares(of: below) + shares)
        {
            try unsafe prepend(below)
        }
        if let above = try unsafe blockAbove(),
            unsafe isWorthJoining(above, making: shares + Self.shares(of: above))
        {
            var none = unsafe Edits()
            try unsafe take(above, &none)
        }
    }

    private func isWorthJoining(_ block: Block, making joined: [Int]) -> Bool {
        unsafe Packing.isWorthJoining(
            block.bytes.count, joined: Packing.pages(of: joined), alone: Packing.pages(of: shares))
    }

    private var shares: [Int] { unsafe records.map { unsafe Block.share(of: $0) } }

    private static func shares(of block: Block) -> [Int] {
        unsafe (0..<block.count).map { unsafe Block.share(of: block[$0]) }
    }

    private func isLast(_ bound: UnsafeRawBufferPointer) -> Bool { unsafe bound.elementsEqual(ledger.bound) }

    /// The block that covers the key; nil if the key is above all.
    private func block(from key: UnsafeRawBufferPointer) throws(BackendError) -> Block? {
        if unsafe ledger.bound.withUnsafeBytes({ unsafe key.order(to: $0) > 0 }) { return nil }
        return try unsafe tree.soundBlock(tree.step(MDB_SET_RANGE, from: key)) { unsafe $0.covers(key) }
    }

    private func blockAbove() throws(BackendError) -> Block? {
        if unsafe isLast(bound) { return nil }
        var found = try unsafe bound.isEmpty ? tree.step(MDB_FIRST) : tree.step(MDB_SET_RANGE, from: bound)
        // At the beginning of a run the block below is still there.
        if unsafe found?.key.elementsEqual(bound) == true { unsafe found = try tree.step(MDB_NEXT) }
        return try unsafe tree.soundBlock(found) { unsafe $0.floor.elementsEqual(bound) }
    }

    private func blockBelow() throws(BackendError) -> Block? {
        if unsafe floor.isEmpty { return nil }
        return try unsafe tree.soundBlock(tree.step(MDB_SET_KEY, from: floor)) { _ in true }
    }

    /// Adds the block above to the run, with the edits that it covers.
    private mutating func take(_ block: Block, _ edits: inout Edits) throws(BackendError) {
        for index in unsafe 0..<block.count {
            let record = unsafe block[index]
            var isReplaced = false
            while let edit = unsafe edits.first, unsafe edit.key.order(to: record.key) <= 0 {
                isReplaced = unsafe edit.key.elementsEqual(record.key)
                unsafe add(edits.removeFirst())
            }
            if isReplaced {
                unsafe ledger[.key].remove(record.checksum)
                unsafe removed.append(
                    .init(key: Array(record.key), valueSize: record.value.count, checksum: record.checksum))
            } else {
                unsafe records.append(copy(record))
            }
        }
        while let edit = unsafe edits.first, unsafe edit.key.order(to: block.bound) <= 0 {
            unsafe add(edits.removeFirst())
        }
        unsafe bound = arena.copy(block.bound)
        try unsafe tree.verifyPages(of: block)
        try unsafe tree.delete(bound)
    }

    /// Adds the block below to the run.
    private mutating func prepend(_ block: Block) throws(BackendError) {
        unsafe records.insert(contentsOf: (0..<block.count).map { unsafe copy(block[$0]) }, at: 0)
        let key = unsafe floor
        unsafe floor = arena.copy(block.floor)
        try unsafe tree.verifyPages(of: block)
        try unsafe tree.delete(key)
    }

    /// Adds edits whose keys are above all blocks to the run, which is the last.
    private mutating func append(_ edits: inout Edits) {
        let count = unsafe records.count
        while let edit = unsafe edits.popFirst() { unsafe add(edit) }
        guard unsafe records.count > count else { return }
        unsafe bound = records[records.count - 1].key
        ledger.bound = unsafe Array(bound)
    }

    private mutating func add(_ edit: RecordEdits.Edit) {
        guard let value = unsafe edit.value else { return }
        let checksum = unsafe StoredRecord.checksum(.key, edit.key, value)
        unsafe records.append(StoredRecord(key: edit.key, value: value, checksum: checksum))
        ledger[.key].add(checksum)
    }

    private func copy(_ record: StoredRecord) -> StoredRecord {
        unsafe StoredRecord(
            key: arena.copy(record.key), value: arena.copy(record.value), checksum: record.checksum)
    }

    /// Writes the run as blocks; as one without records if it has none.
    private mutating func write() throws(BackendError) {
        let (shares, isAppending) = unsafe (shares, isLast(bound))
        var (start, floor) = unsafe (0, floor)
        repeat {
            let end = start + Packing.firstCount(of: shares[start...])
            let bound = unsafe end == shares.count ? self.bound : records[end - 1].key
            let size = shares[start..<end].reduce(Block.headerSize + floor.count, +)
            let target = try unsafe tree.reserve(size, under: bound, isAppending: isAppending)
            unsafe Block.write(records[start..<end], floor: floor, bound: bound, to: target)
            writtenSinceYield += end - start
            if writtenSinceYield >= Self.yieldRecords {
                writtenSinceYield = 0
                platform_thread_yield()
            }
            unsafe (start, floor) = (end, bound)
        } while start < shares.count
    }
}
