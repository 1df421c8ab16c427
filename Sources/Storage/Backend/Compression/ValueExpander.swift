import CLZ4

/// Gives the records of blocks with their plain values.
///
/// It knows its dictionary again by the address, so the blocks must stay where they are as long as it lives.
@safe final class ValueExpander {
    /// The dictionary, and behind it the last value.
    private var buffer = unsafe UnsafeMutableRawBufferPointer(start: nil, count: 0)
    private var dictionarySource: UnsafeRawPointer? = nil
    private var held: Arena?

    deinit { unsafe buffer.deallocate() }

    /// Returns the record, which is valid until the next call and whose own checksum is not verified yet.
    /// Nil if the value or its dictionary is damaged.
    func record(_ index: Int, of block: Block) -> StoredRecord? {
        let stored = unsafe block[index]
        guard unsafe block.hasCompressedValue(index) else { return unsafe stored }
        let size = unsafe block.plainSize(ofValue: index)
        guard size <= ValueCompression.sizeMax else { return nil }
        let dictionary = unsafe block.dictionary(of: index)
        let start = dictionary.map { unsafe $0 == index ? 0 : block.plainSize(ofValue: $0) } ?? 0
        reserve(start + size)
        let source = unsafe dictionary.flatMap { unsafe block[$0].value.baseAddress }
        if unsafe source != dictionarySource {
            unsafe dictionarySource = nil
            if let dictionary, unsafe !expand(dictionary, of: block, at: 0) { return nil }
            unsafe dictionarySource = source
        }
        guard unsafe index == dictionary || expand(index, of: block, at: start) else { return nil }
        let value = unsafe UnsafeRawBufferPointer(rebasing: buffer[start..<start + size])
        return unsafe StoredRecord(key: stored.key, value: value, checksum: stored.checksum)
    }

    /// A copy of the bytes that is valid until the next call.
    func hold(_ bytes: [UInt8]) -> UnsafeRawBufferPointer {
        let arena = Arena()
        held = arena
        return unsafe bytes.withUnsafeBytes { unsafe arena.copy($0) }
    }

    private func reserve(_ size: Int) {
        guard unsafe size > buffer.count else { return }
        unsafe buffer.deallocate()
        unsafe buffer = .allocate(
            byteCount: min(size + size / 2, ValueCompression.bufferSizeMax), alignment: 8)
        unsafe dictionarySource = nil
    }

    /// What the buffer has before `start` is the dictionary.
    private func expand(_ index: Int, of block: Block, at start: Int) -> Bool {
        let (stored, size) = unsafe (block[index].value, block.plainSize(ofValue: index))
        guard stored.count < size, unsafe block.sealDifference(index) == 0,
            let base = unsafe buffer.baseAddress
        else { return false }
        let count = unsafe LZ4_decompress_safe_usingDict(
            stored.baseAddress, base + start, Int32(stored.count), Int32(size), base, Int32(start))
        return count == size
    }
}
