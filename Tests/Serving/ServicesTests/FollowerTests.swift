import EtcdAPI
import Net
import Raft
import Replication
import Store
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

/// What a member answers that does not lead: it has the leader do it.
@Suite struct FollowerTests {
    typealias Failure = TestMember.Failure
    static let leader = MemberID(77)

    private func follower() throws -> TestMember {
        let member = try TestMember()
        member.setLeader(Self.leader)
        member.lessor.demote()
        return member
    }

    @Test func `renewals go to the leader eight at a time, and their answers keep their order`() throws {
        let member = try follower()
        let stream = member.open(.leaseKeepAlive)
        for id: Int64 in 1...10 { try member.send(stream, LeaseKeepAliveRequest.with { $0.id = id }) }
        let first = member.engine.take(\.asked)
        try #require(first.map(\.request) == (1...8).map { .keepAlive(lease: $0) })
        for asked in first[1...].reversed() { member.services.leaderAnswered(asked.id, .renewed(ttl: 10)) }
        #expect(member.engine.take(\.asked).isEmpty)
        member.services.leaderAnswered(first[0].id, .failed(.leaseNotFound))
        let second = member.engine.take(\.asked)
        #expect(second.map(\.request) == [.keepAlive(lease: 9), .keepAlive(lease: 10)])
        for asked in second { member.services.leaderAnswered(asked.id, .renewed(ttl: 20)) }
        member.run()
        let answers = try member.responses(stream, LeaseKeepAliveResponse.self)
        #expect(answers.map(\.id) == Array(1...10))
        #expect(answers.map(\.ttl) == [0, 10, 10, 10, 10, 10, 10, 10, 20, 20])
    }

    @Test(arguments: [
        (LeaderAnswer.Failure.timedOut, 14, "etcdserver: request timed out"),
        (.applyTooSlow, 14, "etcdserver: request timed out, waiting for the applied index took too long"),
        (.other("not a primary lessor"), 2, "not a primary lessor"),
    ])
    func `a renewal that the leader does not answer ends the stream`(
        failure: LeaderAnswer.Failure, code: Int, text: String
    ) throws {
        let member = try follower()
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, LeaseKeepAliveRequest.with { $0.id = 7 })
        let asked = try #require(member.engine.take(\.asked).first)
        member.services.leaderAnswered(asked.id, .failed(failure))
        member.run()
        #expect(member.status(stream) == Failure(code: code, text: text))
    }

    @Test func `an answer for a stream that is gone is dropped`() throws {
        let member = try follower()
        let stream = member.open(.leaseKeepAlive)
        try member.send(stream, LeaseKeepAliveRequest.with { $0.id = 7 })
        let asked = try #require(member.engine.take(\.asked).first)
        member.reset(stream)
        member.services.leaderAnswered(asked.id, .renewed(ttl: 10))
        member.services.leaderAnswered(asked.id, .renewed(ttl: 10))
        #expect(member.services.isDrained)
    }

    @Test func `the time a lease has left is the leader's to tell`() throws {
        let member = try follower()
        let stream = member.open(.leaseTimeToLive)
        try member.send(
            stream,
            LeaseTimeToLiveRequest.with {
                $0.id = 7
                $0.keys = true
            }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        #expect(asked.request == .timeToLive(lease: 7, wantsKeys: true))
        let found = Lessor.TimeToLive(remaining: 5, granted: 10, keys: [[1]])
        member.services.leaderAnswered(asked.id, .timeToLive(found))
        member.run()
        let answer = try #require(try member.responses(stream, LeaseTimeToLiveResponse.self).first)
        #expect((answer.id, answer.ttl, answer.grantedTtl) == (7, 5, 10))
        #expect(answer.keys.map { Array($0) } == [[1]])
    }

    @Test func `an unknown lease has TTL -1, whoever leads`() throws {
        let member = try follower()
        let stream = member.open(.leaseTimeToLive)
        try member.send(stream, LeaseTimeToLiveRequest.with { $0.id = 7 }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        member.services.leaderAnswered(asked.id, .failed(.leaseNotFound))
        member.run()
        let answer = try #require(try member.responses(stream, LeaseTimeToLiveResponse.self).first)
        #expect((answer.ttl, answer.grantedTtl) == (-1, 0))
    }

    @Test func `a promotion is made by the leader and answered with its members`() throws {
        let member = try follower()
        let stream = member.open(.memberPromote)
        try member.send(stream, MemberPromoteRequest.with { $0.id = 9 }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        #expect(asked.request == .promote(MemberID(9)))
        let all = [ClusterMember(id: MemberID(9), peerURLs: ["http://a:1"])]
        member.services.leaderAnswered(asked.id, .members(all))
        member.run()
        let answer = try #require(try member.responses(stream, MemberPromoteResponse.self).first)
        #expect(answer.members.map(\.id) == [9])
    }

    @Test func `a removal is judged and proposed by the leader, and answered when it is applied`() throws {
        let member = try follower()
        let stream = member.open(.memberRemove)
        try member.send(stream, MemberRemoveRequest.with { $0.id = 9 }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        guard case .change(let request, _) = asked.request else {
            Issue.record("asked \(asked.request)")
            return
        }
        #expect(request.change == .remove(MemberID(9)))
        #expect(request.rules == MembershipRules(isStrict: true, learnersMax: 1))
        member.services.leaderAnswered(asked.id, .proposed(note: nil))
        member.run()
        #expect(member.status(stream) == nil)
        member.services.replies([Reply(id: request.id, outcome: .members(member: nil, all: []))])
        member.run()
        #expect(try member.responses(stream, MemberRemoveResponse.self).count == 1)
    }

    @Test func `the leader's refusal of a change is the client's answer`() throws {
        let member = try follower()
        let stream = member.open(.memberRemove)
        try member.send(stream, MemberRemoveRequest.with { $0.id = 9 }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        member.services.leaderAnswered(asked.id, .failed(.refused(.unhealthyCluster)))
        member.run()
        #expect(member.status(stream) == Failure(code: 14, text: "etcdserver: unhealthy cluster"))
    }

    @Test func `where the leader does not judge changes yet, the member that was asked does`() throws {
        let member = try follower()
        let stream = member.open(.memberRemove)
        try member.send(stream, MemberRemoveRequest.with { $0.id = TestMember.rawID }, end: true)
        let asked = try #require(member.engine.take(\.asked).first)
        member.services.leaderAnswered(asked.id, .failed(.notServed))
        member.run()
        #expect(
            member.status(stream)
                == Failure(
                    code: 2,
                    text: "etcdserver: re-configuration failed due to not enough started members"))
    }

    @Test func `a follower revokes no lease, whatever its clock says`() throws {
        let member = try TestMember()
        let _: LeaseGrantResponse = try member.call(
            .leaseGrant,
            LeaseGrantRequest.with {
                $0.id = 7
                $0.ttl = 2
            })
        member.isStalled = true
        member.setLeader(Self.leader)
        member.advance(.seconds(10))
        #expect(member.engine.take(\.entries).isEmpty)
    }

    @Test func `shutting down ends what waits for the leader`() throws {
        let member = try follower()
        let stream = member.open(.leaseTimeToLive)
        try member.send(stream, LeaseTimeToLiveRequest.with { $0.id = 7 }, end: true)
        #expect(!member.services.isDrained)
        member.services.shutdown()
        member.run()
        #expect(member.status(stream) == Failure(code: 14, text: "etcdserver: server stopped"))
    }
}

/// Why a write got no answer in time.
@Suite struct TimeoutTests {
    private func statusOfStalledPut(_ change: (TestMember) -> Void) throws -> String? {
        let member = try TestMember()
        member.isStalled = true
        let stream = member.open(.put)
        try member.send(stream, PutRequest.with { $0.key = data("k") }, end: true)
        change(member)
        member.advance(.seconds(8))
        return member.status(stream)?.text
    }

    @Test func `a write that comes after a long pause of the member has its whole time`() throws {
        let member = try TestMember()
        member.isStalled = true
        member.freeze(for: .seconds(10))
        let stream = member.open(.put)
        try member.send(stream, PutRequest.with { $0.key = data("k") }, end: true)
        member.advance(.seconds(6))
        #expect(member.status(stream) == nil)
        member.advance(.seconds(2))
        #expect(member.status(stream)?.text == "etcdserver: request timed out")
    }

    @Test func `a leader with its quorum says only that time is over`() throws {
        #expect(try statusOfStalledPut { _ in } == "etcdserver: request timed out")
    }

    @Test func `a leader that changed meanwhile is suspected`() throws {
        let text = try statusOfStalledPut { member in
            let elected = member.services.requests.now + .milliseconds(1500)
            member.engine.state.withLock { $0.status.leaderSince = elected }
        }
        #expect(text == "etcdserver: request timed out, possibly due to previous leader failure")
    }

    @Test func `a leader that is not heard is suspected`() throws {
        let text = try statusOfStalledPut { $0.setLeader(FollowerTests.leader) }
        #expect(text == "etcdserver: request timed out, possibly due to connection lost")
    }

    @Test func `a leader that is heard is not`() throws {
        let text = try statusOfStalledPut { member in
            member.setLeader(FollowerTests.leader)
            let since = member.services.requests.now + .seconds(-60)
            member.engine.state.withLock { $0.active[FollowerTests.leader] = since }
        }
        #expect(text == "etcdserver: request timed out")
    }
}
