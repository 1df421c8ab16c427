import EtcdAPI
import Invariants
import MVCC
import Wire

/// Makes the messages of KV.RangeStream (3.7): the answer of a Range in chunks, one at a time.
///
/// Chunks begin with 10 pairs and double while they stay below half of the target size; one above twice that
/// size halves the next. Header, `more` and `count` are in the last chunk only, so that all chunks merged are
/// what Range would have answered.
package final class ChunkReader: MessageReader {
    /// A chunk ends early at this size, for example where large values follow many small ones.
    private static let chunkBytesMax = 16 << 20

    /// The pair that comes so many after the position of a reader; without one, after the start.
    private struct Place {
        var range: RangeReader?
        var pairs = 0
    }

    package let pin: ReadPin
    package private(set) var messageSize: Int?
    package private(set) var isLastMessage = false
    private let context: ReadContext
    private let header: [UInt8]
    private let targetBytes: Int
    private let listing: Listing
    private var range: RangeReader
    /// The pairs of a portion that are in no chunk yet.
    private var rest: PairPortion?
    private var buffer = AnswerBuffer()
    package private(set) var pairCount = 0
    private var pairsMax: Int
    /// The first pair that is in no chunk yet, and the first one of the present chunk.
    private var next = Place()
    private var start = Place()
    private var drainedCount = 0
    /// After `releasePairs`: the pairs that are still to be passed over, and those that the chunk lacks.
    private var again: (skipped: Int, lacking: Int)?

    /// Reads the newest state. Refuses with `compacted` or `futureRevision`.
    package init(
        _ query: RangeQuery, _ context: ReadContext, targetBytes: Int, header: AnswerReader.Header
    ) throws(ReadError) {
        pin = try context.pin(for: query)
        (self.context, self.targetBytes, self.header) = (context, targetBytes, header(pin.currentRevision))
        listing = Listing(query, current: pin.currentRevision)
        range = RangeReader(listing, context)
        pairsMax = context.limits.firstChunkPairs
    }

    package var workingBytes: Int {
        let footprint = buffer.footprint + range.footprint + (rest?.selection.footprint ?? 0)
        return max(footprint, isLastMessage && again == nil ? 0 : context.limits.workingBytes)
    }

    package var listingCount: Int { 1 }
    package var copiedMessage: [UInt8]? { buffer.size == messageSize ? buffer.copy : nil }
    package var canAdvance: Bool { canWalk || buffer.needsPrefetch(context.limits) }
    private var canWalk: Bool { again != nil || messageSize == nil && !isLastMessage }
    package var readyBytes: Int { messageSize == nil || again != nil ? 0 : buffer.readySize }

    package func drain(into room: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        let count = try unsafe buffer.drain(into: room)
        drainedCount += count
        if drainedCount == messageSize { (messageSize, pairCount, drainedCount, start) = (nil, 0, 0, next) }
        return count
    }

    package func releasePairs() {
        invariant(messageSize != nil, "A chunk was interrupted before its size was known.")
        (range, rest, buffer) = (start.range ?? RangeReader(listing, context), nil, AnswerBuffer())
        (next, again) = (Place(range: start.range), (start.pairs, pairCount))
    }

    package func advance(workMax: Int) throws(MVCCError) -> Int {
        invariant(canAdvance, "A chunk was begun before the last one was sent.")
        let work = canWalk ? try walk(workMax: workMax) : 1
        if !canWalk { try buffer.prefetch(context.limits) }
        return work
    }

    private func walk(workMax: Int) throws(MVCCError) -> Int {
        var step = ReadStep(pin, context, workMax: workMax)
        if rest == nil {
            if !range.sorts { next = Place(range: range) }
            rest = try range.next(&step)
        }
        guard pin.isIntact else { throw .compacted(pin.currentRevision) }
        if let skipped = again?.skipped, let pairs = take(upTo: skipped) { again?.skipped -= pairs.count }
        if let pairs = take(upTo: again?.lacking ?? (isFull ? 0 : pairsMax - pairCount)) {
            try buffer.append(pairs, size: pairs.size(), context.limits)
            if again == nil { pairCount += pairs.count } else { again?.lacking -= pairs.count }
        }
        let isAtEnd = rest == nil && range.isDone
        if isAtEnd {
            let (more, count) = range.totals
            buffer.insert(at: .init()) { $0 = header }
            buffer.write { $0.appendTotals(more: more, count: count) }
            isLastMessage = true
        }
        if rest != nil || isAtEnd { endChunk() }
        return step.work
    }

    private func take(upTo count: Int) -> PairPortion? {
        guard count > 0, let pairs = rest?.removeFirst(upTo: count) else { return nil }
        next.pairs += pairs.count
        if rest?.count == 0 { rest = nil }
        return pairs
    }

    private var isFull: Bool {
        pairCount == pairsMax || buffer.size >= Self.chunkBytesMax
            || buffer.footprint > context.limits.keptBytesMax
    }

    private func endChunk() {
        let size = buffer.size
        buffer.insert(at: .init()) {
            $0.appendBytesTag(RangeStreamResponse.Field.rangeResponse)
            $0.appendVarint(UInt64(size))
        }
        if again.take() != nil {
            invariant(buffer.size == messageSize, "A chunk was made again with another size.")
            return buffer.skip(drainedCount)
        }
        messageSize = buffer.size
        if size < targetBytes / 2, pairCount == pairsMax {
            pairsMax *= 2
        } else if size > 2 * targetBytes {
            pairsMax = max(1, pairsMax / 2)
        }
    }
}
