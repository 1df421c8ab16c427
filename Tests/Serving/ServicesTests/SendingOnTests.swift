import EtcdAPI
import Net
import Raft
import Replication
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

@Suite struct SendingOnTests {
    private static let goClient = [("client-api-version", "3.7")]
    private let member: TestMember
    private let put = PutRequest.with { $0.key = data("k") }

    init() throws { member = try TestMember() }

    private func become(_ reason: Unavailability?) {
        member.engine.state.withLock { $0.status.unavailability = reason }
        member.advance(.milliseconds(100))
    }

    private func call(
        _ method: EtcdAPI.Method, _ request: some SwiftProtobuf.Message,
        _ metadata: [(String, String)] = goClient
    ) throws -> UInt32 {
        let stream = member.open(method, metadata)
        try member.send(stream, request, end: !method.isStream)
        return stream
    }

    private func isSentOn(_ stream: UInt32) -> Bool {
        member.status(stream) == TestMember.Failure(code: 14, text: "there is no connection available")
    }

    private func isReset(_ stream: UInt32) -> Bool { member.status(stream)?.code == -1 }

    /// Repeats a call as Go's client does with one endpoint. Returns how often it was refused.
    private func insist(_ attempt: () throws -> UInt32) rethrows -> Int {
        var count = 0
        while count < 100, case let stream = try attempt(), isSentOn(stream) || isReset(stream) {
            count += 1
            member.advance(.milliseconds(25))
        }
        return count
    }

    private func watch(_ key: String, _ metadata: [(String, String)] = goClient) throws -> UInt32 {
        try call(.watch, WatchRequest.with { $0.createRequest.key = data(key) }, metadata)
    }

    @Test(arguments: Unavailability.allCases)
    func `only calls that need the cluster are sent on, of clients that move on`(reason: Unavailability)
        throws
    {
        var range = RangeRequest.with { $0.key = data("k") }
        become(reason)
        #expect(isSentOn(try call(.put, put)))
        #expect(isSentOn(try call(.range, range)))
        #expect(try member.get("k").kvs.isEmpty)
        range.serializable = true
        try member.check(call(.range, range))
        try member.check(call(.txn, TxnRequest.with { $0.success = [.with { $0.requestRange = range }] }))
        try member.check(call(.status, StatusRequest()))
        try member.check(call(.put, put, []))
        become(nil)
        try member.check(call(.put, put))
    }

    @Test func `a read that waits is sent on, but no write that was proposed`() throws {
        member.isStalled = true
        let (write, read) = (try call(.put, put), try call(.range, RangeRequest.with { $0.key = data("k") }))
        become(.cutOff)
        #expect(isSentOn(read))
        #expect(member.status(write) == nil)
    }

    @Test(arguments: [(Unavailability.behind, 0), (.cutOff, 10)])
    func `a call that keeps coming back is served`(reason: Unavailability, refusalsOfNext: Int) throws {
        become(reason)
        #expect(try insist { try call(.put, put) } == 10)
        #expect(try insist { try call(.put, PutRequest.with { $0.key = data("next") }) } == refusalsOfNext)
    }

    @Test func `equal calls with later deadlines are not one that comes back`() throws {
        become(.behind)
        #expect(try insist { try call(.put, put, Self.goClient + [("grpc-timeout", "5S")]) } == 100)
    }

    @Test func `a write that requires a leader is sent on before it is told of none`() throws {
        let metadata = Self.goClient + [("hasleader", "true")]
        member.setLeader(nil)
        become(.cutOff)
        #expect(try insist { try call(.put, put, metadata) } == 10)
        #expect(member.status(try call(.put, put, metadata))?.text == "etcdserver: no leader")
    }

    @Test(arguments: Unavailability.allCases)
    func `watches end an election timeout later, and renewals only without a leader`(reason: Unavailability)
        throws
    {
        let (moving, staying) = (try watch("k"), try watch("k", []))
        let renewals = member.open(.leaseKeepAlive, Self.goClient)
        become(reason)
        member.advance(.milliseconds(900))
        #expect(member.status(moving) == nil)
        member.advance(.milliseconds(100))
        #expect(isSentOn(moving) && member.status(staying) == nil)
        #expect(isSentOn(renewals) == (reason == .cutOff))
        #expect(try insist { try watch("k") } == 10)
        member.advance(.seconds(5))
        #expect(member.watcherCount == 2)
    }

    @Test(arguments: [
        (EtcdAPI.Method.watch, false, true), (.leaseKeepAlive, true, true), (.leaseKeepAlive, false, false),
    ])
    func `a new stream is refused behind its request, unless it is one of lasting renewals`(
        method: EtcdAPI.Method, hasDeadline: Bool, waits: Bool
    ) {
        become(.cutOff)
        member.advance(.seconds(1))
        let stream = member.open(method, Self.goClient + (hasDeadline ? [("grpc-timeout", "5S")] : []))
        member.advance(.milliseconds(100))
        #expect(isReset(stream) != waits)
        member.send(stream, bytes: [])
        #expect(isReset(stream))
    }

    @Test func `after refused renewals one call that has time is held until they are tried again`() throws {
        become(.cutOff)
        member.advance(.seconds(1))
        #expect(isReset(try call(.leaseKeepAlive, LeaseKeepAliveRequest())))
        #expect(isSentOn(try call(.put, put, Self.goClient + [("grpc-timeout", "1S")])))
        let (held, next) = (try call(.put, put), try call(.put, put))
        member.advance(.milliseconds(500))
        #expect(member.status(held) == nil && isSentOn(next))
        member.advance(.milliseconds(100))
        #expect(isSentOn(held))
    }

    @Test func `a watcher that could not resume behind its last event is told the revision first`() throws {
        let (idle, busy) = (try watch("idle"), try watch("busy"))
        for _ in 0..<4 { try member.put("busy", "v") }
        try member.check(call(.compact, CompactionRequest.with { $0.revision = 4 }))
        become(.cutOff)
        member.advance(.seconds(1))
        #expect(try member.responses(idle, WatchResponse.self).map(\.header.revision) == [1, 5])
        #expect(try member.responses(busy, WatchResponse.self).last?.events.isEmpty == false)
    }

    @Test(arguments: [true, false]) func `the list of alarms waits for the WAL`(recovers: Bool) throws {
        member.engine.state.withLock { $0.status.durable = LogIndex(0) }
        member.setApplied(1)
        try member.put("k", "v")
        let alarms = try call(.alarm, AlarmRequest())
        member.advance(.seconds(2))
        #expect(member.status(alarms) == nil)
        if recovers { member.engine.state.withLock { $0.status.durable = LogIndex(.max) } }
        member.advance(.seconds(1))
        #expect(member.status(alarms)?.code == (recovers ? 0 : 14))
    }
}
