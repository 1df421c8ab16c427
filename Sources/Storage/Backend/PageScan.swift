import Glibc

/// The records of every leaf page of a database file, page after page, whoever owns it: what can still be
/// read where the trees are damaged. Pages that no tree needs any more are among them. LMDB is not asked.
///
/// Nothing is believed but the page size of a meta page with the magic number; without one it is 4096. A leaf
/// page is one that bears its own number. In format 2 only bucket `key` is read: each `Block`, on a leaf page
/// or on pages of its own, gives the records whose checksums are right. Memory: a page and one value. The
/// bytes: `FileCheck`.
package struct PageScan: ~Copyable {
    package let path: String
    package let size: Int
    let pageSize: Int
    private let descriptor: Int32

    /// One record, and where it was found: `index` of 0...`indexLast` on its page, or in its block.
    package struct Place: Equatable, Sendable {
        package var page: UInt64
        package var index: Int
        package var indexLast: Int
    }

    package init(path: String) throws(BackendError) {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system(call: "open", path: path, errno: errno) }
        self.path = path
        self.descriptor = descriptor
        var status = stat()
        size = unsafe fstat(descriptor, &status) == 0 ? Int(status.st_size) : 0
        var pageSize = 4096
        for place in [0] + (9...16).map({ 1 << $0 }) {
            let head = Self.read(descriptor, at: place, count: 44)
            guard head.count == 44, head.number(16, 4) == 0xBEEF_C0DE else { continue }
            let found = head.number(40, 4)
            if (512...65536).contains(found), found.nonzeroBitCount == 1 { pageSize = found }
            break
        }
        self.pageSize = pageSize
    }

    deinit { close(descriptor) }

    /// The numbers of all pages but the two meta pages.
    var numbers: Range<Int> { 2..<max(size / pageSize, 2) }

    package typealias Body = (Place, _ key: [UInt8], _ value: [UInt8]) -> Void

    /// Calls `body` with each record that lies inside its page, and `report` with what does not. The arrays
    /// are copies.
    package func forEach(report: (BackendError) -> Void, _ body: Body) {
        var hasBlocks = false
        for number in numbers where !hasBlocks {
            forEach(onLeaf: page(number), number, isInlineOnly: true, report: { _ in }) { _, key, value in
                if key == Ledger.name, unsafe value.withUnsafeBytes({ unsafe Ledger($0) }) != nil {
                    hasBlocks = true
                }
            }
        }
        for number in numbers {
            let page = page(number)
            guard hasBlocks else {
                forEach(onLeaf: page, number, isInlineOnly: false, report: report, body)
                continue
            }
            var blocks = block(beginningOn: page, number).map { [$0] } ?? []
            forEach(onLeaf: page, number, isInlineOnly: true, report: report) { _, _, value in
                blocks.append(value)
            }
            for block in blocks where !forEach(inBlock: block, number, body) {
                report(.corrupted(path: path, offset: number * pageSize))
            }
        }
    }

    /// Empty unless the page bears its number.
    func page(_ number: Int) -> [UInt8] {
        let page = Self.read(descriptor, at: number * pageSize, count: pageSize)
        return page.count == pageSize && page.number(0, 8) == number ? page : []
    }

    func forEach(
        onLeaf page: [UInt8], _ number: Int, isInlineOnly: Bool, report: (BackendError) -> Void, _ body: Body
    ) {
        // A leaf, perhaps one that its writer had not finished (dirty, loose).
        guard !page.isEmpty, page.number(10, 2) & 0xf == 2 else { return }
        let end = page.number(12, 2)
        guard end >= 16, end <= pageSize else {
            return report(.corrupted(path: path, offset: number * pageSize + 12))
        }
        let count = (end - 16) / 2
        for index in 0..<count {
            let node = page.number(16 + 2 * index, 2)
            if isInlineOnly, node + 8 <= page.count, page.number(node + 4, 2) & 1 != 0 { continue }
            if let (key, value) = record(at: node, in: page) {
                body(Place(page: UInt64(number), index: index, indexLast: count - 1), key, value)
            } else {
                report(.corrupted(path: path, offset: number * pageSize + 16 + 2 * index))
            }
        }
    }

    /// The bytes of the block that begins on an overflow page, if one does.
    private func block(beginningOn page: [UInt8], _ number: Int) -> [UInt8]? {
        guard !page.isEmpty, page.number(10, 2) == 4 else { return nil }
        let start = number * pageSize + 16
        let room = min(page.number(12, 4) * pageSize - 16, size - start)
        let head = Self.read(descriptor, at: start, count: max(0, min(room, Int(UInt16.max))))
        guard let shape = unsafe head.withUnsafeBytes({ unsafe Block.shape(of: $0) }), shape.size <= room
        else {
            return nil
        }
        return Self.read(descriptor, at: start, count: shape.size)
    }

    /// Returns false if the bytes have the shape of a block, and one of its records is damaged.
    private func forEach(inBlock bytes: [UInt8], _ number: Int, _ body: Body) -> Bool {
        unsafe bytes.withUnsafeBytes { bytes in
            guard let block = unsafe Block(bytes, bound: .empty) else { return true }
            let expander = ValueExpander()
            var isSound = true
            for index in unsafe 0..<block.count {
                guard let record = unsafe expander.soundRecord(index, of: block)
                else {
                    isSound = false
                    continue
                }
                let place = unsafe Place(page: UInt64(number), index: index, indexLast: block.count - 1)
                unsafe body(place, Array(record.key), Array(record.value))
            }
            return isSound
        }
    }

    /// Key and value of a node; nil where they reach out of their page, or its overflow page out of the file.
    func record(at start: Int, in page: [UInt8]) -> (key: [UInt8], value: [UInt8])? {
        let node = unsafe page.withUnsafeBytes {
            unsafe TreeNode(at: start, in: $0, pageEnd: $0.count, isBranch: false)
        }
        guard start >= 16, let node else { return nil }
        let (key, size) = (Array(page[node.key]), node.valueSize)
        guard let first = node.page else { return (key, Array(page[node.key.upperBound...].prefix(size))) }
        let number = Int(clamping: first)
        guard number >= 2, number < self.size / pageSize, number * pageSize + 16 + size <= self.size else {
            return nil
        }
        let head = Self.read(descriptor, at: number * pageSize, count: 16)
        guard head.count == 16, head.number(0, 8) == number, head.number(10, 2) == 4 else { return nil }
        let value = Self.read(descriptor, at: number * pageSize + 16, count: size)
        return value.count == size ? (key, value) : nil
    }

    /// Up to `count` bytes; fewer at the end of the file and where the disk fails.
    private static func read(_ descriptor: Int32, at offset: Int, count: Int) -> [UInt8] {
        // Each pread fills at most count - done bytes behind the ones before, inside the buffer.
        unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, done in
            while done < count, let base = buffer.baseAddress {
                let got = unsafe pread(descriptor, base + done, count - done, off_t(offset + done))
                if got > 0 { done += got } else if got == 0 || errno != EINTR { return }
            }
        }
    }
}

extension [UInt8] {
    /// A little-endian number of up to eight bytes; one beyond Int.max becomes Int.max.
    func number(_ place: Int, _ size: Int) -> Int {
        var value: UInt64 = 0
        for index in (0..<size).reversed() { value = value << 8 | UInt64(self[place + index]) }
        return Int(exactly: value) ?? .max
    }
}
