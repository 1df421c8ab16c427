import EtcdAPI
import Raft

/// What can be said of an entry before it is applied.
extension Entry {
    /// True for a Put, a DeleteRange or a Txn.
    package var concernsKeysOnly: Bool {
        guard let kind = request?.kind else { return false }
        return kind == .put || kind == .deleteRange || kind == .txn
    }

    /// The id of its request if that is a Put or a Txn that `hasFewKeys`; otherwise nil.
    package var idIfFewKeys: UInt64? {
        guard let request else { return nil }
        if request.kind == .put { return request.id }
        guard request.kind == .txn else { return nil }
        // The span does not outlive `data`.
        let transaction = unsafe try? Transaction(decoding: data.span.bytes, at: request.at)
        return transaction?.hasFewKeys == true ? request.id : nil
    }

    package var enablesAuthentication: Bool { request?.kind == .authEnable }
    package var disablesAuthentication: Bool { request?.kind == .authDisable }

    /// Nil if it has no request.
    package var reach: RequestReach? {
        guard let request, let kind = request.kind else { return nil }
        // The span does not outlive `data`.
        return unsafe RequestReach(kind, data.span.bytes.extracting(request.at))
    }

    var request: EntryRequest? {
        guard kind == .normal else { return nil }
        // The span does not outlive `data`.
        return unsafe try? EntryRequest(decoding: data.span.bytes)
    }
}
