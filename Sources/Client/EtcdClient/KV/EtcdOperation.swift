import EtcdAPI
import FoundationEssentials

/// A read or a write, alone or in a transaction.
public struct EtcdOperation: Sendable {
    let request: RequestOp.OneOf_Request

    /// The order of what a read finds.
    public struct Order: Sendable {
        /// What decides it.
        public enum Target: Sendable { case key, version, createRevision, modRevision, value }

        let target: RangeRequest.SortTarget
        let order: RangeRequest.SortOrder

        public static func ascending(_ target: Target) -> Order { Order(target, .ascend) }
        public static func descending(_ target: Target) -> Order { Order(target, .descend) }

        private init(_ target: Target, _ order: RangeRequest.SortOrder) {
            self.order = order
            self.target =
                switch target {
                case .key: .key
                case .version: .version
                case .createRevision: .create
                case .modRevision: .mod
                case .value: .value
                }
        }
    }

    /// Reads keys, by default the newest values in the order of the keys.
    ///
    /// `revision`: as it was then. `isSerializable`: from the state of the member asked, which may be behind.
    public static func get(
        _ range: KeyRange, limit: Int64 = 0, revision: Int64 = 0, order: Order? = nil,
        keysOnly: Bool = false, countOnly: Bool = false, isSerializable: Bool = false
    ) -> EtcdOperation {
        var request = RangeRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.limit = limit
        request.revision = revision
        if let order {
            request.sortTarget = order.target
            request.sortOrder = order.order
        }
        request.keysOnly = keysOnly
        request.countOnly = countOnly
        request.serializable = isSerializable
        return EtcdOperation(request: .requestRange(request))
    }

    /// Writes a key.
    ///
    /// `lease`: the key ends with it; without one it stays. `returnsPrevious`: the answer has the key as it
    /// was.
    public static func put(
        _ key: Bytes, _ value: Bytes, lease: LeaseID? = nil, returnsPrevious: Bool = false
    ) -> EtcdOperation {
        var request = PutRequest()
        request.key = Data(key.array)
        request.value = Data(value.array)
        request.lease = lease?.rawValue ?? 0
        request.prevKv = returnsPrevious
        return EtcdOperation(request: .requestPut(request))
    }

    /// Deletes keys.
    public static func delete(_ range: KeyRange, returnsPrevious: Bool = false) -> EtcdOperation {
        var request = DeleteRangeRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.prevKv = returnsPrevious
        return EtcdOperation(request: .requestDeleteRange(request))
    }

    /// A transaction within a transaction.
    public static func transaction(
        if conditions: [Condition], then success: [EtcdOperation], else failure: [EtcdOperation] = []
    ) -> EtcdOperation {
        EtcdOperation(request: .requestTxn(TxnRequest(conditions, success, failure)))
    }
}

extension TxnRequest {
    init(_ conditions: [Condition], _ success: [EtcdOperation], _ failure: [EtcdOperation]) {
        self.init()
        compare = conditions.map(\.compare)
        self.success = success.map(RequestOp.init)
        self.failure = failure.map(RequestOp.init)
    }
}

extension RequestOp {
    fileprivate init(_ operation: EtcdOperation) {
        self.init()
        request = operation.request
    }
}
