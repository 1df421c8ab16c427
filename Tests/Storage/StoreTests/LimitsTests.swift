import Backend
import EtcdAPI
import FoundationEssentials
import MVCC
import Raft
@testable import Store
import SwiftProtobuf
import TestSupport
import Testing

/// Requests at and past every limit, drawn from a seed.
private struct Extremes {
    var random: Seeded

    init(seed: UInt64) { random = Seeded(seed: seed) }

    mutating func pick<T>(_ values: [T]) -> T { values[Int(random.next() % UInt64(values.count))] }
    mutating func chance(_ one: UInt64) -> Bool { random.next() % one == 0 }

    /// Around 0, LMDB's 511 bytes, a page of the index, and what a request may hold.
    mutating func size() -> Int { pick([0, 1, 1, 1, 2, 510, 511, 512, 513, 4096, 20_000]) }
    mutating func bytes() -> [UInt8] { [UInt8](repeating: pick([0, 0x61, 0x62, 0xff]), count: size()) }
    mutating func text() -> String { String(repeating: pick(["a", "b", "ü", "\0"]), count: size()) }
    mutating func rangeEnd() -> [UInt8] { pick([[], [], [0], [0x62], bytes()]) }
    mutating func number() -> Int64 {
        pick([.min, -1, 0, 1, 2, 3, 9_000_000_000, 9_000_000_001, 1 << 32, .max - 1, .max] as [Int64])
    }
    mutating func lease() -> Int64 { pick([0, 0, 1, -1, .max, .min]) }

    mutating func put() -> PutRequest {
        var put = PutRequest()
        (put.key, put.value, put.lease) = (.init(bytes()), .init(bytes()), lease())
        (put.prevKv, put.ignoreValue, put.ignoreLease) = (chance(2), chance(8), chance(8))
        return put
    }

    mutating func range() -> RangeRequest {
        var range = RangeRequest()
        (range.key, range.rangeEnd) = (.init(bytes()), .init(rangeEnd()))
        (range.limit, range.revision) = (number(), pick([0, 0, 1, number()]))
        (range.keysOnly, range.countOnly) = (chance(4), chance(4))
        range.sortOrder = pick([.none, .ascend, .descend, .UNRECOGNIZED(7)])
        range.sortTarget = pick([.key, .version, .create, .mod, .value, .UNRECOGNIZED(-1)])
        if chance(3) { (range.minModRevision, range.maxCreateRevision) = (number(), number()) }
        return range
    }

    mutating func delete() -> DeleteRangeRequest {
        var delete = DeleteRangeRequest()
        (delete.key, delete.rangeEnd, delete.prevKv) = (.init(bytes()), .init(rangeEnd()), chance(2))
        return delete
    }

    mutating func compare() -> Compare {
        var compare = Compare()
        (compare.key, compare.rangeEnd) = (.init(bytes()), .init(rangeEnd()))
        compare.result = pick([.equal, .greater, .less, .notEqual, .UNRECOGNIZED(9)])
        compare.target = pick([.version, .create, .mod, .value, .lease, .UNRECOGNIZED(9)])
        compare.targetUnion = pick([nil, .version(number()), .value(.init(bytes())), .lease(lease())])
        return compare
    }

    mutating func txn(depth: Int) -> TxnRequest {
        var txn = TxnRequest()
        if chance(2) { txn.compare = [compare()] }
        txn.success = (0..<pick([0, 1, 3])).map { _ in operation(depth: depth) }
        txn.failure = (0..<pick([0, 1, 2])).map { _ in operation(depth: depth) }
        return txn
    }

    private mutating func operation(depth: Int) -> RequestOp {
        var operation = RequestOp()
        switch pick([0, 1, 1, 2, 3, 4]) {
        case 0: operation.requestRange = range()
        case 1: operation.requestPut = put()
        case 2: operation.requestDeleteRange = delete()
        case 3 where depth > 0: operation.requestTxn = txn(depth: depth - 1)
        default: break
        }
        return operation
    }

    /// As deep as the default --max-txn-ops lets it be, and deeper than is read at all.
    mutating func deepTxn() -> TxnRequest {
        var txn = TxnRequest.with { $0.success = [.with { $0.requestPut = put() }] }
        for _ in 0..<pick([100, 126, 127, 128, 511, 600]) {
            txn = .with { outer in outer.success = [.with { $0.requestTxn = txn }] }
        }
        return txn
    }

    typealias Request = (kind: InternalRaftRequest.Kind, message: any SwiftProtobuf.Message)

    mutating func request() -> Request {
        switch random.next() % 24 {
        case 0...5: (.put, put())
        case 6...9: (.txn, txn(depth: 3))
        case 10: (.txn, deepTxn())
        case 11, 12: (.deleteRange, delete())
        case 13: (.range, range())
        case 14: (.compaction, CompactionRequest.with { $0.revision = pick([2, 3, 5, 20, number()]) })
        case 15, 16: (.leaseGrant, LeaseGrantRequest.with { ($0.id, $0.ttl) = (lease(), number()) })
        case 17: (.leaseRevoke, LeaseRevokeRequest.with { $0.id = lease() })
        case 18: (.leaseCheckpoint, checkpoint())
        case 19: (.clusterVersionSet, MembershipClusterVersionSetRequest.with { $0.ver = version() })
        default: auth()
        }
    }

    private mutating func version() -> String {
        pick(["", "3.6.0", "3.5", "99999999999999999999.1.1", "-1.0.0", text()])
    }

    private mutating func checkpoint() -> LeaseCheckpointRequest {
        .with { $0.checkpoints = [.with { ($0.id, $0.remainingTtl) = (lease(), number()) }] }
    }

    private mutating func auth() -> Request {
        switch random.next() % 10 {
        case 0...2:
            (
                .authUserAdd,
                AuthUserAddRequest.with { ($0.name, $0.hashedPassword) = (text(), pick(["AAAA", "", "?"])) }
            )
        case 3, 4: (.authRoleAdd, AuthRoleAddRequest.with { $0.name = text() })
        case 5: (.authUserDelete, AuthUserDeleteRequest.with { $0.name = text() })
        case 6: (.authRoleDelete, AuthRoleDeleteRequest.with { $0.role = text() })
        case 7, 8:
            (.authUserGrantRole, AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (text(), text()) })
        default:
            (
                .authRoleGrantPermission,
                AuthRoleGrantPermissionRequest.with {
                    $0.name = text()
                    $0.perm.permType = pick([.read, .write, .readwrite, .UNRECOGNIZED(12)])
                    ($0.perm.key, $0.perm.rangeEnd) = (.init(bytes()), .init(rangeEnd()))
                }
            )
        }
    }
}

/// Every member applies an entry alike, or stops at it: what a client may send, and what only another
/// proposer could have written.
@Suite struct LimitsTests {
    private func state(of machine: Machine) throws -> StoredState {
        try machine.flush()
        var state = try StoredState.load(from: machine.environment)
        // How far a database is compacted says nothing of its leases' order.
        state.leases.sort { $0.id < $1.id }
        return state
    }

    @Test(arguments: 0..<6 as Range<UInt64>)
    func `any request is applied alike by a member that goes on and by one that starts again`(
        seed: UInt64
    ) throws {
        var extremes = Extremes(seed: seed)
        let steady = try Machine()
        let scratch = Scratch()
        var restarted: Machine? = try Machine(in: scratch)
        steady.lessor.promote(extending: .seconds(1), at: .zero)
        for _ in 0..<220 {
            let (kind, message) = extremes.request()
            var (_, data) = try steady.request(kind, message)
            // Cut off, or with a byte of another value: what a damaged or foreign proposer leaves.
            if extremes.chance(20) { data.removeLast(min(data.count - 1, extremes.size())) }
            if extremes.chance(20) { data[data.count / 2] ^= 0xff }
            let kinds: [Entry.Kind] = [.normal, .configurationChange]
            let entry = steady.entry(data, kind: extremes.chance(40) ? kinds[1] : kinds[0])
            do { try steady.apply([entry]) } catch ApplyError.entry {
                // A member stops here, and has changed nothing.
                steady.index -= 1
                continue
            }
            try restarted?.apply([entry])
            steady.now += .seconds(1)
            _ = steady.lessor.expired(at: steady.now)
            _ = steady.lessor.dueCheckpoints(at: steady.now)
            if extremes.chance(10) { try restarted?.flush() }
            if extremes.chance(25) {
                restarted = nil
                restarted = try Machine(in: scratch)
                try restarted?.apply(steady.log)
            }
        }
        let other = try #require(restarted)
        #expect(try state(of: steady) == state(of: other))
        #expect(try steady.keyspace.hash() == other.keyspace.hash())
        #expect(steady.revision == other.revision)
        steady.keyspace.checkInvariants()
        other.keyspace.checkInvariants()
    }

    @Test func `names of users and roles beyond 511 bytes are kept, listed in order and removed`() throws {
        let scratch = Scratch()
        let names = [511, 512, 600, 40_000].map { String(repeating: "n", count: $0) }
        do {
            let machine = try Machine(in: scratch)
            for name in names.reversed() {
                try machine.addUser(name)
                try machine.addRole(name)
                try machine.grantRole(name, to: name)
            }
            try machine.flush()
        }
        let machine = try Machine(in: scratch)
        #expect(machine.auth.read(\.userNames) == names.map { bytes($0) })
        #expect(machine.auth.read(\.roleNames) == names.map { bytes($0) })
        try machine.perform(.authRoleDelete, AuthRoleDeleteRequest.with { $0.role = names[1] })
        try machine.perform(.authUserDelete, AuthUserDeleteRequest.with { $0.name = names[3] })
        try machine.flush()
        let stored = try StoredState.load(from: machine.environment).auth
        #expect(stored.users.map(\.name) == names.dropLast().map { bytes($0) })
        #expect(stored.roles.map(\.name) == [names[0], names[2], names[3]].map { bytes($0) })
        #expect(stored.users[1].roles.isEmpty && stored.users[2].roles == [bytes(names[2])])
    }
}
