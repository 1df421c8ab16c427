import EtcdAPI
import EtcdClient

/// Where the messages of etcd's API hold keys, for `Namespace`: one shape for all messages that hold them
/// alike.
enum Shape: Sendable {
    /// A key in field 1: a put, a pair, the key of a lock.
    case named
    /// The name of a lock or an election in field 1. Unlike a key it may be empty.
    case queue
    /// A key, and the end of a range in field 2.
    case interval
    case txn, comparison, operation
    case rangeAnswer, rangeStreamAnswer, deleteAnswer, txnAnswer, operationAnswer
    case watchAnswer, event
    case lockAnswer, timeToLiveAnswer
    /// Of an election: its name, and the key of who leads.
    case leader
    /// With a `leader` in field 1, or in field 2.
    case leaderFirst, leaderSecond
    /// With a pair in field 2.
    case pairSecond
    /// No keys.
    case plain

    enum Part {
        case key
        case name
        case rangeEnd
        /// One of the keys of a lease, which may lie outside of the namespace.
        case attachedKey
        case message(Shape)
    }

    /// What a field is; nil: nothing that has to do with keys. One message stands for all of its shape.
    func part(_ field: Int) -> Part? {
        switch (self, field) {
        case (.named, KeyValue.Field.key), (.interval, RangeRequest.Field.key),
            (.comparison, Compare.Field.key), (.lockAnswer, LockResponse.Field.key),
            (.leader, LeaderKey.Field.name), (.leader, LeaderKey.Field.key):
            .key
        case (.queue, LockRequest.Field.name): .name
        case (.interval, RangeRequest.Field.rangeEnd), (.comparison, Compare.Field.rangeEnd): .rangeEnd
        case (.timeToLiveAnswer, LeaseTimeToLiveResponse.Field.keys): .attachedKey
        default: inner(field).map(Part.message)
        }
    }

    private func inner(_ field: Int) -> Shape? {
        switch (self, field) {
        case (.txn, TxnRequest.Field.compare): .comparison
        case (.txn, TxnRequest.Field.success), (.txn, TxnRequest.Field.failure): .operation
        case (.operation, RequestOp.Field.requestRange): .interval
        case (.operation, RequestOp.Field.requestDeleteRange): .interval
        case (.operation, RequestOp.Field.requestPut): .named
        case (.operation, RequestOp.Field.requestTxn): .txn
        case (.rangeAnswer, RangeResponse.Field.kvs), (.pairSecond, PutResponse.Field.prevKv): .named
        case (.deleteAnswer, DeleteRangeResponse.Field.prevKvs): .named
        case (.event, Event.Field.kv), (.event, Event.Field.prevKv): .named
        case (.rangeStreamAnswer, RangeStreamResponse.Field.rangeResponse): .rangeAnswer
        case (.txnAnswer, TxnResponse.Field.responses): .operationAnswer
        case (.operationAnswer, ResponseOp.Field.responseRange): .rangeAnswer
        case (.operationAnswer, ResponseOp.Field.responsePut): .pairSecond
        case (.operationAnswer, ResponseOp.Field.responseDeleteRange): .deleteAnswer
        case (.operationAnswer, ResponseOp.Field.responseTxn): .txnAnswer
        case (.watchAnswer, WatchResponse.Field.events): .event
        case (.leaderFirst, ResignRequest.Field.leader): .leader
        case (.leaderSecond, CampaignResponse.Field.leader): .leader
        default: nil
        }
    }
}

extension Method {
    /// Of its request, and of each message of its answer.
    var shapes: (request: Shape, answer: Shape) {
        switch self {
        case .range: (.interval, .rangeAnswer)
        case .rangeStream: (.interval, .rangeStreamAnswer)
        case .put: (.named, .pairSecond)
        case .deleteRange: (.interval, .deleteAnswer)
        case .txn: (.txn, .txnAnswer)
        case .watch: (.interval, .watchAnswer)
        case .leaseTimeToLive: (.plain, .timeToLiveAnswer)
        case .lock: (.queue, .lockAnswer)
        case .unlock: (.named, .plain)
        case .campaign: (.queue, .leaderSecond)
        case .proclaim, .resign: (.leaderFirst, .plain)
        case .leader, .observe: (.queue, .pairSecond)
        default: (.plain, .plain)
        }
    }
}
