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

    /// What a field is; nil: nothing that has to do with keys. The numbers are those of the .proto files in
    /// `Sources/EtcdAPI/Protos`.
    func part(_ field: Int) -> Part? {
        switch (self, field) {
        case (.named, 1), (.interval, 1), (.comparison, 3), (.lockAnswer, 2), (.leader, 1...2): .key
        case (.queue, 1): .name
        case (.interval, 2), (.comparison, 64): .rangeEnd
        case (.timeToLiveAnswer, 5): .attachedKey
        case (.txn, 1): .message(.comparison)
        case (.txn, 2...3): .message(.operation)
        case (.operation, 1), (.operation, 3): .message(.interval)
        case (.operation, 2): .message(.named)
        case (.operation, 4): .message(.txn)
        case (.rangeAnswer, 2), (.deleteAnswer, 3), (.pairSecond, 2), (.event, 2...3): .message(.named)
        case (.rangeStreamAnswer, 1), (.operationAnswer, 1): .message(.rangeAnswer)
        case (.txnAnswer, 3): .message(.operationAnswer)
        case (.operationAnswer, 2): .message(.pairSecond)
        case (.operationAnswer, 3): .message(.deleteAnswer)
        case (.operationAnswer, 4): .message(.txnAnswer)
        case (.watchAnswer, 11): .message(.event)
        case (.leaderFirst, 1), (.leaderSecond, 2): .message(.leader)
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
