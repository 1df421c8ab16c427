import EtcdAPI
import HTTP
import MVCC
import Store
import SwiftProtobuf
import Wire

/// LeaseTimeToLive and LeaseLeases. A long list of keys or leases is made by another thread.
extension LeaseService {
    /// The most keys or leases that an event loop lists itself.
    static let listedMax = ReadLimits().portionWork

    func leaseTimeToLive(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let numbers = try? IntegerFields(decoding: bytes) else {
            return responder.finish(call, .leaseTimeToLive, .malformedRequest)
        }
        let (id, wantsKeys) = (numbers.first, numbers.second != 0)
        if context.auth.isEnabled, wantsKeys, let refusal = access.refusalOfKeys(call, lease: id) {
            return responder.finish(call, .leaseTimeToLive, refusal)
        }
        let keys: KeysOfLease =
            !wantsKeys ? .unwanted : context.lessor.keyCount(of: id) > Self.listedMax ? .many : .few
        if context.engine.decidesAlone || !context.lessor.isPrimary && keys != .many {
            tellTimeToLive(call, lease: id, keys)
        } else {
            requests.reads.gather(.timeToLive(call, lease: id, keys))
        }
    }

    /// Answers if this member leads, and otherwise asks the leader.
    func tellTimeToLive(_ call: GRPCCall, lease id: Int64, _ keys: KeysOfLease) {
        switch context.lessor.standing(of: id, wantsKeys: keys == .few, at: context.leaseTime) {
        case .lives(let lease): respondTimeToLive(call, lease: id, lease, keys)
        case .notFound: respondTimeToLive(call, lease: id, nil, keys)
        case .notPrimary:
            requests.askLeader(
                .timeToLive(lease: id, wantsKeys: keys == .few), .timeToLive(call, lease: id, keys))
        }
    }

    /// Answers the call. A nil `lease` means that it does not exist.
    func respondTimeToLive(
        _ call: GRPCCall, lease id: Int64, _ lease: Lessor.TimeToLive?, _ keys: KeysOfLease
    ) {
        guard let lease, keys == .many else {
            return respond(call, .leaseTimeToLive, .success(Self.fields(id, lease)))
        }
        list(for: call, .leaseTimeToLive, isLong: true) { [lessor = context.lessor] _ in
            .success(Self.fields(id, lessor.addingKeys(of: id, to: lease)))
        }
    }

    private static func fields(_ id: Int64, _ lease: Lessor.TimeToLive?) -> [UInt8] {
        var fields = LeaseTimeToLiveResponse.with {
            ($0.id, $0.ttl, $0.grantedTtl) = (id, lease?.remaining ?? -1, lease?.granted ?? 0)
        }.encoded
        for key in lease?.keys ?? [] { fields.appendField(LeaseTimeToLiveResponse.Field.keys, always: key) }
        return fields
    }

    /// The list tells something about every key with a lease, so the user must be allowed to read them all.
    func leaseLeases(_ call: GRPCCall) {
        let lessor = context.lessor
        list(for: call, .leaseLeases, isLong: lessor.leaseCount > Self.listedMax) { permissions in
            var fields: [UInt8] = []
            for lease in lessor.leases() {
                do throws(StoreError) { try permissions?.check(.read, keysOf: lease, lessor) } catch {
                    return .failure(error)
                }
                fields.appendBytesTag(LeaseLeasesResponse.Field.leases)
                fields.appendVarint(UInt64(1 + varintSize(UInt64(bitPattern: lease))))
                fields.appendField(LeaseStatus.Field.id, lease)
            }
            return .success(fields)
        }
    }

    /// Answers with the fields that `make` returns. It gets the caller's permissions if authentication is on.
    private func list(
        for call: GRPCCall, _ method: Method, isLong: Bool,
        _ make: @escaping @Sendable (UserPermissions?) -> Result<[UInt8], StoreError>
    ) {
        let permissions: UserPermissions?
        do { permissions = context.auth.isEnabled ? try access.permissions(of: call) : nil } catch {
            return respond(call, method, .failure(error))
        }
        guard isLong else { return respond(call, method, make(permissions)) }
        requests.offload(for: call, method, holding: 0, makesAnswer: true) {
            make(permissions)
        } then: { [unowned self] in
            respond(call, method, $0)
        }
    }

    private func respond(_ call: GRPCCall, _ method: Method, _ fields: Result<[UInt8], StoreError>) {
        switch fields {
        case .failure(let error): responder.finish(call, method, GRPCStatus(error))
        case .success(let fields):
            let header = responder.responses.begin(revision: context.keyspace.currentRevision)
            responder.respond(call, method, header + fields)
        }
    }
}

/// Where the answer of LeaseTimeToLive gets the keys of the lease from.
enum KeysOfLease {
    case unwanted
    /// The leader tells them with the time.
    case few
    /// This member lists its own after a read point, so that the leader's heartbeats are not held up.
    case many
}
