import EtcdAPI
import Raft
import SwiftProtobuf
import TestSupport
import Testing
import Wire

@testable import Store

/// Entries that etcd, an earlier release or a later one has written.
@Suite struct ForeignEntriesTests {
    private func entry(_ number: Int, _ request: [UInt8], id: UInt64 = 1) -> [UInt8] {
        var (data, header) = ([UInt8](), [UInt8]())
        header.appendField(1, id)
        data.appendField(number, always: request)
        data.appendField(InternalRaftRequest.headerNumber, always: header)
        return data
    }

    private func publishAsEtcd(_ machine: Machine) throws {
        let attributes = Announcement.attributes(MemberID(7), name: "etcd", clientURLs: [])
        try machine.apply([machine.entry(attributes.entry(id: 0x101, by: AuthIdentity(), isBare: true))])
    }

    private func announce(_ announcement: Announcement, isBare: Bool = false, on machine: Machine) throws {
        let data = announcement.entry(id: UInt64(Announcement.loop), by: AuthIdentity(), isBare: isBare)
        try machine.apply([machine.entry(data)])
    }

    @Test func `an entry that cannot be applied stops the member and is named`() throws {
        let cases: [([UInt8], Entry.Kind, InapplicableEntry.Reason)] = [
            ([0xff], .normal, .unreadable), (entry(4, [0x0a, 9]), .normal, .unreadable),
            (entry(1200, [0x0a]), .normal, .unreadable), (entry(10, [0x08]), .normal, .unreadable),
            (entry(1300, [0x0a, 1, 0x78]), .normal, .unreadable), (entry(12, []), .normal, .unknownRequest),
            ([0x18, 1, 0x22, 1, 0x7b], .configurationChange, .unreadable),
            ([], .configurationChangeV2, .jointChange),
        ]
        for (data, kind, reason) in cases {
            let machine = try Machine()
            try machine.put("k", "v")
            #expect(throws: ApplyError.entry(InapplicableEntry(index: LogIndex(2), reason: reason))) {
                try machine.apply([machine.entry(data, kind: kind)])
            }
            #expect(machine.machine.consistentIndex == LogIndex(1))
        }
    }

    @Test func `a field of the wrong wire type that an earlier release has logged is passed over`() throws {
        let machine = try Machine()
        try machine.apply([machine.entry(entry(4, [0x0a, 1, 0x6b, 0x10, 5]))])
        #expect(try machine.value("k") == "")
    }

    @Test func `the log tells whether members run etcd, also after a restart`() throws {
        let scratch = Scratch()
        do {
            let machine = try Machine(in: scratch)
            try publishAsEtcd(machine)
            try machine.flush()
        }
        let machine = try Machine(in: scratch)
        let (own, version) = (Machine.member, ClusterVersion(major: 3, minor: 5))
        for isBare in [false, true] {
            try announce(.attributes(own, name: "n", clientURLs: []), isBare: isBare, on: machine)
            try announce(.clusterVersion(version), isBare: isBare, on: machine)
        }
        #expect(machine.membership.hasEtcd)
        try announce(.noEtcdLeft(version), on: machine)
        #expect(!machine.membership.hasEtcd)
        try publishAsEtcd(machine)
        // As an earlier release publishes itself.
        try machine.apply([machine.entry(entry(1301, [0x08, 7], id: UInt64(Announcement.loop)))])
        #expect(!machine.membership.hasEtcd)
    }

    @Test(arguments: [false, true])
    func `a revocation at an old auth revision counts beside etcd, and not in an earlier log`(
        isBesideEtcd: Bool
    ) throws {
        let machine = try Machine()
        if isBesideEtcd { try publishAsEtcd(machine) }
        for lease in [1, 2, 3, 4] as [Int64] { try machine.grant(lease, ttl: 60) }
        for lease in [1, 3, 4] as [Int64] { try machine.put("k\(lease)", "v", lease: lease) }
        try machine.enableWithRoot()
        let askers = [
            AuthIdentity(user: bytes("root"), revision: 1), AuthIdentity(), AuthIdentity(),
            machine.auth.serverIdentity,
        ]
        for (place, asker) in askers.enumerated() {
            machine.asker = machine.auth.serverIdentity
            try machine.addRole("r\(place)")
            machine.asker = asker
            try machine.perform(.leaseRevoke, LeaseRevokeRequest.with { $0.id = Int64(place + 1) })
        }
        #expect(machine.lessor.leases() == (isBesideEtcd ? [3] : [1, 2, 3]))
    }

    @Test func `a checkpoint outlasts a restart at cluster version 3.5`() throws {
        let scratch = Scratch()
        do {
            let machine = try Machine(in: scratch)
            try announce(.clusterVersion(ClusterVersion(major: 3, minor: 5)), on: machine)
            try machine.grant(1, ttl: 3600)
            try machine.perform(
                .leaseCheckpoint,
                LeaseCheckpointRequest.with {
                    $0.checkpoints = [.with { ($0.id, $0.remainingTtl) = (1, 3300) }]
                })
            try machine.flush()
        }
        let machine = try Machine(in: scratch)
        machine.lessor.promote(extending: .zero, at: .zero)
        #expect(machine.lessor.timeToLive(id: 1, wantsKeys: false, at: .zero)?.remaining == 3300)
    }
}
