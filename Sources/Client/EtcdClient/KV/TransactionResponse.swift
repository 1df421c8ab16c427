import EtcdAPI

/// What a transaction did.
public struct TransactionResponse: Sendable {
    /// The answer to one operation.
    public enum Answer: Sendable {
        case get(GetResponse)
        case put(PutResponse)
        case delete(DeleteResponse)
        case transaction(TransactionResponse)
    }

    /// The revision of the store behind the transaction.
    public let revision: Int64
    /// All conditions held, and the first list of operations was done; else the second.
    public let succeeded: Bool
    /// In the order of the operations.
    public let answers: [Answer]

    init(_ response: TxnResponse, revision: Int64? = nil) {
        let revision = revision ?? response.header.revision
        self.revision = revision
        succeeded = response.succeeded
        answers = response.responses.compactMap { answer in
            switch answer.response {
            case .responseRange(let found): .get(GetResponse(found, revision: revision))
            case .responsePut(let done): .put(PutResponse(done, revision: revision))
            case .responseDeleteRange(let done): .delete(DeleteResponse(done, revision: revision))
            case .responseTxn(let inner): .transaction(TransactionResponse(inner, revision: revision))
            case nil: nil
            }
        }
    }
}
