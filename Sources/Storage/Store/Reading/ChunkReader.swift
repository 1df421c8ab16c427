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

    package let pin: ReadPin
    package private(set) var messageSize: Int?
    package private(set) var isLastMessage = false
    private let context: ReadContext
    private let header: [UInt8]
    private let targetBytes: Int
    private var range: RangeReader
    /// The pairs of a portion that are in no chunk yet.
    private var rest: PairPortion?
    private var buffer = AnswerBuffer()
    package private(set) var pairCount = 0
    private var pairsMax: Int

    /// Reads the newest state. Refuses with `compacted` or `futureRevision`.
    package init(
        _ query: RangeQuery, _ context: ReadContext, targetBytes: Int, header: AnswerReader.Header
    ) throws(ReadError) {
        pin = try context.pin(for: query)
        (self.context, self.targetBytes, self.header) = (context, targetBytes, header(pin.currentRevision))
        range = RangeReader(Listing(query, current: pin.currentRevision), context)
        pairsMax = context.limits.firstChunkPairs
    }

    package var workingBytes: Int {
        let footprint = buffer.footprint + range.footprint + (rest?.selection.footprint ?? 0)
        return max(footprint, isLastMessage ? 0 : context.limits.workingBytes)
    }

    package var listingCount: Int { 1 }
    package var copiedMessage: [UInt8]? { buffer.size == messageSize ? buffer.copy : nil }
    package var canAdvance: Bool { messageSize == nil && !isLastMessage }
    package var readyBytes: Int { messageSize == nil ? 0 : buffer.size }

    package func drain(into room: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        defer { if buffer.size == 0 { (messageSize, pairCount) = (nil, 0) } }
        return try unsafe buffer.drain(into: room)
    }

    package func advance(workMax: Int) throws(MVCCError) -> Int {
        invariant(canAdvance, "A chunk was begun before the last one was sent.")
        var step = ReadStep(pin, context, workMax: workMax)
        if rest == nil { rest = try range.next(&step) }
        guard pin.isIntact else { throw .compacted(pin.currentRevision) }
        if !isFull, let pairs = rest?.removeFirst(upTo: pairsMax - pairCount) {
            try buffer.append(pairs, size: pairs.size(), context.limits)
            pairCount += pairs.count
            if rest?.count == 0 { rest = nil }
        }
        if rest == nil, range.isDone {
            let (more, count) = range.totals
            buffer.insert(at: .init()) { $0 = header }
            buffer.write { $0.appendTotals(more: more, count: count) }
            isLastMessage = true
        }
        if rest != nil || isLastMessage { endChunk() }
        return step.work
    }

    private var isFull: Bool {
        pairCount == pairsMax || buffer.size >= Self.chunkBytesMax
            || buffer.footprint > context.limits.keptBytesMax
    }

    private func endChunk() {
        let size = buffer.size
        if size < targetBytes / 2, pairCount == pairsMax {
            pairsMax *= 2
        } else if size > 2 * targetBytes {
            pairsMax = max(1, pairsMax / 2)
        }
        buffer.insert(at: .init()) {
            $0.appendBytesTag(RangeStreamResponse.Field.rangeResponse)
            $0.appendVarint(UInt64(size))
        }
        messageSize = buffer.size
    }
}
