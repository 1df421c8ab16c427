import EtcdAPI
import FoundationEssentials
import MVCC
import Store
import SwiftProtobuf

/// The keys of one lock or election: its name, a slash, and a lease in hexadecimal.
struct Queue {
    private let prefix: Data
    private let end: Data

    init(name: Data) {
        prefix = name + [UInt8(ascii: "/")]
        end = name + [UInt8(ascii: "/") + 1]
    }

    var range: KeyRange { KeyRange(key: Array(prefix), rangeEnd: Array(end)) }

    func key(lease: Int64) -> Data { prefix + Array(String(lease, radix: 16).utf8) }

    /// Finds the pair that was created first: the holder of the lock, or the leader.
    var oldest: RangeQuery {
        var query = RangeQuery(key: Array(prefix), rangeEnd: Array(end))
        (query.sortOrder, query.sortTarget, query.limit) = (.ascend, .create, 1)
        return query
    }

    /// The same as an operation of a Txn, without the value.
    var getOldest: RequestOp {
        .with {
            $0.requestRange = .with {
                ($0.key, $0.rangeEnd, $0.limit) = (prefix, end, 1)
                ($0.sortOrder, $0.sortTarget, $0.keysOnly) = (.ascend, .create, true)
            }
        }
    }

    /// Lists the keys that were created first, without their values.
    func front(count: Int) -> RangeQuery {
        var query = oldest
        (query.limit, query.keysOnly) = (Int64(count), true)
        return query
    }
}

extension TxnRequest {
    /// `if create_revision(key) == revision then success`.
    init(if key: Data, wasCreatedAt revision: Int64, then success: [RequestOp]) {
        self.init()
        compare = [.with { ($0.key, $0.target, $0.createRevision) = (key, .create, revision) }]
        self.success = success
    }
}

extension RequestOp {
    static func getRevisions(_ key: Data) -> RequestOp {
        .with { $0.requestRange = .with { ($0.key, $0.keysOnly) = (key, true) } }
    }

    /// Writes a key again with the value and the lease that it has.
    static func touch(_ key: Data) -> RequestOp {
        .with { $0.requestPut = .with { ($0.key, $0.ignoreValue, $0.ignoreLease) = (key, true, true) } }
    }

    static func put(_ key: Data, _ value: Data, lease: Int64) -> RequestOp {
        .with { $0.requestPut = .with { ($0.key, $0.value, $0.lease) = (key, value, lease) } }
    }

    static func delete(_ key: Data) -> RequestOp { .with { $0.requestDeleteRange.key = key } }
}
