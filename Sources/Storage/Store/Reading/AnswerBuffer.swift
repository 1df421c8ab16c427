import Invariants
import MVCC

/// The next bytes of a message. A few pairs are copied. Of the others only the matches are kept, and their
/// records go from the database straight into the buffers of the connection.
///
/// It is filled, then drained to its end, then filled again. Only those pairs are drained that `prefetch`
/// has found in memory.
struct AnswerBuffer {
    /// A place in the buffer; by default its start.
    struct Mark {
        var bytes = 0
        var portions = 0
    }

    private var bytes: [UInt8]
    /// Pairs that are not copied, and the offsets in `bytes` at which they belong. `size` is what `skip`
    /// has left of their bytes.
    private var portions: [(offset: Int, pairs: PairPortion, size: Int)] = []
    /// The first portion that `prefetch` has not passed, and the size of all from there on.
    private var unchecked = (first: 0, size: 0)
    private var portionFootprint = 0
    private var drained = Mark()
    /// The bytes that are still to be drained.
    private(set) var size: Int
    private(set) var isDraining = false

    init(_ bytes: consuming [UInt8] = []) {
        size = bytes.count
        self.bytes = bytes
    }

    var end: Mark { Mark(bytes: bytes.count, portions: portions.count) }
    /// Its bytes in memory.
    var footprint: Int { bytes.count + portionFootprint }
    /// All of it, if all pairs are copied.
    var copy: [UInt8]? { portions.isEmpty ? bytes : nil }

    /// The bytes that can be drained without waiting for the disk.
    var readySize: Int {
        guard unchecked.first < portions.count else { return size }
        return size - unchecked.size - (bytes.count - portions[unchecked.first].offset)
    }

    func needsPrefetch(_ limits: ReadLimits) -> Bool { readySize < min(size, limits.portionBytes) }

    /// Makes about the bytes of one portion ready. It throws `notInMemory` only if it gets no further at all,
    /// because `DiskWait` counts the attempts that do.
    mutating func prefetch(_ limits: ReadLimits) throws(MVCCError) {
        let first = unchecked.first
        var (next, reached) = (first, readySize)
        // It goes on after a miss, so that all that is missing is read together.
        while next < portions.count, reached < limits.portionBytes {
            let (_, pairs, size) = portions[next]
            if pairs.isInMemory, next == unchecked.first { unchecked = (next + 1, unchecked.size - size) }
            (next, reached) = (next + 1, max(reached + size, readySize))
        }
        if next > first, unchecked.first == first { throw .notInMemory }
    }

    /// Lets `body` append bytes, and returns how many.
    @discardableResult mutating func write(_ body: (inout [UInt8]) -> Void) -> Int {
        invariant(!isDraining, "Bytes were added to a part of an answer that is being sent.")
        let before = bytes.count
        body(&bytes)
        size += bytes.count - before
        return bytes.count - before
    }

    /// The same, but the bytes are moved to an earlier place. A length is known only after what it counts.
    @discardableResult mutating func insert(at mark: Mark, _ body: (inout [UInt8]) -> Void) -> Int {
        var head: [UInt8] = []
        head.reserveCapacity(16)
        body(&head)
        for place in mark.portions..<portions.count { portions[place].offset += head.count }
        return write { $0.insert(contentsOf: head, at: mark.bytes) }
    }

    /// `size` is `pairs.size()`.
    mutating func append(_ pairs: PairPortion, size: Int, _ limits: ReadLimits) throws(MVCCError) {
        invariant(!isDraining, "Pairs were added to a part of an answer that is being sent.")
        self.size += size
        let end = bytes.count + size
        guard pairs.isKeysOnly || end <= limits.copiedBytesMax && pairs.isInMemory else {
            portions.append((bytes.count, pairs, size))
            unchecked.size += size
            // The objects around the matches take about 1 KiB.
            portionFootprint += pairs.selection.footprint + min(size, 1024)
            return
        }
        if end > bytes.capacity { bytes.reserveCapacity(max(end + 16, 2 * bytes.count)) }
        try pairs.append(to: &bytes)
        invariant(bytes.count == end, "The pairs of an answer have another size than was computed.")
    }

    /// Drops all but the first bytes.
    mutating func truncate(to count: Int) { self = AnswerBuffer(Array(bytes[..<count])) }

    /// Moves bytes to the start of `buffer`, and returns how many.
    mutating func drain(into buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        var written = 0
        let total = min(buffer.count, readySize)
        while written < total {
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[written...])
            let part = nextBytes(upTo: room.count)
            if part.isEmpty {
                written += try unsafe portions[drained.portions].pairs.drain(into: room)
                if portions[drained.portions].pairs.count == 0 { drained.portions += 1 }
            } else {
                // The part is no longer than the room.
                unsafe bytes.withUnsafeBytes { unsafe room.copyMemory(from: .init(rebasing: $0[part])) }
                (drained.bytes, written) = (part.upperBound, written + part.count)
            }
        }
        didRemove(written)
        return written
    }

    /// Drops the first `count` bytes, or all if it has fewer.
    mutating func skip(_ count: Int) {
        let total = min(count, size)
        guard total > 0 else { return }
        var left = total
        while left > 0 {
            let part = nextBytes(upTo: left)
            if part.isEmpty {
                let skipped = portions[drained.portions].pairs.skip(upTo: left)
                left -= skipped
                portions[drained.portions].size -= skipped
                if drained.portions == unchecked.first { unchecked.size -= skipped }
                if portions[drained.portions].pairs.count == 0 { drained.portions += 1 }
                unchecked.first = max(unchecked.first, drained.portions)
            } else {
                (drained.bytes, left) = (part.upperBound, left - part.count)
            }
        }
        didRemove(total)
    }

    /// The copied bytes that come before the next portion.
    private func nextBytes(upTo count: Int) -> Range<Int> {
        let end = drained.portions < portions.count ? portions[drained.portions].offset : bytes.count
        return drained.bytes..<min(end, drained.bytes + count)
    }

    private mutating func didRemove(_ count: Int) {
        (size, isDraining) = (size - count, true)
        if size == 0 { self = AnswerBuffer() }
    }
}
