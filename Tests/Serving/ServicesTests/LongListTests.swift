import EtcdAPI
import FoundationEssentials
import HTTP
import Raft
import Scheduling
import Store
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

@Suite struct `A long list of leases or of their keys` {
    private static let count = LeaseService.listedMax + 1
    private static let keys = (0..<count).map { "a\($0)" }
    private static let question = LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (1, true) }

    private func fill(_ member: TestMember) throws {
        for id in 1...Self.count { _ = try member.lessor.grant(id: Int64(id), ttl: 100, at: .zero) }
        for key in Self.keys { attach(key, to: 1, in: member) }
    }

    private func attach(_ key: String, to lease: Int64, in member: TestMember) {
        let bytes = Array(key.utf8)
        unsafe member.lessor.attach(bytes.span.bytes, to: lease)
    }

    @Test func `is made by another thread, one at a time`() throws {
        let member = try TestMember()
        try fill(member)
        member.holdsPasswords = true
        let leases = try member.post(.leaseLeases, LeaseLeasesRequest())
        let keys = try member.post(.leaseTimeToLive, Self.question)
        member.run()
        #expect(member.status(leases) == nil && member.engine.state.withLock { $0.passwords.count } == 1)
        member.workPasswords()
        #expect(try member.responses(leases, LeaseLeasesResponse.self).first?.leases.count == Self.count)
        #expect(member.status(keys) == nil)
        member.workPasswords()
        let answer = try #require(try member.responses(keys, LeaseTimeToLiveResponse.self).first)
        #expect(Set(answer.keys.map(text)) == Set(Self.keys) && answer.grantedTtl == 100)
        #expect(member.services.isDrained && member.scheduler.held.bytes == 0)
    }

    @Test func `does not show a lease without its keys that is revoked meanwhile`() throws {
        let member = try TestMember()
        try fill(member)
        member.holdsPasswords = true
        let stream = try member.post(.leaseTimeToLive, Self.question)
        member.run()
        _ = try member.lessor.revoke(id: 1)
        member.workPasswords()
        #expect(try member.responses(stream, LeaseTimeToLiveResponse.self).first?.ttl == -1)
    }

    @Test func `is not asked of the leader`() throws {
        let member = try TestMember()
        try fill(member)
        member.setLeader(MemberID(77))
        member.lessor.demote()
        member.engine.state.withLock { $0.decidesAlone = false }
        let stream = try member.post(.leaseTimeToLive, Self.question)
        member.run()
        let asked = try #require(member.engine.take(\.asked).first)
        #expect(asked.request == .timeToLive(lease: 1, wantsKeys: false) && member.askedReads == 1)
        member.services.leaderAnswered(asked.id, .timeToLive(.init(remaining: 5, granted: 100, keys: [])))
        member.run()
        let answer = try #require(try member.responses(stream, LeaseTimeToLiveResponse.self).first)
        #expect(answer.ttl == 5 && answer.keys.count == Self.count)
    }

    @Test func `is only for a user who may read each key`() throws {
        let member = try TestMember.withAuthentication()
        try fill(member)
        let token = try member.login("u", "pw")
        func list() throws -> LeaseLeasesResponse {
            try member.call(.leaseLeases, LeaseLeasesRequest(), token: token)
        }
        #expect(try list().leases.count == Self.count)
        attach("z", to: 700, in: member)
        #expect(throws: TestMember.Failure(code: 7, text: "etcdserver: permission denied")) { try list() }
    }
}
