import Backend
import FoundationEssentials
import MVCC
import Raft
import SwiftProtobuf
import TestSupport
import Testing
import Wire

@testable import EtcdAPI
@testable import Store

/// What is stored follows from the entries alone: not from a member's flags, clock, id or role.
@Suite struct `State of two members` {
    /// Every record of every bucket, in order.
    private func records(of machine: Machine) throws -> [String] {
        try machine.flush()
        let transaction = try machine.environment.read()
        var all: [String] = []
        for bucket in Bucket.allCases {
            try transaction.forEach(bucket) { key, value in
                all.append("\(bucket.name) \(key.copied()) \(value.copied())")
                return true
            }
        }
        return all
    }

    @Test func `with other flags, clocks and roles, the same entries leave the same bytes in every bucket`()
        throws
    {
        let scratch = Scratch()
        let (log, left) = try { () throws -> ([Entry], [String]) in
            let first = try Machine(in: scratch)
            try fill(first)
            return (first.log, try records(of: first))
        }()
        // Leads, was started later, has a slower election, and gets the entries one by one.
        let second = try Machine(startedAt: 77_000_000, member: MemberID(4), minimumTTL: 30)
        second.now = .seconds(12_345)
        second.lessor.promote(extending: .seconds(9), at: second.now)
        for entry in log {
            second.now += .seconds(3)
            try second.apply([entry])
            _ = second.lessor.expired(at: second.now)
            if entry.index.rawValue % 7 == 0 { try second.flush() }
        }
        #expect(left.count > 40)
        #expect(try records(of: second) == left)
        // And so after a restart.
        #expect(try records(of: Machine(in: scratch, minimumTTL: 50)) == left)
    }

    /// The last field that members of version 3.7 know in each message; a Compare also has field 64. These
    /// numbers never change.
    private static let lastFields: [RequestSchema: Int] = [
        .range: 13, .put: 6, .deleteRange: 3, .transaction: 3, .comparison: 8, .operation: 4, .compaction: 2,
        .leaseGrant: 2, .leaseRevoke: 1, .alarm: 3, .empty: 0, .name: 1, .role: 1, .authenticate: 2,
        .userAdd: 4, .userOptions: 1, .changePassword: 3, .grantRole: 2, .revokeRole: 2, .grantPermission: 2,
        .permission: 3, .revokePermission: 3,
    ]

    /// Every later field by its number, encoded with a value that would change what `fill` stores.
    private static let laterFields: [RequestSchema: [Int: [UInt8]]] = [:]

    private static let advice: Comment = "See \"A field of a write\" in docs/contributing.md."

    @Test func `every field that older members do not know has a sample`() {
        for (schema, last) in Self.lastFields {
            let later = (last + 1...2000).filter { schema.field($0) != nil }
            let sampled = Array(Self.laterFields[schema, default: [:]].keys)
            #expect(Set(later) == Set(sampled + (schema == .comparison ? [64] : [])), Self.advice)
        }
    }

    @Test func `a field that older members skip changes nothing at their cluster version`() throws {
        let older = try Machine()
        try fill(older, version: "3.7.0")
        let expected = try records(of: older)
        func changes(by fields: (RequestSchema) -> [UInt8]) throws -> Set<String> {
            let newer = try Machine()
            for entry in older.log { try newer.apply([extended(entry, by: fields)]) }
            // The stamp has checksums of the entries themselves.
            let stamp = "\(Bucket.meta.name) \(MetaKey.stamp) "
            return try Set(records(of: newer)).symmetricDifference(expected).filter { !$0.hasPrefix(stamp) }
        }
        func unknown(in schema: RequestSchema, _ append: (inout [UInt8], Int) -> Void) -> [UInt8] {
            (Self.lastFields[schema, default: 0] + 1..<64).reduce(into: [], append)
        }
        let bySamples = try changes { Array(Self.laterFields[$0, default: [:]].values.joined()) }
        let byNumbers = try changes { unknown(in: $0) { $0.appendField($1, UInt64(1)) } }
        let byBytes = try changes { unknown(in: $0) { $0.appendField($1, always: bytes("a")) } }
        #expect(bySamples.union(byNumbers).union(byBytes) == [], Self.advice)
        // The lease of a Put has no gate, and so shows that such a field is noticed.
        let byLease = try changes { $0 == .put ? [3 << 3, 1] : [] }
        #expect(!byLease.isEmpty)
    }

    /// The entry with further fields in each message of its request.
    private func extended(_ entry: Entry, by fields: (RequestSchema) -> [UInt8]) throws -> Entry {
        let data = entry.data
        func message(_ schema: RequestSchema, at range: Range<Int>) throws -> [UInt8] {
            var (cursor, start, encoded) = (WireCursor(range: range), range.lowerBound, [UInt8]())
            while let field = try unsafe cursor.next(in: data.span.bytes) {
                switch (schema.field(field.number)?.content, field.value) {
                case (.message(let inner)?, .bytes(let at)), (.list(let inner)?, .bytes(let at)):
                    encoded.appendField(field.number, always: try message(inner, at: at))
                default: encoded += data[start..<cursor.offset]
                }
                start = cursor.offset
            }
            return encoded + fields(schema)
        }
        guard entry.kind == .normal else { return entry }
        let request = try unsafe EntryRequest(decoding: data.span.bytes)
        guard let kind = request.kind, let schema = RequestSchema(entry: kind) else { return entry }
        let body = try message(schema, at: request.at)
        var encoded: [UInt8] = []
        unsafe encoded.appendInternalRaftRequest(kind, body.span.bytes, id: request.id)
        return Entry(id: entry.id, kind: .normal, data: encoded)
    }

    private func fill(_ machine: Machine, version: String = "3.6.0") throws {
        try machine.perform(.clusterVersionSet, MembershipClusterVersionSetRequest.with { $0.ver = version })
        try fillMembership(machine)
        for lease in 1...5 { try machine.grant(Int64(lease), ttl: Int64(lease * 7 - 6)) }
        for key in 0..<20 { try machine.put("k\(key)", "v", lease: Int64(key % 6)) }
        try machine.perform(
            .leaseCheckpoint,
            LeaseCheckpointRequest.with {
                $0.checkpoints = [
                    .with {
                        $0.id = 2
                        $0.remainingTtl = 3
                    }
                ]
            })
        try machine.perform(.leaseRevoke, LeaseRevokeRequest.with { $0.id = 3 })
        _ = try machine.txn(txn(then: [put("a"), put("b"), del("k1"), get("k", "l")]))
        _ = try machine.txn(txn([compare("a", .version, .equal, .version(1))], then: [put("c")]))
        try machine.compact(10)
        try machine.delete("k2", "k9")
        try machine.perform(
            .alarm,
            AlarmRequest.with {
                $0.action = .activate
                $0.memberID = 9
                $0.alarm = .nospace
            })
        try fillAuth(machine)
    }

    private func fillMembership(_ machine: Machine) throws {
        let learners = (2...4).map {
            ClusterMember(id: MemberID($0), peerURLs: ["http://m\($0):1"], isLearner: true)
        }
        let changes: [MembershipChange] =
            [.add(ClusterMember(id: Machine.member, peerURLs: ["http://m1:1"], name: "m1"))]
            + learners.map { .add($0) }
            + [.promote(MemberID(3)), .remove(MemberID(2)), .update(MemberID(4), peerURLs: ["http://x:1"])]
        for change in changes {
            var data: [UInt8] = []
            data.appendField(2, change.type)
            data.appendField(3, change.member.rawValue)
            data.appendField(4, always: change.context)
            try machine.apply([machine.entry(data, kind: .configurationChange)])
        }
        #expect(machine.membership.members.count == 3)
    }

    private func fillAuth(_ machine: Machine) throws {
        for name in ["root", "z", "b"] {
            try machine.perform(.authRoleAdd, AuthRoleAddRequest.with { $0.name = name })
            // As a log of etcd 3.4 has it: hashed when it is applied.
            try machine.perform(
                .authUserAdd,
                AuthUserAddRequest.with {
                    $0.name = name
                    $0.password = "secret"
                })
            for role in ["root", "z"] {
                try machine.perform(
                    .authUserGrantRole,
                    AuthUserGrantRoleRequest.with {
                        $0.user = name
                        $0.role = role
                    })
            }
        }
        try machine.perform(.authRoleDelete, AuthRoleDeleteRequest.with { $0.role = "z" })
        try machine.perform(.authEnable, AuthEnableRequest())
    }
}
