import Wire

/// A valid Txn that only reads, and is answered without the log. It is not kept decoded, which would take up
/// to twenty times the bytes of the request while it waits.
package struct ReadOnlyTransaction: Sendable {
    /// The TxnRequest.
    package let request: [UInt8]
    package let isSerializable: Bool
    /// The lowest and the highest revision that a Range of either branch names.
    let oldestRevision: Int64
    package let newestRevision: Int64
    /// Set for one with so many fields that an event loop must not decode it.
    private let longText: String?

    /// `transaction` is `request` decoded. It may have nested Txns only if it `isLong`.
    package init(_ transaction: Transaction, request: [UInt8], isLong: Bool) {
        self.request = request
        longText = isLong ? RequestText.text(ofReading: transaction) : nil
        isSerializable = transaction.isSerializable
        (oldestRevision, newestRevision) = transaction.revisions(widening: (.max, 0))
    }

    package var isLong: Bool { longText != nil }

    /// Decodes the request again.
    package func decoded() -> Transaction {
        let request = request
        // The span does not outlive `request`.
        guard let transaction = try? unsafe Transaction(decoding: request.span.bytes) else {
            fatalError("A Txn that was decoded before cannot be decoded.")
        }
        return transaction
    }

    /// The request as the server's log shows it.
    package var text: String { longText ?? RequestText.text(ofReading: decoded()) }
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

    fileprivate typealias Revisions = (oldest: Int64, newest: Int64)

    fileprivate func revisions(widening known: Revisions) -> Revisions {
        func widen(_ known: Revisions, _ operation: Operation) -> Revisions {
            switch operation {
            case .range(let query) where query.revision > 0:
                (min(known.oldest, query.revision), max(known.newest, query.revision))
            case .transaction(let nested): nested.revisions(widening: known)
            default: known
            }
        }
        return failure.reduce(success.reduce(known, widen), widen)
    }
}
