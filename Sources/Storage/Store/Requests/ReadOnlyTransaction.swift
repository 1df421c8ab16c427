/// A valid Txn that only reads, and is answered without the log.
package struct ReadOnlyTransaction: Sendable {
    /// Only one with few fields is kept decoded, for the log.
    package enum Form: Sendable {
        case decoded(Transaction)
        case long(text: String)
    }

    /// The TxnRequest.
    package let request: [UInt8]
    package let form: Form
    package let isSerializable: Bool
    /// The lowest revision that a Range of either branch names.
    let oldestRevision: Int64

    /// `transaction` is `request` decoded. It may have nested Txns only if it `isLong`.
    package init(_ transaction: Transaction, request: [UInt8], isLong: Bool) {
        self.request = request
        form = isLong ? .long(text: RequestText.text(ofReading: transaction)) : .decoded(transaction)
        isSerializable = transaction.isSerializable
        oldestRevision = transaction.oldestRevision
    }

    /// The request as the log shows it.
    package var text: String {
        switch form {
        case .decoded(let transaction): RequestText.text(ofReading: transaction)
        case .long(let text): text
        }
    }
}

extension Transaction {
    /// True if all operations are Ranges, or nested Txns of which the same is true.
    package var changesNothing: Bool {
        func changesNothing(_ operation: Operation) -> Bool {
            switch operation {
            case .range: true
            case .transaction(let nested): nested.changesNothing
            case .put, .deleteRange, .empty: false
            }
        }
        return success.allSatisfy(changesNothing) && failure.allSatisfy(changesNothing)
    }

    fileprivate var oldestRevision: Int64 {
        func older(_ oldest: Int64, _ operation: Operation) -> Int64 {
            switch operation {
            case .range(let query) where query.revision > 0: min(oldest, query.revision)
            case .transaction(let nested): min(oldest, nested.oldestRevision)
            default: oldest
            }
        }
        return failure.reduce(success.reduce(.max, older), older)
    }
}
