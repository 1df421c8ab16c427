import Store
import Wire

/// What the KV service has to know of a Txn.
struct CheckedTransaction: Sendable {
    enum Verdict {
        case refused(StoreError)
        case reads(ReadOnlyTransaction)
        case writes(changes: Int)
    }

    let quotaCost: Int
    let verdict: Verdict
    /// Whether its answer may list pairs.
    let listsPairs: Bool

    /// Nil for bytes that are no TxnRequest. `isLong` is for one with many fields. That would hold up the
    /// log, so it is read without it even if it has nested Txns, unless it is `forLog`.
    @inline(__always) init?(
        _ bytes: borrowing RawSpan, operationsMax: Int, isLong: Bool = false, forLog: Bool = false
    ) {
        guard let transaction = try? Transaction(decoding: bytes) else { return nil }
        quotaCost = transaction.quotaCost
        listsPairs =
            transaction.success.contains { $0.mayRead } || transaction.failure.contains { $0.mayRead }
        do { try transaction.validate(operationsMax: operationsMax, in: bytes) } catch {
            verdict = .refused(error)
            return
        }
        if transaction.isReadOnly || (isLong && !forLog && transaction.changesNothing) {
            verdict = .reads(ReadOnlyTransaction(transaction, request: bytes.copied(), isLong: isLong))
        } else {
            verdict = .writes(changes: transaction.hasFewKeys ? 1 : transaction.steps)
        }
    }
}

extension Transaction.Operation {
    fileprivate var mayRead: Bool {
        switch self {
        case .range, .transaction: true
        case .put(let put): put.wantsPrevious
        case .deleteRange(let deletion): deletion.wantsPrevious
        case .empty: false
        }
    }
}
