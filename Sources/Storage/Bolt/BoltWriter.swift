import Glibc
import Invariants

/// The two meta pages with which a file begins, and its size in bytes.
package struct BoltHead: Equatable, Sendable {
    package let pages: [UInt8]
    package let fileSize: UInt64
}

/// Writes a new bbolt file from sorted records, bucket by bucket, in one pass and constant memory.
///
/// Trees grow from their leaves: each page is written when it is full and leaves its first key and its number
/// in the unfinished branch above it. Page 2 is the first written; the metas come last, so a file that was
/// not finished is none. What is made: leaves filled to the brim, no free list, both metas at the same root
/// (transactions 2 and 1: the next writer overwrites the older), every bucket with a page of its own.
/// Verified against etcd 3.4 and 3.5 (Tests/Acceptance/backup/snapshot_test.py).
package struct BoltWriter: ~Copyable {
    package enum Destination {
        /// The descriptor of an empty file, which stays the caller's.
        case file(Int32)
        /// Takes the pages behind the head, in order.
        case stream(([UInt8]) throws(BoltError) -> Void)
        /// The pages are only counted, which gives the head that a stream of the same records needs first.
        /// The order of the keys is not checked.
        case nowhere
    }

    private let path: String
    private let destination: Destination
    private let pageSize: Int
    /// The number of the next page.
    private var next: UInt64 = 2
    /// Pages finished and not yet written; the first of them lies at `outputOffset`.
    private var output: [UInt8] = []
    private var outputOffset: UInt64
    private var tree: TreeBuilder
    private var name: [UInt8]?
    private var lastKey: [UInt8] = []
    private var roots: [(name: [UInt8], root: UInt64)] = []

    private static let outputSize = 256 << 10

    /// `path` is for errors.
    package init(to destination: Destination, path: String, pageSize: Int = 4096) {
        invariant(
            BoltFormat.isPageSize(UInt32(pageSize)), "The page size \(pageSize) is not one that bbolt uses.")
        self.destination = destination
        self.path = path
        self.pageSize = pageSize
        outputOffset = UInt64(2 * pageSize)
        let isCounting = if case .nowhere = destination { true } else { false }
        tree = TreeBuilder(pageSize: pageSize, isCounting: isCounting)
    }

    /// Bytes of the pages so far.
    package var size: UInt64 { next * UInt64(pageSize) }

    /// Begins a bucket; names ascend.
    package mutating func begin(bucket name: [UInt8]) throws(BoltError) {
        try endBucket()
        if let last = roots.last, !last.name.lexicographicallyPrecedes(name) {
            throw .unordered(path: path, key: name)
        }
        self.name = name
        lastKey = []
    }

    /// Adds a record to the bucket; keys ascend and are not empty.
    package mutating func append(key: borrowing RawSpan, value: borrowing RawSpan) throws(BoltError) {
        invariant(name != nil, "A record is written before a bucket was begun.")
        guard key.byteCount <= BoltFormat.keySizeMax, value.byteCount <= BoltFormat.valueSizeMax else {
            throw .tooLarge(path: path, keySize: key.byteCount, valueSize: value.byteCount)
        }
        if !tree.isCounting { try checkOrder(of: key) }
        tree.append(key: key, value: value, flags: 0, &next, &output)
        if output.count >= Self.outputSize { try writeOutput() }
    }

    private mutating func checkOrder(of key: borrowing RawSpan) throws(BoltError) {
        // The buffers do not leave the closures, which copy them.
        let isAbove = unsafe key.withUnsafeBytes { key in
            let isAbove = unsafe lastKey.withUnsafeBytes { unsafe precedes($0, key) }
            if lastKey.count == key.count {
                unsafe lastKey.withUnsafeMutableBytes { unsafe $0.copyMemory(from: key) }
            } else {
                unsafe lastKey = Array(key)
            }
            return isAbove
        }
        guard isAbove else { throw .unordered(path: path, key: lastKey) }
    }

    /// Writes the tree of the buckets, and returns its root.
    private mutating func finishRoots() -> UInt64 {
        for (name, root) in roots {
            var value: [UInt8] = []
            value.append64(root)
            value.append64(0)
            unsafe tree.append(key: name.span.bytes, value: value.span.bytes, flags: 1, &next, &output)
        }
        return tree.finish(&next, &output)
    }

    /// Completes the file. Nothing is synced. The bolt of etcd 3.1 and 3.2 `needsFreeList`, which is empty.
    package consuming func finish(needsFreeList: Bool = false) throws(BoltError) -> BoltHead {
        try endBucket()
        let root = finishRoots()
        let freeList = needsFreeList ? next : nil
        if let freeList {
            let header = PageHeader(id: freeList, flags: BoltFormat.Flags.freeList, count: 0, overflow: 0)
                .bytes
            output += header + repeatElement(0, count: pageSize - header.count)
            next += 1
        }
        try writeOutput()
        outputOffset = 0
        for number: UInt64 in 0...1 {
            var meta = BoltMeta(
                pageSize: UInt32(pageSize), root: root, highWater: next, transaction: 2 - number)
            meta.freeList = freeList
            output += meta.page(number: number)
        }
        if case .file(let descriptor) = destination { try writeOutput(to: descriptor) }
        return BoltHead(pages: output, fileSize: size)
    }

    private mutating func endBucket() throws(BoltError) {
        guard let name else { return }
        roots.append((name, tree.finish(&next, &output)))
        self.name = nil
    }

    private mutating func writeOutput() throws(BoltError) {
        switch destination {
        case .file(let descriptor): try writeOutput(to: descriptor)
        case .stream(let take): try take(output)
        case .nowhere: break
        }
        outputOffset += UInt64(output.count)
        output.removeAll(keepingCapacity: true)
    }

    private func writeOutput(to descriptor: Int32) throws(BoltError) {
        var done = 0
        var failure: Int32 = 0
        // done never passes the count of the buffer.
        unsafe output.withUnsafeBytes { buffer in
            while failure == 0, done < buffer.count, let base = buffer.baseAddress {
                let put = unsafe pwrite(
                    descriptor, base + done, buffer.count - done, off_t(outputOffset) + off_t(done))
                if put > 0 {
                    done += put
                } else if put == 0 {
                    failure = EIO
                } else if errno != EINTR {
                    failure = errno
                }
            }
        }
        guard failure == 0 else { throw .system(call: "pwrite", path: path, errno: failure) }
    }
}

private func precedes(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
    // memcmp reads min(count) bytes of each; with none to read the pointers may be nil.
    guard let first = left.baseAddress, let second = right.baseAddress else {
        return left.count < right.count
    }
    let order = unsafe memcmp(first, second, min(left.count, right.count))
    return order != 0 ? order < 0 : left.count < right.count
}

/// The tree of one bucket, built from its leaves: the unfinished page of each level.
private struct TreeBuilder {
    private typealias Child = (firstKey: [UInt8], number: UInt64)

    private var leaf: PageBuilder
    /// Branches, the lowest first.
    private var branches: [PageBuilder] = []
    /// For each level the child for which its branch has no room.
    ///
    /// bbolt panics when it rebalances below a branch with one child. So this one waits for a second, with
    /// which it begins the next branch. If none comes it joins the full branch, which then overflows.
    private var waiting: [Child?] = []

    init(pageSize: Int, isCounting: Bool) {
        leaf = PageBuilder(isBranch: false, pageSize: pageSize, isCounting: isCounting)
    }

    var isCounting: Bool { leaf.isCounting }

    mutating func append(
        key: borrowing RawSpan, value: borrowing RawSpan, flags: UInt64, _ next: inout UInt64,
        _ output: inout [UInt8]
    ) {
        if !leaf.hasRoom(for: key.byteCount + value.byteCount) {
            let page = Self.write(&leaf, &next, &output)
            add(page, level: 0, &next, &output)
        }
        leaf.append(key: key, value: value, payload: flags)
    }

    /// Writes what is unfinished; answers the root, and is empty again.
    mutating func finish(_ next: inout UInt64, _ output: inout [UInt8]) -> UInt64 {
        let last = Self.write(&leaf, &next, &output)
        guard !branches.isEmpty else { return last.number }
        add(last, level: 0, &next, &output)
        var level = 0
        // A branch with one child, at the top, stands for that child.
        while true {
            if level == branches.count - 1, let child = branches[level].onlyChild {
                (branches, waiting) = ([], [])
                return child
            }
            if let child = waiting[level].take() { append(child, level: level) }
            let page = Self.write(&branches[level], &next, &output)
            level += 1
            add(page, level: level, &next, &output)
        }
    }

    private mutating func add(_ page: Child, level: Int, _ next: inout UInt64, _ output: inout [UInt8]) {
        if level == branches.count {
            branches.append(PageBuilder(isBranch: true, pageSize: leaf.pageSize, isCounting: isCounting))
            waiting.append(nil)
        }
        if let first = waiting[level].take() {
            let full = Self.write(&branches[level], &next, &output)
            add(full, level: level + 1, &next, &output)
            append(first, level: level)
        }
        if branches[level].hasRoom(for: page.firstKey.count) {
            append(page, level: level)
        } else {
            waiting[level] = page
        }
    }

    private mutating func append(_ child: Child, level: Int) {
        unsafe branches[level].append(key: child.firstKey.span.bytes, value: RawSpan(), payload: child.number)
    }

    private static func write(_ page: inout PageBuilder, _ next: inout UInt64, _ output: inout [UInt8])
        -> Child
    {
        let (firstKey, number) = (page.firstKey, next)
        next += page.write(as: number, to: &output)
        return (firstKey, number)
    }
}
