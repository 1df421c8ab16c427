import EtcdAPI
import HTTP
import Store
import Wire

/// A call that is to change something, as it is remembered until its answer.
struct AuditedRequest {
    /// One thing that a call changes or was to change.
    struct Change: Equatable {
        /// Names and values of the line's fields, such as `key` and `range_end`.
        var fields: [(String, [UInt8])]

        static func == (a: Change, b: Change) -> Bool {
            a.fields.elementsEqual(b.fields) { $0.0 == $1.0 && $0.1 == $1.1 }
        }

        static func key(_ key: [UInt8], _ end: [UInt8] = []) -> Change {
            Change(fields: [("key", key)] + (end.isEmpty ? [] : [("range_end", end)]))
        }
    }

    var method: Method
    /// As it came; it may hold a password, which is never written.
    var request: [UInt8]
    /// By its token; nil while authentication is off, or for a call without a valid one.
    var user: [UInt8]?
    /// The common name of the client's certificate.
    var certificate: [UInt8]?
    /// Nil for the revoke of a lease that is over, which the leader itself asks for.
    var address: String?
    /// The keys that a lease takes with it, as of the call.
    var leaseKeys: [[UInt8]] = []

    /// What is changed; with the answer only what was. A call that names nothing changes one thing.
    func changes(answer: [UInt8]?) -> [Change] {
        guard let fields = try? Fields(decoding: request) else { return [Change(fields: [])] }
        switch method {
        case .put, .unlock: return [.key(fields.bytes(1))]
        case .deleteRange: return [.key(fields.bytes(1), fields.bytes(2))]
        case .txn:
            guard let transaction = try? unsafe Transaction(decoding: request.span.bytes) else { return [] }
            return changes(of: transaction, answer: answer.flatMap { try? Fields(decoding: $0) })
        case .lock, .campaign: return [.key(fields.bytes(1))]
        case .proclaim, .resign: return [.key(fields.message(1)?.bytes(2) ?? [])]
        case .leaseRevoke:
            let lease = ("lease", Self.hex(fields.number(1)))
            if leaseKeys.isEmpty { return [Change(fields: [lease])] }
            return leaseKeys.map { Change(fields: [("key", $0), lease]) }
        case .leaseGrant:
            let given = answer.flatMap { try? Fields(decoding: $0) }?.number(2)
            return [Change(fields: [("lease", Self.hex(given ?? fields.number(2)))])]
        case .memberRemove, .memberUpdate, .memberPromote, .moveLeader:
            return [Change(fields: [("member", Self.hex(fields.number(1)))])]
        case .memberAdd: return [Change(fields: fields.all(1).map { ("peer_url", $0) })]
        case .authenticate, .userAdd, .userDelete, .userChangePassword:
            return [Change(fields: [("name", fields.bytes(1))])]
        case .userGrantRole, .userRevokeRole:
            return [Change(fields: [("name", fields.bytes(1)), ("role", fields.bytes(2))])]
        case .roleAdd, .roleDelete: return [Change(fields: [("role", fields.bytes(1))])]
        case .roleGrantPermission:
            let permission = fields.message(2)
            let range = Change.key(permission?.bytes(2) ?? [], permission?.bytes(3) ?? [])
            return [Change(fields: [("role", fields.bytes(1))] + range.fields)]
        case .roleRevokePermission:
            return [
                Change(
                    fields: [("role", fields.bytes(1))] + Change.key(fields.bytes(2), fields.bytes(3)).fields)
            ]
        default: return [Change(fields: [])]
        }
    }

    /// With the answer those of the branch that was taken, in nested ones as well.
    private func changes(of transaction: Transaction, answer: Fields?) -> [Change] {
        let taken = answer.map { $0.number(2) != 0 ? transaction.success : transaction.failure }
        let answers = answer?.all(3) ?? []
        var changes: [Change] = []
        for (place, operation) in (taken ?? transaction.success + transaction.failure).enumerated() {
            switch operation {
            case .put(let put): changes.append(.key(Array(request[put.key])))
            case .deleteRange(let command): changes.append(.key(command.key, command.rangeEnd))
            case .transaction(let nested):
                let inner = answers.indices.contains(place) ? try? Fields(decoding: answers[place]) : nil
                changes += self.changes(of: nested, answer: inner?.message(4))
            case .range, .empty: break
            }
        }
        return changes
    }

    /// Of the header that begins every answer.
    static func revision(of answer: [UInt8]) -> Int64? {
        guard let header = (try? Fields(decoding: answer))?.message(1), header.number(3) > 0 else {
            return nil
        }
        return header.number(3)
    }

    private static func hex(_ number: Int64) -> [UInt8] {
        Array(String(UInt64(bitPattern: number), radix: 16).utf8)
    }
}

extension Responder {
    /// Remembers a call until it ends.
    func beginAudit(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan, _ access: Access) {
        guard method.isAudited else { return }
        var request = AuditedRequest(
            method: method, request: bytes.copied(), certificate: call.peerCommonName, address: call.peer)
        if context.auth.isEnabled, let user = (try? access.identity(of: call))?.user, !user.isEmpty {
            request.user = user
        }
        if method == .leaseRevoke, let lease = (try? TwoNumbers(decoding: bytes))?.first {
            request.leaseKeys = context.lessor.keys(of: lease)
        }
        audited[call.id] = request
    }

    /// The leader revokes a lease that is over, with the keys that it has now.
    func beginAudit(expiryOf lease: Int64) {
        var request: [UInt8] = []
        request.appendField(1, lease)
        expiring[lease] = AuditedRequest(
            method: .leaseRevoke, request: request, leaseKeys: context.lessor.keys(of: lease))
    }

    /// It is revoked; nil: it will be tried again.
    func endAudit(expiryOf lease: Int64, revision: Int64?) {
        guard let request = expiring.removeValue(forKey: lease), let revision else { return }
        context.audit?.write(request, .ok, answer: responses.begin(revision: revision))
    }

    /// The call ends with this status; `answer` is what it was sent before.
    func endAudit(_ call: GRPCCall, _ status: GRPCStatus, answer: [UInt8]) {
        guard let request = audited.removeValue(forKey: call.id) else { return }
        context.audit?.write(request, status, answer: answer)
    }
}
