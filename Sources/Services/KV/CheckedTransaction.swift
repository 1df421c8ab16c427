import Store

/// What the KV service has to know of a Txn.
struct CheckedTransaction: Sendable {
    enum Verdict {
        case refused(StoreError)
        case reads(Transaction)
        case writes(isBrief: Bool, changes: Int)
    }

    let quotaCost: Int
    let verdict: Verdict

    /// Nil for bytes that are no TxnRequest.
    @inline(__always) init?(_ bytes: borrowing RawSpan, operationsMax: Int) {
        guard let transaction = try? Transaction(decoding: bytes) else { return nil }
        quotaCost = transaction.quotaCost
        do { try transaction.validate(operationsMax: operationsMax, in: bytes) } catch {
            verdict = .refused(error)
            return
        }
        if transaction.isReadOnly {
            verdict = .reads(transaction)
        } else if transaction.isBrief {
            verdict = .writes(isBrief: true, changes: 1)
        } else {
            verdict = .writes(isBrief: false, changes: transaction.steps)
        }
    }
}
