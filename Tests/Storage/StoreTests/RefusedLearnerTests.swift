import Raft
import TestSupport
import Testing
import Wire

@testable import Store

@Suite struct `A second learner beside etcd` {
    private func apply(_ change: MembershipChange, to machine: Machine) throws -> ConfigurationChange? {
        var data: [UInt8] = []
        data.appendField(2, change.type)
        data.appendField(3, change.member.rawValue)
        data.appendField(4, always: change.context)
        return try machine.apply([machine.entry(data, kind: .configurationChange)]).configurations[0].change
    }

    private func refuseLearners(in scratch: Scratch) throws {
        let machine = try Machine(in: scratch)
        machine.machine.changes += machine.membership.setHasEtcd(true)
        for id: UInt64 in 1...4 {
            let member = ClusterMember(id: MemberID(id), peerURLs: ["http://m\(id):1"], isLearner: id > 1)
            #expect(try (apply(.add(member), to: machine) == nil) == (id > 2))
        }
        #expect(try apply(.update(MemberID(3), peerURLs: ["http://new:1"]), to: machine) == nil)
        #expect(try apply(.remove(MemberID(4)), to: machine) == nil)
        try machine.flush()
    }

    @Test func `is refused, and becomes a voter if etcd promotes it, also after a restart`() throws {
        let scratch = Scratch()
        try refuseLearners(in: scratch)
        let machine = try Machine(in: scratch)
        #expect(try apply(.promote(MemberID(3)), to: machine) == ConfigurationChange(.addNode, MemberID(3)))
        #expect(try apply(.promote(MemberID(4)), to: machine) == nil)
        #expect(machine.membership.configuration.voters == [MemberID(1), MemberID(3)])
        #expect(machine.membership.member(MemberID(3))?.peerURLs == ["http://new:1"])
    }
}
