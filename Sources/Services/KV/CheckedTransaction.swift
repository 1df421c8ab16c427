import Store
import Wire

/// What the KV service has to know of a Txn.
struct CheckedTransaction: Sendable {
    enum Verdict {
        case refused(StoreError)
        case reads(ReadOnlyTransaction)
        case writes(isBrief: Bool, changes: Int)
    }

    let quotaCost: Int
    let verdict: Verdict
    /// Whether its answer is likely to list pairs. That of a compare-and-swap is not, which reads its key
    /// only when it fails. It is false for a long Txn, of which the `ProposalQueue` lets few pass at a time.
    let listsPairs: Bool

    /// Nil for bytes that are no TxnRequest. `isLong` is for one with many fields. That would hold up the
    /// log, so it is read without it even if it has nested Txns, unless it is `forLog`.
    @inline(__always) init?(
        _ bytes: borrowing RawSpan, operationsMax: Int, isLong: Bool = false, forLog: Bool = false
    ) {
        guard let transaction = try? Transaction(decoding: bytes) else { return nil }
        quotaCost = transaction.quotaCost
        listsPairs =
            !isLong
            && (transaction.success.contains { $0.mayRead } || transaction.failure.count { $0.mayRead } > 1)
        do { try transaction.validate(operationsMax: operationsMax, in: bytes) } catch {
            verdict = .refused(error)
            return
        }
        if transaction.isReadOnly || (isLong && !forLog && transaction.changesNothing) {
            verdict = .reads(ReadOnlyTransaction(transaction, request: bytes.copied(), isLong: isLong))
        } else if transaction.isBrief {
            verdict = .writes(isBrief: true, changes: 1)
        } else {
            verdict = .writes(isBrief: false, changes: transaction.steps)
        }
    }
}

extension Transaction.Operation {
    fileprivate var mayRead: Bool {
        switch self {
        case .range, .transaction: true
        case .put, .deleteRange, .empty: false
        }
    }
}
