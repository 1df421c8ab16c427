import EtcdAPI
import Invariants
import MVCC
import Wire

extension Transaction {
    /// What a read-only Txn answers: TxnResponse from field 2 on, and the revision of its header.
    package struct Answer: Sendable, Equatable {
        package var revision: Int64
        package var response: [UInt8]
        /// Ranges that were executed.
        package var ranges = 0
    }

    /// Evaluates a read-only Txn (`isReadOnly`) on the newest state, all of it at one revision. Returns nil
    /// if it has to be a `LongRead`.
    package func read(
        from reader: KeyspaceReader, within allowance: inout ReadAllowance
    ) throws(ReadError) -> Answer? {
        invariant(isReadOnly, "A transaction that writes was executed as one that only reads.")
        let current = reader.currentRevision
        do {
            return try read(from: reader, at: current, &allowance)
        } catch .refused(.compacted) where current < reader.compactedRevision {
            // The state was compacted between two of the reads, which cannot happen to a long read.
            return nil
        } catch {
            throw error
        }
    }

    private func read(
        from reader: KeyspaceReader, at current: Int64, _ allowance: inout ReadAllowance
    ) throws(ReadError) -> Answer? {
        let select: Selecting = { (range, revision, options) throws(MVCCError) in
            try reader.select(range, revision: revision > 0 ? revision : current, options: options)
        }
        var check = ConditionCheck(compares[...])
        while check.verdict == nil, allowance.work > 0 {
            do { allowance.work -= try check.advance(by: allowance.work, select) } catch {
                throw ReadError(error)
            }
        }
        guard let holds = check.verdict else { return nil }
        for case .range(let query) in operations(ifHolds: holds) {
            let refusal = query.refusal(current: current, compacted: reader.compactedRevision)
            if let refusal { throw .refused(refusal) }
        }
        var answer = Answer(revision: current, response: [])
        answer.response.appendField(TxnResponse.Field.succeeded, holds)
        for case .range(let query) in operations(ifHolds: holds) {
            do throws(MVCCError) {
                guard let range = try allowance.smallAnswer(query, select) else { return nil }
                defer { range.release() }
                try answer.response.appendOperation(range, revision: current)
            } catch {
                throw ReadError(error)
            }
            answer.ranges += 1
        }
        return answer
    }
}

/// ResponseOps inside a TxnResponse (field 3): each holds one message with a header of its own, which has
/// nothing but the revision.
extension [UInt8] {
    /// Without an answer the response has only its header.
    mutating func appendOperation(_ answer: RangeAnswer?, revision: Int64) throws(MVCCError) {
        var message: [UInt8] = []
        message.reserveCapacity(24 + (try answer?.bodySize() ?? 0))
        message.appendRevisionHeader(revision)
        try answer?.append(to: &message)
        appendOperation(ResponseOp.Field.responseRange, message)
    }

    /// Field 3 of a TxnResponse: a ResponseOp whose field `number` is `message`.
    mutating func appendOperation(_ number: Int, _ message: [UInt8]) {
        appendOperationHead(number, size: message.count)
        append(contentsOf: message)
    }

    /// What comes before such a message of `size` bytes.
    mutating func appendOperationHead(_ number: Int, size: Int) {
        appendBytesTag(TxnResponse.Field.responses)
        appendVarint(UInt64(1 + varintSize(UInt64(size)) + size))
        appendBytesTag(number)
        appendVarint(UInt64(size))
    }

    mutating func appendRevisionHeader(_ revision: Int64) {
        appendResponseHeader(identity: [], revision: revision, raftTerm: 0)
    }
}
