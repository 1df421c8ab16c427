import CLZ4

/// Compresses the values of one `Block` after the other, and decides where such a block ends.
///
/// Only the compression shows how many records fill some pages. So a block grows record by record, until its
/// last page is nearly full.
@safe final class BlockCompressor {
    /// A longer block has more use of its dictionary and wastes less of its last page. Of a shorter one less
    /// is compressed again when one of its records is deleted.
    private static let pages = 3...12
    /// A block of several records has at most this plain size.
    private static let plainSizeMax = 128 << 10

    private let compression: ValueCompression
    /// The state of LZ4 behind the dictionary, and the copy of it with which a value is compressed.
    private let streams = UnsafeMutablePointer<LZ4_stream_t>.allocate(capacity: 2)
    /// The dictionary, and behind it the value that is being compressed. LZ4 is a fifth faster where the two
    /// are adjacent.
    private let input = UnsafeMutableRawBufferPointer.allocate(
        byteCount: ValueCompression.bufferSizeMax, alignment: 8)
    /// It is 0 while the block has no dictionary.
    private var dictionarySize = 0
    private let output = UnsafeMutableRawBufferPointer.allocate(
        byteCount: max(ValueCompression.sizeMax, BlockCompressor.plainSizeMax), alignment: 8)
    private var outputSize = 0

    /// The records of the last draft as they are to be stored.
    private(set) var records: [StoredRecord] = unsafe []
    private(set) var plainSizes: [Int] = []
    private(set) var size = 0
    private(set) var plainSize = 0

    init(_ compression: ValueCompression) { self.compression = compression }

    deinit {
        unsafe streams.deallocate()
        unsafe input.deallocate()
        unsafe output.deallocate()
    }

    /// Whether the draft saves at least an eighth, even of records that would fill their pages.
    var isWorthwhile: Bool { Self.isWorthwhile(size, plainSize: plainSize) }

    private static func isWorthwhile(_ size: Int, plainSize: Int) -> Bool {
        Block.room(for: size) * 8 <= plainSize * 7
    }

    /// Whether the records that a deletion leaves of a compressed block can stay as they are stored. They
    /// must have their dictionary and sound seals, and still make good use of their pages.
    static func mayKeep(_ indices: [Int], of block: Block) -> Bool {
        guard let dictionary = unsafe block.dictionary(of: block.count - 1), indices.contains(dictionary)
        else { return false }
        var (size, plainSize) = unsafe (Block.headerSize + block.floor.count, 0)
        for index in indices {
            size += unsafe Block.share(of: block[index]) + Block.sealSize
            plainSize += unsafe block.plainSize(ofValue: index)
        }
        return Packing.pages(ofBlock: size) >= pages.lowerBound && size * 4 >= Block.room(for: size) * 3
            && isWorthwhile(size, plainSize: plainSize)
            && indices.allSatisfy { unsafe block.sealDifference($0) == 0 }
    }

    /// Drafts a block of the first records, which has at least one of them.
    func draft(_ all: ArraySlice<StoredRecord>, floorSize: Int) {
        unsafe records.removeAll(keepingCapacity: true)
        plainSizes.removeAll(keepingCapacity: true)
        (dictionarySize, outputSize) = (0, 0)
        (size, plainSize) = (Block.headerSize + floorSize, Block.headerSize + floorSize)
        for index in unsafe all.indices {
            let record = unsafe all[index]
            if !plainSizes.isEmpty, unsafe plainSize + Block.share(of: record) > Self.plainSizeMax { return }
            let stored = unsafe StoredRecord(
                key: record.key, value: compress(record.value), checksum: record.checksum)
            let share = unsafe Block.share(of: stored) + Block.sealSize
            unsafe records.append(stored)
            unsafe plainSizes.append(record.value.count)
            size += share
            plainSize += unsafe Block.share(of: record)
            let hasRoomForAnother = Packing.pages(ofBlock: size + share) == Packing.pages(ofBlock: size)
            if Self.fillsPages(size) && !hasRoomForAnother { return }
            if Packing.pages(ofBlock: size) >= Self.pages.upperBound { return }
        }
    }

    /// Returns the value itself unless that shrinks by a sixteenth.
    private func compress(_ value: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        guard compression.covers(valueOf: value.count) else { return unsafe value }
        let stream = unsafe streams + (dictionarySize > 0 ? 1 : 0)
        if dictionarySize > 0 {
            unsafe stream.update(from: streams, count: 1)
        } else {
            unsafe LZ4_initStream(stream, MemoryLayout<LZ4_stream_t>.size)
        }
        let source = unsafe UnsafeMutableRawBufferPointer(rebasing: input[dictionarySize...])
        unsafe source.copyMemory(from: value)
        let target = unsafe UnsafeMutableRawBufferPointer(
            rebasing: output[outputSize...].prefix(value.count - value.count / 16 - 1))
        let size = unsafe Int(
            LZ4_compress_fast_continue(
                stream, source.baseAddress, target.baseAddress, Int32(value.count), Int32(target.count), 1))
        guard size > 0 else { return unsafe value }
        outputSize += size
        if dictionarySize == 0, value.count <= ValueCompression.dictionarySizeMax {
            dictionarySize = value.count
        }
        return unsafe UnsafeRawBufferPointer(rebasing: target[..<size])
    }

    private static func fillsPages(_ size: Int) -> Bool {
        Packing.pages(ofBlock: size) >= pages.lowerBound && size * 10 >= Block.room(for: size) * 9
    }

    /// Whether a block is so small that it should be written again together with its neighbour.
    static func isShort(_ block: Block) -> Bool {
        unsafe Packing.pages(ofBlock: block.bytes.count) < pages.lowerBound && isUnfinished(block)
    }

    /// Whether a draft would most likely have gone on behind the records of this block.
    static func isUnfinished(_ block: Block) -> Bool {
        unsafe !fillsPages(block.bytes.count) && block.plainSize < plainSizeMax / 2
    }
}
