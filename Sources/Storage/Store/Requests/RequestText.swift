import EtcdAPI
import Raft
import Wire

/// Requests as etcd's log shows them, with the sizes of values: `put:<key:"a" value_size:26 >`.
///
/// Keys may contain any bytes. They are quoted as in Go, and long ones are cut.
package enum RequestText {
    private static let charactersMax = 1024
    private static let operationsMax = 8

    /// A request that was read from the log.
    package struct Logged: Sendable {
        /// The id under which the answer is expected.
        package var id: UInt64 { request.id }
        fileprivate let request: EntryRequest
        fileprivate let data: [UInt8]

        /// This decodes all of the request.
        package var text: String {
            // The span does not outlive `data`.
            let text = unsafe RequestText.text(of: request, in: data.span.bytes)
            return cut("header:<ID:\(id) > \(text)")
        }
    }

    /// Returns the request that probably took longest among entries that were applied together: one for many
    /// keys rather than one for a few, and otherwise the largest. Returns nil if there is no request among
    /// them.
    package static func heaviest(of entries: [Entry]) -> Logged? {
        var found: (request: EntryRequest, data: [UInt8], weight: Int)?
        for entry in entries where entry.kind == .normal && !entry.data.isEmpty {
            guard let request = try? unsafe EntryRequest(decoding: entry.data.span.bytes) else { continue }
            let weight = entry.data.count + (isBroad(request.kind) ? 1 << 40 : 0)
            if weight > found?.weight ?? -1 { found = (request, entry.data, weight) }
        }
        return found.map { Logged(request: $0.request, data: $0.data) }
    }

    private static func isBroad(_ kind: InternalRaftRequest.Kind?) -> Bool {
        switch kind {
        case .deleteRange, .leaseRevoke, .compaction, .range: true
        default: false
        }
    }

    private static func text(of request: EntryRequest, in bytes: borrowing RawSpan) -> String {
        let at = request.at
        switch request.kind {
        case .put:
            guard let put = try? PutCommand(decoding: bytes, at: at) else { break }
            return "put:<\(text(of: put, in: bytes))>"
        case .deleteRange:
            guard let command = try? DeleteRangeCommand(decoding: bytes, at: at) else { break }
            return "delete_range:<\(keys(command.key, command.rangeEnd))>"
        case .txn:
            let isLong = RequestSchema.transaction.hasManyFields(bytes.extracting(at))
            guard let transaction = try? Transaction(decoding: bytes, at: at, omitsRanges: isLong) else {
                break
            }
            return "txn:<\(text(of: transaction, in: bytes))>"
        case .leaseRevoke, .compaction:
            guard let fields = try? Fields(decoding: bytes, at: at) else { break }
            let isLease = request.kind == .leaseRevoke
            return isLease
                ? "lease_revoke:<id:\(String(UInt64(bitPattern: fields.number(1)), radix: 16)) >"
                : "compaction:<revision:\(fields.number(1)) >"
        default: break
        }
        return request.kind.map { "\($0):<size:\(at.count) >" } ?? "unknown:<>"
    }

    /// Returns the text of a Range.
    package static func text(of query: RangeQuery) -> String {
        var text = keys(query.key, query.rangeEnd)
        if query.limit > 0 { text += "limit:\(query.limit) " }
        if query.revision > 0 { text += "revision:\(query.revision) " }
        if query.serializable { text += "serializable:true " }
        if query.keysOnly { text += "keys_only:true " }
        if query.countOnly { text += "count_only:true " }
        return cut(text)
    }

    /// Returns the text of a Txn that only reads.
    static func text(ofReading transaction: Transaction) -> String {
        let text = unsafe text(of: transaction, in: [UInt8]().span.bytes)
        return cut("txn:<" + text + ">")
    }

    private static func text(of put: PutCommand, in bytes: borrowing RawSpan) -> String {
        keys(bytes.copied(put.key), []) + "value_size:\(put.value.count) "
    }

    private static func text(of transaction: Transaction, in bytes: borrowing RawSpan) -> String {
        var text = ""
        for compare in transaction.compares.prefix(operationsMax) {
            text += "compare:<\(keys(compare.key, compare.rangeEnd))>"
        }
        for (name, operations) in [("success", transaction.success), ("failure", transaction.failure)] {
            for operation in operations.prefix(operationsMax) {
                text += "\(name):<"
                switch operation {
                case .range(let query): text += "request_range:<\(keys(query.key, query.rangeEnd))>"
                case .put(let put): text += "request_put:<\(Self.text(of: put, in: bytes))>"
                case .deleteRange(let command):
                    text += "request_delete_range:<\(keys(command.key, command.rangeEnd))>"
                case .transaction: text += "request_txn:<...>"
                case .empty: break
                }
                text += ">"
            }
        }
        return text
    }

    private static func keys(_ key: [UInt8], _ end: [UInt8]) -> String {
        let shown = "key:\(goQuoted(key.prefix(charactersMax))) "
        return end.isEmpty ? shown : shown + "range_end:\(goQuoted(end.prefix(charactersMax))) "
    }

    private static func cut(_ text: String) -> String {
        text.utf8.count <= charactersMax ? text : text.prefix(charactersMax) + "..."
    }
}

extension Outcome {
    /// The answer as etcd's log shows it: its size, or its error.
    ///
    package var logText: String {
        switch self {
        case .put(_, let previous): "size:\(previous?.count ?? 0)"
        case .deleteRange(_, let deleted, let previous):
            "deleted:\(deleted) size:\(previous.reduce(0) { $0 + $1.count })"
        case .txn(_, let response): "size:\(response.count)"
        case .deferred(let answer): "size:\(answer.outline.count)"
        case .failure(let error): "error:\(error)"
        default: "size:0"
        }
    }
}
