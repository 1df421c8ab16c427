import EtcdAPI
import MVCC
import Wire

/// A read that is too long to be done at once. It is done in portions of bounded work, all on pinned
/// revisions: first `measure` finds the size of the answer, then its `body` walks the ranges again while the
/// client takes the bytes. So its memory does not grow with the answer.
package final class LongRead {
    private enum State {
        /// A read-only Txn whose branch is not known yet.
        case deciding(Transaction, ConditionCheck)
        case measuring(DeferredAnswer)
    }

    package let pin: ReadPin
    /// The revision for the response header.
    package let revision: Int64
    private let room: SortRoom
    private var state: State
    private var measure: ListingMeasure?
    private var measured: [MeasuredListing] = []
    private var copiedBytes = 0

    package init(_ answer: DeferredAnswer, room: SortRoom) {
        (pin, revision, self.room, state) = (answer.pin, answer.revision, room, .measuring(answer))
    }

    /// A Range on the newest state.
    package convenience init(_ query: RangeQuery, in keyspace: Keyspace, room: SortRoom) throws(ReadError) {
        let pin = try query.pin(keyspace)
        let listing = Listing(query, current: pin.currentRevision)
        self.init(
            DeferredAnswer(revision: pin.currentRevision, outline: [], isTransaction: false, [listing], pin),
            room: room)
    }

    /// A read-only Txn on the newest state.
    package init(_ transaction: Transaction, in keyspace: Keyspace, room: SortRoom) {
        var oldest = Int64.max
        for case .range(let query) in transaction.success + transaction.failure where query.revision > 0 {
            oldest = min(oldest, query.revision)
        }
        pin = keyspace.pin(from: oldest)
        revision = pin.currentRevision
        self.room = room
        state = .deciding(transaction, ConditionCheck(transaction.compares[...]))
    }

    package func release() { pin.release() }

    package var isMeasured: Bool {
        if case .measuring(let answer) = state { measured.count == answer.listings.count } else { false }
    }

    /// The listings that are measured, and their pairs.
    package var listingCount: Int { measured.count }
    package var pairCount: Int { measured.reduce(0) { $0 + $1.tally.pairs } }

    /// Does one portion, and adds its units to `work`.
    package func measure(_ work: inout Int) throws(ReadError) {
        do throws(MVCCError) { try advance(&work) } catch { throw ReadError(error) }
        guard pin.isIntact else { throw .refused(.compacted) }
        if case .deciding(let transaction, let check) = state, let holds = check.verdict {
            state = .measuring(try answer(transaction.operations(ifHolds: holds), holds: holds))
        }
    }

    private func advance(_ work: inout Int) throws(MVCCError) {
        switch state {
        case .deciding(let transaction, var check):
            work += try check.advance { (range, _, options) throws(MVCCError) in
                try pin.select(range, revision: revision, options: options)
            }
            state = .deciding(transaction, check)
        case .measuring(let answer):
            var next =
                measure.take()
                ?? ListingMeasure(
                    answer.listings[measured.count], pin,
                    copiedBytesMax: ReadWork.copiedBytesMax - copiedBytes)
            try next.advance(&work, pin, room)
            guard next.isDone else { return measure = next }
            measured.append(next.result)
            copiedBytes += next.result.copy?.count ?? 0
        }
    }

    private func answer(_ operations: [Transaction.Operation], holds: Bool) throws(ReadError)
        -> DeferredAnswer
    {
        var (outline, header, listings): ([UInt8], [UInt8], [Listing]) = ([], [], [])
        outline.appendField(TxnResponse.Field.succeeded, holds)
        header.appendRevisionHeader(revision)
        for case .range(let query) in operations {
            if let refusal = query.refusal(current: revision, compacted: pin.compactedRevision) {
                throw .refused(refusal)
            }
            var listing = Listing(query, current: revision)
            listing.operation = listings.count
            listings.append(listing)
            outline.appendOperation(ResponseOp.Field.responseRange, header)
        }
        return DeferredAnswer(revision: revision, outline: outline, isTransaction: true, listings, pin)
    }

    /// The message, once `isMeasured`. `header` is its field 1.
    package func body(header: [UInt8]) -> LongBody {
        guard isMeasured, case .measuring(let answer) = state else {
            fatalError("The bytes of an answer were asked for before its size was known.")
        }
        return LongBody(AnswerPieces(header: header, answer, measured), pin, room)
    }
}

extension RangeQuery {
    /// Pins the revision that it reads. Refuses with `compacted` or `futureRevision`.
    func pin(_ keyspace: Keyspace) throws(ReadError) -> ReadPin {
        guard revision > 0 else { return keyspace.pin() }
        let pin = keyspace.pin(from: revision)
        if let refusal = refusal(current: pin.currentRevision, compacted: pin.compactedRevision) {
            throw .refused(refusal)
        }
        return pin
    }
}
