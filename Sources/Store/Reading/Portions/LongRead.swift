import MVCC

/// A read that is too long to be done at once. It is done in portions of bounded work, all on pinned
/// revisions: first `measure` finds the size of the answer, then its `body` walks the ranges again while the
/// client takes the bytes. So its memory does not grow with the answer.
package final class LongRead {
    package let pin: ReadPin
    private let room: SortRoom
    /// The revision for the response header.
    package let revision: Int64
    private var assembly: AnswerAssembly

    private init(_ steps: any AnswerSteps, revision: Int64, _ pin: ReadPin, _ room: SortRoom) {
        (self.pin, self.room, self.revision) = (pin, room, revision)
        assembly = AnswerAssembly(steps, pin, room)
    }

    package convenience init(_ answer: DeferredAnswer, room: SortRoom) {
        let outline = OutlineSteps(answer)
        let steps: any AnswerSteps =
            answer.omitted.map { TransactionSteps($0, outline, answer.pin) } ?? outline
        self.init(steps, revision: answer.revision, answer.pin, room)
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
    package convenience init(_ transaction: ReadOnlyTransaction, in keyspace: Keyspace, room: SortRoom) {
        let pin = keyspace.pin(from: transaction.oldestRevision)
        self.init(TransactionSteps(transaction.request, pin), revision: pin.currentRevision, pin, room)
    }

    package func release() { pin.release() }

    package var isMeasured: Bool { assembly.isDone }

    /// The listings that are measured, and their pairs.
    package var listingCount: Int { assembly.listingCount }
    package var pairCount: Int { assembly.pairCount }

    /// Does one portion, and adds its units to `work`.
    package func measure(_ work: inout Int) throws(ReadError) {
        do throws(MVCCError) { try assembly.advance(&work) } catch { throw ReadError(error) }
    }

    /// The message, once `isMeasured`. `header` is its field 1.
    package func body(header: [UInt8]) -> LongBody {
        guard isMeasured else {
            fatalError("The bytes of an answer were asked for before its size was known.")
        }
        return LongBody(header: header, assembly, pin, room)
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
