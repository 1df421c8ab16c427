import MVCC

/// Why a read gives no answer.
package enum ReadError: Error, Equatable {
    /// For the client: `compacted` or `futureRevision`.
    case refused(StoreError)
    /// The database failed.
    case failed(MVCCError)

    package init(_ error: MVCCError) {
        self = StoreError(error).map(ReadError.refused) ?? .failed(error)
    }
}

extension StoreError {
    /// Nil for errors that the request has not caused.
    package init?(_ error: MVCCError) {
        switch error {
        case .compacted: self = .compacted
        case .futureRevision: self = .futureRevision
        case .notInMemory, .backend, .damagedRecord, .recordCount: return nil
        }
    }
}
