import EtcdAPI
import MVCC
import Wire

/// The keys that a Put, a DeleteRange or a Txn may concern, whichever branches it takes.
package struct RequestReach {
    package private(set) var written: [KeyRange] = []
    /// The keys without whose stored values it cannot be applied. Their revisions are in the index.
    package private(set) var needed: [KeyRange] = []

    /// Any other request concerns no key, and neither does one that cannot be decoded.
    package init(_ kind: InternalRaftRequest.Kind, _ bytes: borrowing RawSpan) {
        let operation: Transaction.Operation? =
            switch kind {
            case .put: (try? PutCommand(decoding: bytes)).map { .put($0) }
            case .deleteRange: (try? DeleteRangeCommand(decoding: bytes)).map { .deleteRange($0) }
            case .txn: (try? Transaction(decoding: bytes)).map { .transaction($0) }
            default: nil
            }
        var open = operation.map { [$0] } ?? []
        while let next = open.popLast() {
            switch next {
            case .put(let put):
                let key = KeyRange(key: bytes.copied(put.key))
                written.append(key)
                if put.keepsSome { needed.append(key) }
            case .deleteRange(let command):
                written.append(KeyRange(key: command.key, rangeEnd: command.rangeEnd))
            case .transaction(let transaction):
                needed += transaction.compares
                    .filter { $0.target == Comparison.Target.value || $0.target == Comparison.Target.lease }
                    .map { KeyRange(key: $0.key, rangeEnd: $0.rangeEnd) }
                open += transaction.success + transaction.failure
            case .range, .empty: break
            }
        }
    }
}
