import EtcdAPI
import Raft
import Store
import Wire

/// Encodes the request for an operation.
extension Operation {
    /// The data of the entry that a member proposes without a client.
    func entry(id: UInt64) -> [UInt8] {
        guard let entryKind else { fatalError("\(self) does not become a normal entry of the log.") }
        return AuthIdentity().entry(entryKind, request, id: id)
    }

    /// Nil unless it goes through the log as a normal entry.
    var entryKind: InternalRaftRequest.Kind? {
        switch self {
        case .put: .put
        case .delete: .deleteRange
        case .transaction(let transaction): transaction.isReadOnly ? nil : .txn
        case .compact: .compaction
        case .grant: .leaseGrant
        case .revoke: .leaseRevoke
        case .account(let change): change.route.kind
        case .range, .keepAlive, .change, .announcement, .login, .issueToken: nil
        }
    }

    var method: Method {
        switch self {
        case .put: .put
        case .delete: .deleteRange
        case .transaction: .txn
        case .range(let query): query.isStreamed ? .rangeStream : .range
        case .compact: .compact
        case .grant: .leaseGrant
        case .revoke: .leaseRevoke
        case .keepAlive: .leaseKeepAlive
        case .account(let change): change.route.method
        case .login: .authenticate
        case .change, .announcement, .issueToken: fatalError("\(self) is no call of a client.")
        }
    }

    var request: [UInt8] {
        var bytes: [UInt8] = []
        switch self {
        case .put(let put): return put.encoded
        case .delete(let span, let wantsPrevious): return span.deletion(wantsPrevious: wantsPrevious)
        case .transaction(let transaction): return transaction.encoded
        case .range(let query): return query.encoded
        case .compact(let revision, let isPhysical):
            bytes.appendField(1, revision)
            bytes.appendField(2, isPhysical)
        case .grant(let lease, let ttl):
            bytes.appendField(1, ttl)
            bytes.appendField(2, lease)
        case .revoke(let lease), .keepAlive(let lease): bytes.appendField(1, lease)
        case .account(let change): return change.request
        case .login(let user, let password): return AccountChange.fields(user, password)
        case .change, .announcement, .issueToken: fatalError("\(self) has no request in a run.")
        }
        return bytes
    }
}

extension Operation.Put {
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendField(1, always: Key.bytes(key))
        bytes.appendField(2, always: value)
        bytes.appendField(3, lease)
        bytes.appendField(4, wantsPrevious)
        return bytes
    }
}

extension Operation.KeySpan {
    func append(to bytes: inout [UInt8], from field: Int = 1) {
        bytes.appendField(field, always: Key.bytes(first))
        if let end { bytes.appendField(field + 1, always: Key.bytes(end)) }
    }

    fileprivate func deletion(wantsPrevious: Bool) -> [UInt8] {
        var bytes: [UInt8] = []
        append(to: &bytes)
        bytes.appendField(3, wantsPrevious)
        return bytes
    }
}

extension Operation.Query {
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        span.append(to: &bytes)
        bytes.appendField(3, UInt64(limit))
        bytes.appendField(4, revision)
        if let order {
            bytes.appendField(5, UInt64(order.isDescending ? 2 : 1))
            bytes.appendField(6, UInt64(order.target.rawValue))
        }
        bytes.appendField(7, isSerializable)
        bytes.appendField(8, isKeysOnly)
        bytes.appendField(9, isCountOnly)
        bytes.appendField(10, modMin)
        return bytes
    }
}

extension Operation.Txn {
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for compare in compares { bytes.appendField(1, always: compare.encoded) }
        for step in success { bytes.appendField(2, always: step.encoded) }
        for step in failure { bytes.appendField(3, always: step.encoded) }
        return bytes
    }
}

extension Operation.Txn.Compare {
    /// {1 result, 2 target, 3 key, 4 version | 5 create_revision | 6 mod_revision | 7 value}.
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendField(1, UInt64(relation.rawValue))
        bytes.appendField(2, UInt64(target.rawValue))
        bytes.appendField(3, always: Key.bytes(key))
        if target == .value {
            bytes.appendField(7, always: value)
        } else {
            bytes.appendField(4 + target.rawValue, always: UInt64(bitPattern: number))
        }
        return bytes
    }
}

extension Operation.Txn.Step {
    /// A RequestOp {1 range, 2 put, 3 delete_range}.
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        switch self {
        case .range(let query): bytes.appendField(1, always: query.encoded)
        case .put(let put): bytes.appendField(2, always: put.encoded)
        case .delete(let span, let wantsPrevious):
            bytes.appendField(3, always: span.deletion(wantsPrevious: wantsPrevious))
        case .touch: fatalError("No client of a run sends a Put without a value.")
        }
        return bytes
    }
}
