import HTTP
import Store

/// The check of a request that takes too long for an event loop. It equals only itself, so that a queue does
/// not hash its bytes.
package final class RequestCheck: Sendable, Hashable {
    enum Kind: Sendable {
        /// Answered by `plain`.
        case form(RequestSchema)
        /// Answered by `transaction`.
        case transaction(operationsMax: Int)
    }

    package enum Finding: Sendable, Equatable {
        /// The request in its plain form.
        case plain([UInt8])
        case transaction(CheckedTransaction)
        case unreadable(GRPCStatus)
    }

    private let kind: Kind
    let request: [UInt8]

    init(_ kind: Kind, of request: [UInt8]) {
        self.kind = kind
        self.request = request
    }

    package static func == (a: RequestCheck, b: RequestCheck) -> Bool { a === b }
    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }

    func perform() -> Finding {
        let request = request
        // The span does not outlive `request`.
        let bytes = unsafe request.span.bytes
        switch kind {
        case .form(let schema):
            do { if try schema.isPlain(bytes) { return .plain(request) } } catch {
                return .unreadable(GRPCStatus(error))
            }
            return schema.plainForm(of: bytes).map(Finding.plain) ?? .unreadable(.malformedRequest)
        case .transaction(let operationsMax):
            return CheckedTransaction(bytes, operationsMax: operationsMax).map(Finding.transaction)
                ?? .unreadable(.malformedRequest)
        }
    }
}

/// What the KV service has to know of a Txn.
package struct CheckedTransaction: Sendable, Equatable {
    enum Verdict: Equatable {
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
