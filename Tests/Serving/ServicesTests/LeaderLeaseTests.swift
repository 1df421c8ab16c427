import EtcdAPI
import Raft
import Replication
import Store
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

/// What a leader with followers says about leases.
@Suite struct LeaderLeaseTests {
    /// Leads others, and has lease 7 of 10 s.
    private func leader() throws -> TestMember {
        let member = try TestMember()
        let _: LeaseGrantResponse = try member.call(.leaseGrant, grant(7))
        return member
    }

    private func grant(_ id: Int64) -> LeaseGrantRequest {
        LeaseGrantRequest.with {
            $0.id = id
            $0.ttl = 10
        }
    }

    private func renewal(_ id: Int64) -> LeaseKeepAliveRequest { LeaseKeepAliveRequest.with { $0.id = id } }

    private func ttls(_ member: TestMember, _ stream: UInt32) throws -> [Int64] {
        try member.responses(stream, LeaseKeepAliveResponse.self).map(\.ttl)
    }

    @Test func `one read point does for all renewals of a pass`() throws {
        let member = try leader()
        let requests: [[UInt8]] = try [7, 8, 7].map { try renewal($0).serializedBytes() }
        let streams = member.sendTogether(.leaseKeepAlive, requests)
        #expect(member.askedReads == 1)
        #expect(try streams.map { try ttls(member, $0) } == [[10], [0], [10]])
    }

    @Test func `one answer of a quorum does for half a tick`() throws {
        let member = try leader()
        let stream = member.open(.leaseKeepAlive)
        for (pause, asked) in [(0, 1), (40, 1), (20, 2), (49, 2), (1, 3)] {
            member.advance(.milliseconds(pause))
            try member.send(stream, renewal(7))
            #expect(member.askedReads == asked)
        }
        #expect(try ttls(member, stream) == [10, 10, 10, 10, 10])
    }

    @Test func `a suspension of the machine ends that half, and no lease of a client`() throws {
        let member = try leader()
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, renewal(7))
        member.suspension.value.withLock { $0 = .seconds(60) }
        try member.send(stream, renewal(7))
        #expect(try ttls(member, stream) == [10, 10] && member.askedReads == 2)
    }

    @Test func `that half counts from the round, and not from the tick before it`() throws {
        let member = try leader()
        let stream = member.open(.leaseKeepAlive)
        for pause in [60, 40] {
            member.freeze(for: .milliseconds(pause))
            try member.send(stream, renewal(7))
        }
        #expect(try ttls(member, stream) == [10, 10] && member.askedReads == 1)
    }

    @Test
    func `it does not once another was asked to lead, in another term, or while something is not applied`()
        throws
    {
        let changes: [(inout EngineStatus) -> Void] = [
            { $0.hasOfferedLeadership = true }, { $0.term = Term($0.term.rawValue + 1) },
            { $0.committed = $0.applied + 1 },
        ]
        for change in changes {
            let member = try leader()
            let stream = member.open(.leaseKeepAlive)
            try member.send(stream, renewal(7))
            member.engine.state.withLock { change(&$0.status) }
            try member.send(stream, renewal(7))
            #expect(member.askedReads == 2)
        }
    }

    @Test func `a member that decides alone needs none`() throws {
        let member = try leader()
        member.engine.state.withLock { $0.decidesAlone = true }
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, renewal(7))
        #expect(try ttls(member, stream) == [10])
        let left: LeaseTimeToLiveResponse = try member.call(
            .leaseTimeToLive, LeaseTimeToLiveRequest.with { $0.id = 7 })
        #expect(left.grantedTtl == 10)
        #expect(member.askedReads == 0)
    }

    @Test func `nothing is said while no quorum confirms the leadership, and what waited keeps its order`()
        throws
    {
        let member = try leader()
        member.isStalled = true
        let stream = member.open(.leaseKeepAlive)
        for id: Int64 in [7, 8, 7] { try member.send(stream, renewal(id)) }
        let question = member.open(.leaseTimeToLive)
        try member.send(question, LeaseTimeToLiveRequest.with { $0.id = 7 }, end: true)
        member.advance(.seconds(2))
        #expect(try ttls(member, stream).isEmpty)
        #expect(member.status(question) == nil)
        member.isStalled = false
        member.advance(.seconds(1))
        #expect(try ttls(member, stream) == [10, 0, 10])
        #expect(member.status(question)?.code == 0)
    }

    @Test func `a lease whose grant is committed and not applied yet is waited for`() throws {
        let member = try leader()
        member.isStalled = true
        try member.send(member.open(.leaseGrant), grant(8), end: true)
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, renewal(8))
        #expect(try ttls(member, stream).isEmpty)
        member.isStalled = false
        member.advance(.seconds(1))
        #expect(try ttls(member, stream) == [10])
    }

    @Test func `a leader that was replaced meanwhile has the new one asked`() throws {
        let member = try leader()
        member.isStalled = true
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, renewal(7))
        #expect(member.engine.take(\.asked).isEmpty)
        member.setLeader(FollowerTests.leader)
        member.lessor.demote()
        member.services.leaderChanged()
        member.advance(.milliseconds(200))
        let asked = try #require(member.engine.take(\.asked).first)
        #expect(asked.request == .keepAlive(lease: 7))
        member.services.leaderAnswered(asked.id, .failed(.leaseNotFound))
        member.run()
        #expect(try ttls(member, stream) == [0])
    }
}
