import EtcdAPI
import FoundationEssentials
import HTTP
import Store
import SwiftProtobuf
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
    func changes(answer: [UInt8]?) -> [Change] { (try? namedChanges(answer: answer)) ?? [Change(fields: [])] }

    private func namedChanges(answer: [UInt8]?) throws -> [Change] {
        func read<M: SwiftProtobuf.Message>(_: M.Type) throws -> M { try M(serializedBytes: request) }
        func key(_ key: Data, _ end: Data = Data()) -> [Change] { [.key(Array(key), Array(end))] }
        func member(_ id: UInt64) -> [Change] { [Change(fields: [("member", Self.hex(id))])] }
        switch method {
        case .put: return key(try read(PutRequest.self).key)
        case .deleteRange:
            let range = try read(DeleteRangeRequest.self)
            return key(range.key, range.rangeEnd)
        case .txn:
            let decoded = try? unsafe Transaction(
                decoding: request.span.bytes, at: request.indices, omitsRanges: true)
            guard let transaction = decoded else { return [] }
            return changes(of: transaction, answer: answer.flatMap { try? Fields(decoding: $0) })
        case .lock: return key(try read(LockRequest.self).name)
        case .unlock: return key(try read(UnlockRequest.self).key)
        case .campaign: return key(try read(CampaignRequest.self).name)
        case .proclaim: return key(try read(ProclaimRequest.self).leader.key)
        case .resign: return key(try read(ResignRequest.self).leader.key)
        case .leaseRevoke:
            let lease = ("lease", Self.hex(try read(LeaseRevokeRequest.self).id))
            if leaseKeys.isEmpty { return [Change(fields: [lease])] }
            return leaseKeys.map { Change(fields: [("key", $0), lease]) }
        case .leaseGrant:
            let given = answer.flatMap { try? LeaseGrantResponse(serializedBytes: $0) }?.id
            return [Change(fields: [("lease", Self.hex(try given ?? read(LeaseGrantRequest.self).id))])]
        case .memberRemove: return member(try read(MemberRemoveRequest.self).id)
        case .memberUpdate: return member(try read(MemberUpdateRequest.self).id)
        case .memberPromote: return member(try read(MemberPromoteRequest.self).id)
        case .moveLeader: return member(try read(MoveLeaderRequest.self).targetID)
        case .memberAdd:
            return [
                Change(fields: try read(MemberAddRequest.self).peerUrls.map { ("peer_url", Array($0.utf8)) })
            ]
        default: return changes(ofAuth: try Fields(decoding: request))
        }
    }

    /// Names of users and roles may be no UTF-8, which the generated messages refuse.
    private func changes(ofAuth fields: Fields) -> [Change] {
        switch method {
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
        let taken = answer.map {
            $0.number(TxnResponse.Field.succeeded) != 0 ? transaction.success : transaction.failure
        }
        // The answer may lack the responses of Ranges.
        var nestedAnswers = (answer?.all(TxnResponse.Field.responses) ?? []).compactMap {
            (try? Fields(decoding: $0))?.message(ResponseOp.Field.responseTxn)
        }[...]
        var changes: [Change] = []
        for operation in taken ?? transaction.success + transaction.failure {
            switch operation {
            case .put(let put): changes.append(.key(Array(request[put.key])))
            case .deleteRange(let command): changes.append(.key(command.key, command.rangeEnd))
            case .transaction(let nested):
                changes += self.changes(of: nested, answer: nestedAnswers.popFirst())
            case .range, .empty: break
            }
        }
        return changes
    }

    /// Of the header that begins every answer.
    static func revision(of answer: [UInt8]) -> Int64? {
        guard let fields = try? Fields(decoding: answer),
            let header = try? ResponseHeader(serializedBytes: fields.bytes(TxnResponse.Field.header))
        else { return nil }
        return header.revision > 0 ? header.revision : nil
    }

    private static func hex(_ number: some BinaryInteger) -> [UInt8] {
        Array(String(UInt64(truncatingIfNeeded: number), radix: 16).utf8)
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
        if method == .leaseRevoke, let lease = try? LeaseRevokeRequest(serializedBytes: request.request).id {
            request.leaseKeys = context.lessor.keys(of: lease)
        }
        audited[call.id] = request
    }

    /// The leader revokes a lease that is over, with the keys that it has now.
    func beginAudit(expiryOf lease: Int64) {
        let request = LeaseRevokeRequest.with { $0.id = lease }.encoded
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
