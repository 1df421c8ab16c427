import Wire

/// One page being filled: its elements, and their keys and values one behind the other.
///
/// Layout as in `BoltFormat`. A page takes elements while it stays within one page, and at least two: the
/// second may be large, and pages that only continue it follow (overflow).
struct PageBuilder {
    let isBranch: Bool
    let pageSize: Int
    /// The page is not written, so of all bytes only the first key is kept, for the branch above.
    let isCounting: Bool
    /// Of each element: key size, value size (leaf) and what it carries besides: flags or a child's number.
    private var elements: [(keySize: Int, valueSize: Int, payload: UInt64)] = []
    /// The first `used` bytes are keys and values. The others are left from earlier pages.
    private var data: [UInt8]
    private var used = 0

    init(isBranch: Bool, pageSize: Int, isCounting: Bool) {
        self.isBranch = isBranch
        self.pageSize = pageSize
        self.isCounting = isCounting
        data = Array(repeating: 0, count: pageSize)
    }

    var firstKey: [UInt8] { elements.first.map { Array(data[..<$0.keySize]) } ?? [] }
    /// The child of a branch that has only one.
    var onlyChild: UInt64? { elements.count == 1 ? elements[0].payload : nil }

    private func size(elements: Int, data: Int) -> Int {
        BoltFormat.headerSize + elements * BoltFormat.elementSize + data
    }

    /// Whether an element of that many bytes still belongs on this page.
    func hasRoom(for bytes: Int) -> Bool {
        elements.count < 2
            || (size(elements: elements.count + 1, data: used + bytes) <= pageSize
                && elements.count < 0xfffe)
    }

    mutating func append(key: borrowing RawSpan, value: borrowing RawSpan, payload: UInt64) {
        elements.append((key.byteCount, value.byteCount, payload))
        if isCounting, elements.count > 1 { used += key.byteCount } else { copy(key) }
        if isCounting { used += value.byteCount } else { copy(value) }
    }

    private mutating func copy(_ bytes: borrowing RawSpan) {
        let (start, end) = (used, used + bytes.byteCount)
        if data.count < end { data += repeatElement(0, count: end - data.count) }
        // The buffers do not leave the closures, and `data` has `end` bytes.
        unsafe bytes.withUnsafeBytes { bytes in
            unsafe data.withUnsafeMutableBytes { data in
                unsafe UnsafeMutableRawBufferPointer(rebasing: data[start..<end]).copyMemory(from: bytes)
            }
        }
        used = end
    }

    /// Appends the page, as `number`, to `output`, and begins an empty one. Answers how many pages it took.
    mutating func write(as number: UInt64, to output: inout [UInt8]) -> UInt64 {
        let pages = (size(elements: elements.count, data: used) + pageSize - 1) / pageSize
        if !isCounting { append(pages: pages, as: number, to: &output) }
        elements.removeAll(keepingCapacity: true)
        used = 0
        if data.count > 16 * pageSize { data = Array(repeating: 0, count: pageSize) }
        return UInt64(pages)
    }

    private func append(pages: Int, as number: UInt64, to output: inout [UInt8]) {
        let (dataStart, end) = (
            size(elements: elements.count, data: 0), size(elements: elements.count, data: used)
        )
        let flags = isBranch ? BoltFormat.Flags.branch : BoltFormat.Flags.leaf
        let header = PageHeader(id: number, flags: flags, count: elements.count, overflow: UInt32(pages - 1))
        output.append(addingCapacity: pages * pageSize) { span in
            // Header, elements, data and zeros fill the buffer one after another.
            unsafe span.withUnsafeMutableBufferPointer { buffer, count in
                let page = UnsafeMutableRawBufferPointer(buffer)
                unsafe page.copyBytes(from: header.bytes)
                unsafe writeElements(
                    to: UnsafeMutableRawBufferPointer(rebasing: page[BoltFormat.headerSize..<dataStart]))
                unsafe UnsafeMutableRawBufferPointer(rebasing: page[dataStart..<end]).copyBytes(
                    from: data[..<used])
                unsafe UnsafeMutableRawBufferPointer(rebasing: page[end...]).initializeMemory(
                    as: UInt8.self, repeating: 0)
                count = pages * pageSize
            }
        }
    }

    /// `bytes` has room for just these elements.
    private func writeElements(to bytes: UnsafeMutableRawBufferPointer) {
        var (place, position) = (0, bytes.count)
        for element in elements {
            let words: (UInt32, UInt32, UInt32, UInt32) =
                isBranch
                ? (
                    UInt32(position), UInt32(element.keySize), UInt32(truncatingIfNeeded: element.payload),
                    UInt32(element.payload >> 32)
                )
                : (
                    UInt32(truncatingIfNeeded: element.payload), UInt32(position), UInt32(element.keySize),
                    UInt32(element.valueSize)
                )
            unsafe bytes.storeBytes(of: words.0.littleEndian, toByteOffset: place, as: UInt32.self)
            unsafe bytes.storeBytes(of: words.1.littleEndian, toByteOffset: place + 4, as: UInt32.self)
            unsafe bytes.storeBytes(of: words.2.littleEndian, toByteOffset: place + 8, as: UInt32.self)
            unsafe bytes.storeBytes(of: words.3.littleEndian, toByteOffset: place + 12, as: UInt32.self)
            place += BoltFormat.elementSize
            // Positions count from the start of their element.
            position += element.keySize + element.valueSize - BoltFormat.elementSize
        }
    }
}
