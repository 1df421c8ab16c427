import EtcdAPI
import Invariants
import MVCC
import Wire

/// Makes the one message that answers a Range, a Txn, or a write with previous pairs.
///
/// gRPC sends the size of a message first, so a first walk measures it. Most answers are kept during that
/// walk, and are complete at its end. One that takes too much memory is dropped, and made by a second walk
/// while the client reads. That walk goes on after the pin has lapsed, as long as it finds the same pairs.
package final class AnswerReader: MessageReader {
    /// Returns the header of the response for a revision.
    package typealias Header = (Int64) -> [UInt8]

    private enum Stage { case keeping, measuring, remaking, complete }

    /// A number of bytes, and the checksum of all pairs and counts of the answer up to their end.
    private struct Measure: Equatable {
        var size = 0
        var checksum: Int64 = 0
    }

    /// A response inside a TxnResponse that has begun and not ended.
    private struct OpenResponse {
        let kind: Int
        /// Its place in `measures`. One that is made in a single step needs none.
        let number: Int?
        let start: Int
        let mark: AnswerBuffer.Mark
    }

    /// A point of the second walk up to which all was drained.
    private struct Place {
        let steps: TransactionSteps?
        let range: RangeReader?
        let made: Measure
        let open: [OpenResponse]
        let begunCount: Int
    }

    package let pin: ReadPin
    package private(set) var listingCount = 0
    package private(set) var pairCount = 0
    private let context: ReadContext
    private var steps: TransactionSteps?
    /// The listing of an answer that is no TxnResponse.
    private let listing: Listing?
    private var range: RangeReader?
    /// A part whose first pairs are awaited from the disk. Nothing of it is written before they are there,
    /// because the response for a single key has to be made in one step.
    private var nextPart: TransactionSteps.Part?
    private var stage = Stage.keeping
    private var buffer: AnswerBuffer
    private let headerSize: Int
    /// What the present walk has made.
    private var made: Measure
    private var open: [OpenResponse] = []
    private var begunCount = 0
    /// What the first walk has found: the responses in the order in which they begin, and the whole.
    private var measures: [Measure] = []
    private var whole: Measure?
    /// Where `releasePairs` goes back to; nil for the start.
    private var place: Place?
    private var drainedCount = 0
    /// The header, while the message is to be made once more.
    private var repetition: AnswerBuffer?

    private init(
        _ listing: Listing?, _ steps: TransactionSteps?, _ pin: ReadPin, _ context: ReadContext,
        header: consuming [UInt8]
    ) {
        (self.listing, self.steps, self.pin, self.context) = (listing, steps, pin, context)
        range = listing.map { RangeReader($0, context) }
        (headerSize, made) = (header.count, Measure(size: header.count))
        buffer = AnswerBuffer(header)
    }

    /// A Range on the newest state. Refuses with `compacted` or `futureRevision`.
    package convenience init(_ query: RangeQuery, _ context: ReadContext, header: Header) throws(ReadError) {
        let pin = try context.pin(for: query)
        let listing = Listing(query, current: pin.currentRevision)
        self.init(listing, nil, pin, context, header: header(pin.currentRevision))
    }

    /// A read-only Txn on the newest state.
    package convenience init(_ transaction: ReadOnlyTransaction, _ context: ReadContext, header: Header) {
        let pin = context.reader.keyspace.pin(from: transaction.oldestRevision)
        let steps = TransactionSteps(transaction.request, before: pin.currentRevision)
        self.init(nil, steps, pin, context, header: header(pin.currentRevision))
    }

    /// A write that has been applied.
    package convenience init(_ answer: DeferredAnswer, _ context: ReadContext, header: Header) {
        switch answer.content {
        case .previous(let listing):
            self.init(listing, nil, answer.pin, context, header: header(answer.revision) + answer.outline)
        case .transaction(let steps):
            self.init(nil, steps, answer.pin, context, header: header(answer.revision))
        }
    }

    package var messageSize: Int? { whole?.size }
    package var isLastMessage: Bool { true }
    package var readyBytes: Int { whole == nil ? 0 : buffer.readySize }
    package var copiedMessage: [UInt8]? {
        stage == .complete && buffer.size == messageSize ? buffer.copy : nil
    }

    package var workingBytes: Int { max(footprint, stage == .complete ? 0 : context.limits.workingBytes) }

    /// The bytes that it holds in memory.
    var footprint: Int {
        buffer.footprint + (range?.footprint ?? 0) + measures.count * MemoryLayout<Measure>.stride
    }

    package var canAdvance: Bool { canWalk || buffer.needsPrefetch(context.limits) }

    private var canWalk: Bool {
        guard stage == .remaking else { return stage != .complete }
        return !buffer.isDraining && buffer.size < context.limits.copiedBytesMax
    }

    package func drain(into room: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        invariant(whole != nil, "The bytes of an answer were asked for before its size was known.")
        let count = try unsafe buffer.drain(into: room)
        drainedCount += count
        if drainedCount == messageSize, let header = repetition.take() {
            (buffer, drainedCount, place) = (header, 0, nil)
            beginSecondWalk()
        }
        return count
    }

    /// Lets the same message follow its last byte once more.
    package func repeatOnce() {
        invariant(drainedCount == 0, "An answer was to be repeated after its header had left.")
        repetition = buffer
        repetition?.truncate(to: headerSize)
    }

    package func releasePairs() {
        invariant(whole != nil, "An answer was interrupted before its size was known.")
        nextPart = nil
        guard let place else { return beginSecondWalk() }
        (steps, range, made, open) = (place.steps, place.range, place.made, place.open)
        (stage, begunCount, buffer) = (.remaking, place.begunCount, AnswerBuffer())
    }

    package func advance(workMax: Int) throws(MVCCError) -> Int {
        invariant(canAdvance, "An answer was made faster than it is sent.")
        let work = canWalk ? try walk(workMax: workMax) : 1
        if whole != nil { try buffer.prefetch(context.limits) }
        return work
    }

    private func walk(workMax: Int) throws(MVCCError) -> Int {
        if stage == .remaking, buffer.size == 0, nextPart == nil, range?.sorts != true {
            place = Place(steps: steps, range: range, made: made, open: open, begunCount: begunCount)
        }
        var step = ReadStep(pin, context, workMax: workMax)
        if range == nil {
            nextPart = try steps?.next(&step)
            if case .response(_, _, _, let listing?) = nextPart { range = RangeReader(listing, context) }
        }
        let pairs = try range?.next(&step)
        if let part = nextPart.take() { try add(part) }
        if range != nil { try list(pairs) }
        let isAtEnd = range == nil && steps?.isDone != false
        if stage == .remaking {
            try verify(isAtEnd: isAtEnd)
            if isAtEnd { stage = .complete }
            skipDrained()
            return step.work
        }
        guard pin.isIntact else { throw .compacted(pin.currentRevision) }
        if isAtEnd {
            endFirstWalk()
        } else if buffer.footprint > headerSize + context.limits.keptBytesMax
            || range?.abandonLongSort() == true
        {
            stage = .measuring
            buffer.truncate(to: headerSize)
        }
        return step.work
    }

    private func add(_ part: TransactionSteps.Part) throws(MVCCError) {
        switch part {
        case .verdict(let holds):
            made.size += buffer.write { $0.appendField(TxnResponse.Field.succeeded, holds) }
        case .nestedBegins:
            beginResponse(ResponseOp.Field.responseTxn, takesSteps: true)
            made.size += buffer.write { $0.appendOperationStart() }
        case .nestedEnds: try endResponse()
        case .response(let kind, let revision, let deleted, let listing):
            beginResponse(kind, takesSteps: listing?.query.rangeEnd.isEmpty == false)
            made.size += buffer.write { $0.appendOperationStart(revision: revision, deleted: deleted) }
            if listing == nil { try endResponse() }
        }
    }

    private func list(_ pairs: PairPortion?) throws(MVCCError) {
        let totals = range?.isDone == true ? range?.totals : nil
        if let pairs {
            let size = try pairs.size()
            made.size += size
            made.checksum &+= pairs.checksum
            if stage != .remaking { pairCount += pairs.count }
            if stage != .measuring { try buffer.append(pairs, size: size, context.limits) }
        }
        guard let (more, count) = totals else { return }
        made.size += buffer.write { $0.appendTotals(more: more, count: count) }
        made.checksum &+= count
        range = nil
        if stage != .remaking { listingCount += 1 }
        if listing == nil { try endResponse() }
    }

    private func beginResponse(_ kind: Int, takesSteps: Bool) {
        let number = takesSteps ? begunCount : nil
        if let number, stage == .remaking {
            made.size += buffer.write { $0.appendOperationHead(kind, size: measures[number].size) }
        } else if takesSteps {
            measures.append(Measure())
        }
        if takesSteps { begunCount += 1 }
        open.append(OpenResponse(kind: kind, number: number, start: made.size, mark: buffer.end))
    }

    private func endResponse() throws(MVCCError) {
        let response = open[open.count - 1]
        defer { open.removeLast() }
        let size = made.size - response.start
        if let number = response.number {
            if stage == .remaking { return try verify(isAtEnd: true) }
            measures[number] = Measure(size: size, checksum: made.checksum)
        }
        let mark = stage == .measuring ? buffer.end : response.mark
        made.size += buffer.insert(at: mark) { $0.appendOperationHead(response.kind, size: size) }
    }

    private func endFirstWalk() {
        whole = made
        if stage == .measuring { return beginSecondWalk() }
        invariant(buffer.size == made.size, "An answer has another size than was measured.")
        stage = .complete
    }

    private func beginSecondWalk() {
        buffer.truncate(to: drainedCount < headerSize ? headerSize : 0)
        (stage, made, open, begunCount) = (.remaking, Measure(size: headerSize), [], 0)
        steps?.rewind()
        range = listing.map { RangeReader($0, context) }
        skipDrained()
    }

    /// Drops the bytes that were made again after `releasePairs`, although the client has them.
    private func skipDrained() { buffer.skip(drainedCount - (made.size - buffer.size)) }

    /// The last byte of a response is not sent unless the response is the one that was measured.
    private func verify(isAtEnd: Bool) throws(MVCCError) {
        let found = Measure(size: made.size - (open.last?.start ?? 0), checksum: made.checksum)
        guard let measured = open.last?.number.map({ measures[$0] }) ?? whole,
            found != measured, isAtEnd || found.size >= measured.size
        else { return }
        invariant(!pin.isIntact, "Two walks over the same pinned state have found different answers.")
        throw .compacted(pin.currentRevision)
    }
}
