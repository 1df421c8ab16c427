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
    private var hasDictionary = false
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
        unsafe output.deallocate()
    }

    /// `Block.savedSize` of the draft.
    var savedSize: Int { Block.room(for: plainSize) - Block.room(for: size) }

    /// Whether the draft saves at least an eighth, even of records that would fill their pages.
    var isWorthwhile: Bool { Block.room(for: size) * 8 <= plainSize * 7 }

    /// Drafts a block of the first records, which has at least one of them.
    func draft(_ all: ArraySlice<StoredRecord>, floorSize: Int) {
        unsafe records.removeAll(keepingCapacity: true)
        plainSizes.removeAll(keepingCapacity: true)
        (hasDictionary, outputSize) = (false, 0)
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
        let stream = unsafe streams + (hasDictionary ? 1 : 0)
        if hasDictionary {
            unsafe stream.update(from: streams, count: 1)
        } else {
            unsafe LZ4_initStream(stream, MemoryLayout<LZ4_stream_t>.size)
        }
        let target = unsafe UnsafeMutableRawBufferPointer(
            rebasing: output[outputSize...].prefix(value.count - value.count / 16 - 1))
        let size = unsafe Int(
            LZ4_compress_fast_continue(
                stream, value.baseAddress, target.baseAddress, Int32(value.count), Int32(target.count), 1))
        guard size > 0 else { return unsafe value }
        outputSize += size
        if value.count <= ValueCompression.dictionarySizeMax { hasDictionary = true }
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
