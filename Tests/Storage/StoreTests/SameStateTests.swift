import Backend
import EtcdAPI
import FoundationEssentials
import MVCC
import Raft
import SwiftProtobuf
import TestSupport
import Testing
import Wire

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

    private func fill(_ machine: Machine) throws {
        try machine.perform(.clusterVersionSet, MembershipClusterVersionSetRequest.with { $0.ver = "3.6.0" })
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
