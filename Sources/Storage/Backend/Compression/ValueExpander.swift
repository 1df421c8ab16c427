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
    /// Nil if the value or its dictionary is damaged. A compressed value may end after `limit` bytes.
    func record(_ index: Int, of block: Block, limit: Int = .max) -> StoredRecord? {
        let stored = unsafe block[index]
        guard unsafe block.hasCompressedValue(index) else { return unsafe stored }
        let size = unsafe min(block.plainSize(ofValue: index), limit)
        guard size <= ValueCompression.sizeMax else { return nil }
        let dictionary = unsafe block.dictionary(of: index)
        let dictionarySize = dictionary.map { unsafe block.plainSize(ofValue: $0) } ?? 0
        let start = index == dictionary ? 0 : dictionarySize
        reserve(max(start + size, dictionarySize))
        let source = unsafe dictionary.flatMap { unsafe block[$0].value.baseAddress }
        if unsafe source != dictionarySource {
            unsafe dictionarySource = nil
            if let dictionary, unsafe !expand(dictionary, of: block, to: 0..<dictionarySize) { return nil }
            unsafe dictionarySource = source
        }
        guard unsafe index == dictionary || expand(index, of: block, to: start..<start + size) else {
            return nil
        }
        let value = unsafe UnsafeRawBufferPointer(rebasing: buffer[start..<start + size])
        return unsafe StoredRecord(key: stored.key, value: value, checksum: stored.checksum)
    }

    /// As `record`, but verified.
    ///
    /// A damaged dictionary need not cost the other values of its block. Their checksums have had no part in
    /// guessing at it, so they still prove what is expanded with that guess.
    func soundRecord(_ index: Int, of block: Block) -> StoredRecord? {
        var found = unsafe record(index, of: block)
        if unsafe found == nil, unsafe block.sealDifference(index) == 0 {
            let stored = unsafe block[index]
            unsafe found = StoredRecord(
                key: stored.key, value: hold(block.likelyValue(index)), checksum: stored.checksum)
        }
        return unsafe found?.isSound(in: .key) == true ? found : nil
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

    /// Fills a range of the buffer with the beginning of a value. What lies before it is the dictionary.
    private func expand(_ index: Int, of block: Block, to range: Range<Int>) -> Bool {
        let (stored, size) = unsafe (block[index].value, block.plainSize(ofValue: index))
        guard stored.count < size, unsafe block.sealDifference(index) == 0,
            let base = unsafe buffer.baseAddress
        else { return false }
        let (source, target) = unsafe (stored.baseAddress, base + range.lowerBound)
        let (sourceSize, count, before) = (Int32(stored.count), Int32(range.count), Int32(range.lowerBound))
        return unsafe count == size
            ? LZ4_decompress_safe_usingDict(source, target, sourceSize, count, base, before) == count
            : LZ4_decompress_safe_partial_usingDict(source, target, sourceSize, count, count, base, before)
                == count
    }
}
