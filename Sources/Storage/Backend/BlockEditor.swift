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
    private let setting: ValueCompression?
    /// That of the run. What was compressed stays so without the setting, or a compaction could make the file
    /// several times as large.
    private var compression: ValueCompression?
    private(set) var ledger: Ledger
    /// The change of the sum of `Block.padding`.
    private(set) var padding = 0
    /// The size of the largest block that was written.
    private(set) var largestBlock = 0
    private(set) var writtenPages = 0
    private(set) var removed: [RemovedRecords.Record] = []
    /// The run. Its bytes are those of the edits, or copies in `arena`: LMDB may reuse what was taken out.
    private var records: [StoredRecord] = unsafe []
    private var floor = unsafe UnsafeRawBufferPointer.empty
    private var bound = unsafe UnsafeRawBufferPointer.empty
    private var arena = Arena()
    /// Whether the run has a value that fails its checksum. It stays plain then, because a seal would vouch
    /// for that value.
    private var hasDamage = false
    /// Its buffers serve all runs.
    private var compressor: BlockCompressor?
    private var writtenSinceYield = 0

    /// Records after which other threads may run: some 100 us.
    private static let yieldRecords = 128
    /// A run takes no further block when it has copied so many bytes.
    private static let runSizeMax = 512 << 10

    init(_ tree: consuming Tree, ledger: Ledger, compression: ValueCompression?) {
        setting = compression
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
        (arena, compression, hasDamage) = (Arena(), setting, false)
        if let first = try unsafe block(from: edits[edits.startIndex].key) {
            if let kept = unsafe Self.keptRecords(of: first, under: edits) {
                return try unsafe thin(first, to: kept, &edits)
            }
            unsafe floor = arena.copy(first.floor)
            unsafe bound = floor
            while unsafe !edits.isEmpty, arena.size < Self.runSizeMax, let next = try unsafe blockAbove(),
                unsafe next.covers(edits[edits.startIndex].key),
                unsafe Self.keptRecords(of: next, under: edits) == nil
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
            if let last = try unsafe blockBelow(), unsafe isContinued(last) { try unsafe prepend(last) }
        }
        try write()
    }

    /// The records that the edits leave of a compressed block; nil unless they only delete, and these records
    /// need not be compressed anew.
    private static func keptRecords(of block: Block, under edits: Edits) -> [Int]? {
        guard unsafe block.isCompressed else { return nil }
        var (kept, rest) = unsafe ([Int](), edits.prefix { unsafe $0.key.order(to: block.bound) <= 0 })
        guard unsafe rest.allSatisfy({ unsafe $0.value == nil }) else { return nil }
        for index in unsafe 0..<block.count {
            let key = unsafe block.key(index)
            unsafe rest = rest.drop { unsafe $0.key.order(to: key) < 0 }
            if unsafe rest.first?.key.order(to: key) != 0 { kept.append(index) }
        }
        return unsafe BlockCompressor.mayKeep(kept, of: block) ? kept : nil
    }

    /// Writes a block again with only these of its records, and takes the edits that it covers.
    private mutating func thin(_ block: Block, to kept: [Int], _ edits: inout Edits) throws(BackendError) {
        unsafe edits = edits.drop { unsafe $0.key.order(to: block.bound) <= 0 }
        for index in unsafe 0..<block.count where !kept.contains(index) { unsafe remove(index, of: block) }
        unsafe records = kept.map { unsafe copy(block[$0]) }
        let plainSizes = kept.map { unsafe block.plainSize(ofValue: $0) }
        unsafe (floor, bound) = (arena.copy(block.floor), arena.copy(block.bound))
        try unsafe delete(block, under: bound)
        try unsafe store(records[...], plainSizes: plainSizes, floor: floor, bound: bound)
    }

    private mutating func remove(_ index: Int, of block: Block) {
        let (record, size) = unsafe (block[index], block.plainSize(ofValue: index))
        unsafe ledger[.key].remove(record.checksum)
        unsafe removed.append(.init(key: Array(record.key), valueSize: size, checksum: record.checksum))
    }

    /// The last block stays as it is if it would end there in any case.
    private func isContinued(_ last: Block) -> Bool {
        if unsafe last.isCompressed { return unsafe compression != nil && BlockCompressor.isUnfinished(last) }
        // Records that come one by one may save a page only together.
        if isCompressible, unsafe BlockCompressor.isShort(last) { return true }
        return unsafe Packing.firstCount(of: (Self.shares(of: last) + shares)[...]) != last.count
    }

    private var isCompressible: Bool { unsafe !hasDamage && compression?.covers(anyOf: records) == true }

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
        if unsafe block.isCompressed { return unsafe isCompressible && BlockCompressor.isShort(block) }
        return unsafe Packing.isWorthJoining(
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
        let expander = unsafe block.isCompressed ? ValueExpander() : nil
        for index in unsafe 0..<block.count {
            let record = unsafe block[index]
            var isReplaced = false
            while let edit = unsafe edits.first, unsafe edit.key.order(to: record.key) <= 0 {
                isReplaced = unsafe edit.key.elementsEqual(record.key)
                unsafe add(edits.removeFirst())
            }
            if isReplaced {
                unsafe remove(index, of: block)
            } else {
                try unsafe records.append(copy(index, of: block, expander))
            }
        }
        while let edit = unsafe edits.first, unsafe edit.key.order(to: block.bound) <= 0 {
            unsafe add(edits.removeFirst())
        }
        unsafe bound = arena.copy(block.bound)
        try unsafe delete(block, under: bound)
    }

    /// Adds the block below to the run.
    private mutating func prepend(_ block: Block) throws(BackendError) {
        let expander = unsafe block.isCompressed ? ValueExpander() : nil
        let copies = try unsafe (0..<block.count).map { (index) throws(BackendError) in
            try unsafe copy(index, of: block, expander)
        }
        unsafe records.insert(contentsOf: copies, at: 0)
        let key = unsafe floor
        unsafe floor = arena.copy(block.floor)
        try unsafe delete(block, under: key)
    }

    /// `key` is a copy of the block's bound.
    private mutating func delete(_ block: Block, under key: UnsafeRawBufferPointer) throws(BackendError) {
        try unsafe tree.verifyPages(of: block)
        ledger.savedSize -= unsafe block.savedSize
        padding -= unsafe block.padding
        if unsafe block.isCompressed { compression = setting ?? ValueCompression() }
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

    private mutating func copy(_ index: Int, of block: Block, _ expander: ValueExpander?) throws(BackendError)
        -> StoredRecord
    {
        var record = unsafe block[index]
        if let plain = unsafe expander?.soundRecord(index, of: block) { return unsafe copy(plain) }
        if let expander {
            // A damaged value that cannot be expanded must not keep its neighbours from being deleted.
            let likely = try unsafe expander.hold(
                tree.generation.damagedValue(index, of: block, accepts: true).likely)
            unsafe record = StoredRecord(key: record.key, value: likely, checksum: record.checksum)
        }
        if unsafe !record.isSound(in: .key) { hasDamage = true }
        return unsafe copy(record)
    }

    private func copy(_ record: StoredRecord) -> StoredRecord {
        unsafe StoredRecord(
            key: arena.copy(record.key), value: arena.copy(record.value), checksum: record.checksum)
    }

    /// Writes the run as blocks; as one without records if it has none.
    private mutating func write() throws(BackendError) {
        let (shares, isCompressible) = (shares, isCompressible)
        if isCompressible, compressor == nil { compressor = compression.map(BlockCompressor.init) }
        var (start, floor) = unsafe (0, floor)
        // Records are tried only once, even if they then make several plain blocks.
        var (tried, failures) = (0, 0)
        repeat {
            var draft: BlockCompressor?
            if isCompressible, let compressor, start >= tried {
                unsafe compressor.draft(records[start...], floorSize: floor.count)
                if compressor.isWorthwhile { draft = compressor }
                failures = draft == nil ? failures + 1 : 0
                // Where nothing shrinks, as among encrypted values, ever more records are passed over.
                tried = start + compressor.plainSizes.count * (1 + min(failures / 4, 15))
            }
            let end = draft == nil ? start + Packing.firstCount(of: shares[start...]) : tried
            let bound = unsafe end == shares.count ? self.bound : records[end - 1].key
            let stored = unsafe draft?.records[...] ?? records[start..<end]
            try unsafe store(stored, plainSizes: draft?.plainSizes, floor: floor, bound: bound)
            unsafe (start, floor) = (end, bound)
        } while start < shares.count
    }

    /// Writes one block of the run, which is a compressed one if it has `plainSizes`.
    private mutating func store(
        _ stored: ArraySlice<StoredRecord>, plainSizes: [Int]?, floor: UnsafeRawBufferPointer,
        bound: UnsafeRawBufferPointer
    ) throws(BackendError) {
        let headSize = Block.headerSize + floor.count + (plainSizes?.count ?? 0) * Block.sealSize
        let size = unsafe stored.reduce(headSize) { unsafe $0 + Block.share(of: $1) }
        largestBlock = max(largestBlock, size)
        writtenPages += Packing.pages(ofBlock: size)
        let target = try unsafe tree.reserve(size, under: bound, isAppending: isLast(self.bound))
        unsafe Block.write(stored, floor: floor, bound: bound, plainSizes: plainSizes, to: target)
        if plainSizes != nil, let block = unsafe Block(UnsafeRawBufferPointer(target), bound: bound) {
            ledger.savedSize += unsafe block.savedSize
            padding += unsafe block.padding
        }
        writtenSinceYield += unsafe stored.count
        if writtenSinceYield >= Self.yieldRecords {
            writtenSinceYield = 0
            platform_thread_yield()
        }
    }
}
