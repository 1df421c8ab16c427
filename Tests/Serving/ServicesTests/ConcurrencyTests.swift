import EtcdAPI
import FoundationEssentials
import HTTP
import Scheduling
import Store
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

@Suite struct ConcurrencyTests {
    typealias Failure = TestMember.Failure

    private func grant(_ member: TestMember, _ ids: Int64...) throws {
        for id in ids {
            let _: LeaseGrantResponse = try member.call(
                .leaseGrant,
                LeaseGrantRequest.with {
                    $0.id = id
                    $0.ttl = 100
                })
        }
    }

    private func lock(_ member: TestMember, lease: Int64) throws -> UInt32 {
        let stream = member.open(.lock)
        let request = LockRequest.with {
            $0.name = data("mutex")
            $0.lease = lease
        }
        try member.send(stream, request, end: true)
        return stream
    }

    @Test func `a lock goes round in the order of arrival`() throws {
        let member = try TestMember()
        try grant(member, 0x1a, 0x2b, 0x3c)
        let first = try lock(member, lease: 0x1a)
        let second = try lock(member, lease: 0x2b)
        let third = try lock(member, lease: 0x3c)
        let key = try #require(try member.responses(first, LockResponse.self).first?.key)
        #expect(text(key) == "mutex/1a")
        #expect(member.status(second) == nil)
        let _: UnlockResponse = try member.call(.unlock, UnlockRequest.with { $0.key = key })
        let answer = try #require(try member.responses(second, LockResponse.self).first)
        #expect(text(answer.key) == "mutex/2b")
        #expect(answer.header.revision == 5)
        #expect(member.status(third) == nil)
    }

    @Test func `a cancelled lock leaves the queue, and the next does not wait for it`() throws {
        let member = try TestMember()
        try grant(member, 1, 2, 3)
        let first = try lock(member, lease: 1)
        let second = try lock(member, lease: 2)
        let third = try lock(member, lease: 3)
        member.reset(second)
        #expect(try member.get("mutex/2").kvs.isEmpty)
        let _: UnlockResponse = try member.call(.unlock, UnlockRequest.with { $0.key = data("mutex/1") })
        #expect(member.status(first)?.code == 0)
        #expect(member.status(third)?.code == 0)
        #expect(member.services.concurrency.open.isEmpty)
        #expect(member.watcherCount == 0)
    }

    @Test func `cancelled locks leave in their turns, and a new call keeps its key`() throws {
        let member = try TestMember { $0.serving.proposalsMax = 2 }
        try grant(member, 1, 2, 3, 4, 5, 6, 7, 8, 9)
        let streams = try (1...9).map { try lock(member, lease: $0) }
        let before = member.engine.state.withLock { $0.entries.count }
        member.isStalled = true
        for stream in streams.dropFirst() { member.reset(stream) }
        let other = TestConnection(to: member, from: "10.0.0.2:1")
        other.call(.lock, LockRequest.with { ($0.name, $0.lease) = (data("mutex"), 9) })
        member.serve([other], passes: 2)
        #expect(member.engine.state.withLock { $0.entries.count } == before + 2)
        member.isStalled = false
        let _: UnlockResponse = try member.call(.unlock, UnlockRequest.with { $0.key = data("mutex/1") })
        member.serve([other], passes: 5)
        #expect(try (1...9).filter { try member.get("mutex/\($0)").count == 1 } == [9])
        #expect(other.answered == 1 && member.scheduler.reservations[.log] == 0)
    }

    /// A LockRequest has the same first two fields as this request.
    private func ask(_ member: TestMember, _ method: EtcdAPI.Method, lease: Int64) throws -> UInt32 {
        let stream = member.open(method)
        try member.send(stream, CampaignRequest.with { ($0.name, $0.lease) = (data("m"), lease) }, end: true)
        return stream
    }

    /// The other member's entries are simulated by holding back those of this one.
    @Test(arguments: [EtcdAPI.Method.lock, .campaign], [true, false])
    func `a late departure leaves the key by which a repeated call has won`(
        method: EtcdAPI.Method, hasWaited: Bool
    ) throws {
        let member = try TestMember()
        try grant(member, 1, 2, 3)
        if hasWaited { _ = try ask(member, method, lease: 3) }
        member.isStalled = !hasWaited
        let first = try ask(member, method, lease: 1)
        member.isStalled = true
        member.reset(first)
        let departure = hasWaited ? member.engine.take(\.entries) : []
        let second = try ask(member, method, lease: 1)
        member.isStalled = false
        try member.call(.unlock, UnlockRequest.with { $0.key = data("m/3") }, as: UnlockResponse.self)
        member.engine.state.withLock { $0.entries += departure }
        let rival = try ask(member, method, lease: 2)
        #expect(member.status(second)?.code == 0 && member.status(rival) == nil)
    }

    @Test(arguments: [EtcdAPI.Method.lock, .campaign])
    func `a call that is cancelled takes the lock from no other call of its lease`(method: EtcdAPI.Method)
        throws
    {
        let member = try TestMember()
        try grant(member, 1, 2, 3)
        _ = try ask(member, method, lease: 3)
        let (first, second) = (try ask(member, method, lease: 1), try ask(member, method, lease: 1))
        member.isStalled = true
        member.reset(second)
        let departure = member.engine.take(\.entries)
        member.isStalled = false
        try member.call(.unlock, UnlockRequest.with { $0.key = data("m/3") }, as: UnlockResponse.self)
        member.engine.state.withLock { $0.entries += departure }
        member.isStalled = true
        member.reset(try ask(member, method, lease: 1))
        member.isStalled = false
        let rival = try ask(member, method, lease: 2)
        #expect(member.status(first)?.code == 0 && member.status(rival) == nil)
    }

    @Test(arguments: [EtcdAPI.Method.lock, .campaign])
    func `a waiter and its repetition that is under way leave no key when both are cancelled`(
        method: EtcdAPI.Method
    ) throws {
        let member = try TestMember()
        try grant(member, 1, 2)
        _ = try ask(member, method, lease: 2)
        let first = try ask(member, method, lease: 1)
        member.isStalled = true
        member.reset(try ask(member, method, lease: 1))
        member.reset(first)
        member.isStalled = false
        member.run()
        #expect(try member.get("m/1").kvs.isEmpty)
        #expect(member.services.concurrency.queues.isEmpty)
    }

    @Test func `a waiter lets all keys go first that other members have put before it`() throws {
        let member = try TestMember()
        try grant(member, 1, 2)
        let others = (0..<7).map { data("m/other\($0)") }
        _ = try ask(member, .lock, lease: 1)
        let puts = TxnRequest.with { $0.success = others.map { .put($0, Data(), lease: 0) } }
        try member.call(.txn, puts, as: TxnResponse.self)
        let waiter = try ask(member, .lock, lease: 2)
        for key in [data("m/1")] + others {
            #expect(member.status(waiter) == nil)
            try member.call(.unlock, UnlockRequest.with { $0.key = key }, as: UnlockResponse.self)
        }
        #expect(member.status(waiter)?.code == 0)
    }

    @Test func `the waiters of a long queue hold no room for responses, and do not each walk it`() throws {
        // With such small portions nearly all of a walk is done in turns, whose cost is counted.
        let member = try TestMember { $0.reads.portionWork = 4 }
        let leases = Array(1...120 as ClosedRange<Int64>)
        for lease in leases { try grant(member, lease) }
        let before = member.scheduler.totalCost
        let streams = try leases.map { try ask(member, .lock, lease: $0) }
        #expect(member.scheduler.held[.answers] == 0)
        for stream in streams {
            let key = try #require(try member.responses(stream, LockResponse.self).first?.key)
            try member.call(.unlock, UnlockRequest.with { $0.key = key }, as: UnlockResponse.self)
        }
        #expect(member.scheduler.totalCost - before < leases.count * 4 * (Cost.step + Cost.key))
    }

    @Test func `a candidate whose lease has ended while it waited does not win`() throws {
        let member = try TestMember()
        try grant(member, 1, 2)
        let streams = try [1, 2].map { try ask(member, .campaign, lease: $0) }
        for id: Int64 in [2, 1] {
            try member.call(
                .leaseRevoke, LeaseRevokeRequest.with { $0.id = id }, as: LeaseRevokeResponse.self)
        }
        #expect(member.status(streams[1]) == Failure(code: 2, text: "election: not leader"))
    }

    @Test func `a lock whose session expired while it waited says so`() throws {
        let member = try TestMember()
        try grant(member, 1, 2)
        _ = try lock(member, lease: 1)
        let second = try lock(member, lease: 2)
        let _: LeaseRevokeResponse = try member.call(.leaseRevoke, LeaseRevokeRequest.with { $0.id = 2 })
        let _: UnlockResponse = try member.call(.unlock, UnlockRequest.with { $0.key = data("mutex/1") })
        #expect(member.status(second) == Failure(code: 2, text: "mutex: session is expired"))
    }

    @Test func `errors of the inner client lose their code`() throws {
        let member = try TestMember()
        let stream = try lock(member, lease: 404)
        #expect(
            member.status(stream) == Failure(code: 2, text: "etcdserver: requested lease not found"))
    }

    @Test func `a lock without a lease gets one of a minute`() throws {
        let member = try TestMember()
        let stream = try lock(member, lease: 0)
        #expect(member.status(stream)?.code == 0)
        let all: LeaseLeasesResponse = try member.call(.leaseLeases, LeaseLeasesRequest())
        let id = try #require(all.leases.first?.id)
        let lease: LeaseTimeToLiveResponse = try member.call(
            .leaseTimeToLive, LeaseTimeToLiveRequest.with { $0.id = id })
        #expect(lease.grantedTtl == 60)
    }

    @Test func `an election is won, proclaimed, observed and resigned`() throws {
        let member = try TestMember()
        try grant(member, 1, 2)
        let observer = member.open(.observe)
        try member.send(observer, LeaderRequest.with { $0.name = data("e") }, end: true)
        func campaign(_ lease: Int64, _ value: String) throws -> UInt32 {
            let stream = member.open(.campaign)
            let request = CampaignRequest.with {
                $0.name = data("e")
                $0.lease = lease
                $0.value = data(value)
            }
            try member.send(stream, request, end: true)
            return stream
        }
        #expect(throws: Failure(code: 2, text: "election: no leader")) {
            let _: LeaderResponse = try member.call(.leader, LeaderRequest.with { $0.name = data("e") })
        }
        let first = try campaign(1, "one")
        let second = try campaign(2, "two")
        let leader = try #require(try member.responses(first, CampaignResponse.self).first?.leader)
        #expect(text(leader.key) == "e/1")
        #expect(leader.lease == 1)
        #expect(leader.rev == 2)
        #expect(member.status(second) == nil)
        let proclaim = ProclaimRequest.with {
            $0.leader = leader
            $0.value = data("uno")
        }
        let _: ProclaimResponse = try member.call(.proclaim, proclaim)
        let _: ResignResponse = try member.call(.resign, ResignRequest.with { $0.leader = leader })
        #expect(member.status(second)?.code == 0)
        #expect(throws: Failure(code: 2, text: "election: not leader")) {
            let _: ProclaimResponse = try member.call(.proclaim, proclaim)
        }
        #expect(throws: Failure(code: 2, text: "\"leader\" field must be provided")) {
            let _: ResignResponse = try member.call(.resign, ResignRequest())
        }
        let seen = try member.responses(observer, LeaderResponse.self)
        #expect(seen.map { text($0.kv.value) } == ["one", "uno", "two"])
        #expect(member.status(observer) == nil)
    }

    @Test func `an observer that does not read is paused, and holds back nobody`() throws {
        let member = try TestMember(window: 1024)
        try grant(member, 1)
        let observer = member.open(.observe)
        try member.send(observer, LeaderRequest.with { $0.name = data("e") }, end: true)
        let election = member.open(.campaign)
        let request = CampaignRequest.with {
            $0.name = data("e")
            $0.lease = 1
        }
        try member.send(election, request, end: true)
        let leader = try #require(try member.responses(election, CampaignResponse.self).first?.leader)
        let proclaim = ProclaimRequest.with {
            $0.leader = leader
            $0.value = data(String(repeating: "v", count: 1 << 20))
        }
        for _ in 0..<10 { let _: ProclaimResponse = try member.call(.proclaim, proclaim) }
        #expect(member.services.concurrency.open.count == 1 && member.scheduler.held.bytes < 3 << 20)
    }
}
