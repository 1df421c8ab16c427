import EtcdAPI
import Net
import Raft
import Replication
import Scheduling
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

@Suite struct SendingOnTests {
    private static let goClient = [("client-api-version", "3.7")]
    private let member: TestMember
    private let put = PutRequest.with { $0.key = data("k") }

    init() throws { member = try TestMember() }

    private func become(_ reason: Unavailability?, expectedWait: Double = .infinity) {
        member.engine.state.withLock {
            ($0.status.health.unavailability, $0.status.health.expectedWait) = (reason, expectedWait)
        }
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

    /// The tenths of a second until the call ends.
    private func tenthsUntilEnd(of stream: UInt32) -> Int {
        (0..<100).first { tenths in
            if tenths > 0 { member.advance(.milliseconds(100)) }
            return member.status(stream) != nil
        } ?? .max
    }

    private func watch(_ key: String, _ metadata: [(String, String)] = goClient) throws -> UInt32 {
        try call(.watch, WatchRequest.with { $0.createRequest.key = data(key) }, metadata)
    }

    @Test(arguments: [("4S", 20), ("60S", 35), (nil, 35)])
    func `a write waits unproposed for half of its time, and is then sent on`(timeout: String?, tenths: Int)
        throws
    {
        become(.cutOff)
        let write = try call(.put, put, Self.goClient + (timeout.map { [("grpc-timeout", $0)] } ?? []))
        #expect(tenthsUntilEnd(of: write) == tenths && isSentOn(write))
        #expect(try member.get("k").kvs.isEmpty && member.scheduler.held.bytes == 0)
    }

    @Test func `a write that waits runs when the member recovers, unless its client has given up`() throws {
        become(.cutOff)
        let (write, cancelled) = (try call(.put, put), try call(.put, put))
        member.advance(.seconds(3))
        member.reset(cancelled)
        become(nil)
        try member.check(write)
        #expect(try member.get("k").kvs.map(\.version) == [1])
    }

    @Test func `in an outage that is older than the request timeout a call waits for one tick`() throws {
        become(.cutOff)
        member.advance(.seconds(7))
        let write = try call(.put, put)
        #expect(tenthsUntilEnd(of: write) == 1 && isSentOn(write))
    }

    @Test(arguments: [20, 60, nil])
    func `a hundred attempts of a request last until its deadline, or for minutes`(seconds: Int?) throws {
        become(.cutOff)
        member.advance(.seconds(7))
        var (left, attempts) = (10 * (seconds ?? 240), 0)
        while left > 1 {
            let timeout = seconds == nil ? [] : [("grpc-timeout", "\(left * 100)m")]
            left -= tenthsUntilEnd(of: try call(.put, put, Self.goClient + timeout))
            attempts += 1
        }
        #expect(attempts < 100)
    }

    @Test func `a request has a dozen attempts in five seconds`() throws {
        become(.cutOff)
        var (left, waits) = (50, [Int]())
        while left > 1 {
            let write = try call(.put, put, Self.goClient + [("grpc-timeout", "\(left * 100)m")])
            waits.append(tenthsUntilEnd(of: write))
            #expect(isSentOn(write))
            left -= waits[waits.count - 1]
        }
        #expect(waits == [25, 13, 2] + Array(repeating: 1, count: 9))
    }

    @Test func `an equal request with a deadline of its own is no repetition`() throws {
        become(.cutOff)
        for _ in 0..<3 {
            member.advance(.seconds(7))
            #expect(tenthsUntilEnd(of: try call(.put, put, Self.goClient + [("grpc-timeout", "60S")])) == 1)
        }
    }

    @Test func `a write that has waited for a leader in vain is sent on`() throws {
        member.isStalled = true
        let write = try call(.put, put)
        become(.cutOff)
        member.dropProposals([.dropped(.noLeader)])
        #expect(isSentOn(write))
    }

    @Test func `a member that lags serves the calls that have the time for it`() throws {
        become(.behind, expectedWait: 2)
        member.advance(.seconds(10))
        try member.check(call(.put, put, Self.goClient + [("grpc-timeout", "3S")]))
        let hurried = try call(.put, put, Self.goClient + [("grpc-timeout", "2S")])
        #expect(tenthsUntilEnd(of: hurried) == 10 && isSentOn(hurried))
    }

    @Test func `only calls that need the cluster wait, of clients that move on`() throws {
        let range = RangeRequest.with { ($0.key, $0.serializable) = (data("k"), true) }
        become(.cutOff)
        try member.check(call(.range, range))
        try member.check(call(.txn, TxnRequest.with { $0.success = [.with { $0.requestRange = range }] }))
        try member.check(call(.status, StatusRequest()))
        try member.check(call(.put, put, []))
    }

    @Test func `a read that waits is sent on, but no write that was proposed`() throws {
        member.isStalled = true
        let (write, read) = (try call(.put, put), try call(.range, RangeRequest.with { $0.key = data("k") }))
        become(.cutOff)
        #expect(tenthsUntilEnd(of: read) == 34 && isSentOn(read))
        #expect(member.status(write) == nil)
    }

    @Test func `a write that requires a leader is told of none at once`() throws {
        member.setLeader(nil)
        become(.cutOff)
        let write = try call(.put, put, Self.goClient + [("hasleader", "true")])
        #expect(member.status(write)?.text == "etcdserver: no leader")
    }

    @Test(arguments: Unavailability.allCases)
    func `a watch stays, and is told nothing that it has not asked for`(reason: Unavailability) throws {
        let idle = try watch("idle")
        for _ in 0..<4 { try member.put("busy", "v") }
        try member.check(call(.compact, CompactionRequest.with { $0.revision = 4 }))
        become(reason)
        member.advance(.seconds(10))
        let late = try watch("idle")
        for stream in [idle, late] {
            #expect(member.status(stream) == nil)
            #expect(try member.responses(stream, WatchResponse.self).map(\.created) == [true])
        }
    }

    @Test func `a stream of renewals is sent on only when one of them waits`() throws {
        member.isStalled = true
        become(.cutOff)
        let stream = member.open(.leaseKeepAlive, Self.goClient)
        member.advance(.seconds(3))
        #expect(member.status(stream) == nil)
        try member.send(stream, LeaseKeepAliveRequest.with { $0.id = 1 }, end: false)
        #expect(tenthsUntilEnd(of: stream) == 5 && isSentOn(stream))
    }

    @Test(arguments: [true, false]) func `the list of alarms waits for the WAL`(recovers: Bool) throws {
        member.engine.state.withLock { $0.status.durable = LogIndex(0) }
        member.setApplied(1)
        try member.put("k", "v")
        let alarms = try call(.alarm, AlarmRequest())
        member.advance(.seconds(2))
        #expect(member.status(alarms) == nil)
        member.engine.state.withLock {
            if recovers { $0.status.durable = LogIndex(.max) } else { $0.status.health.hungDisk = .wal }
        }
        member.advance(.seconds(1))
        #expect(member.status(alarms)?.code == (recovers ? 0 : 14))
    }
}
