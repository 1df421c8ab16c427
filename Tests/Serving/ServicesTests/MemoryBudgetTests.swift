import EtcdAPI
import FoundationEssentials
import MVCC
import Scheduling
import SwiftProtobuf
import Synchronization
import Testing

@testable import HTTP
@testable import Services

@Suite struct `A member that gets more than it can answer` {
    private static let budget = 2 << 20
    private static let window = Int(HTTPLimits().windowBytes)
    private let member: TestMember
    private let careless: TestConnection
    private let modest: TestConnection

    init() throws {
        member = try TestMember {
            ($0.serving.budgetBytes, $0.serving.proposalsMax) = (Self.budget, 16)
        }
        careless = TestConnection(to: member, from: "10.0.0.1:1")
        modest = TestConnection(to: member, from: "10.0.0.2:1")
    }

    private var proposed: Int { member.engine.state.withLock { $0.entries.count } }

    @Test func `takes large messages as its memory allows, and answers them all`() {
        careless.put(bytes: 200_000, times: 200)
        member.isStalled = true
        var peak = member.serve([careless], passes: 100)
        #expect(member.scheduler.waiting[.largeRequests] == 198 && proposed == 1)
        member.isStalled = false
        peak = max(peak, member.serve([careless]) { careless.statuses.count == 200 })
        #expect(careless.answered == 200)
        #expect(peak <= Self.budget / 4 + Self.window)
        #expect(member.scheduler.held.bytes == 0 && careless.server.partialBytes == 0)
    }

    @Test(arguments: [EtcdAPI.Method.leaseGrant, .lock, .unlock, .campaign])
    func `writes of leases and locks wait for their places in the log`(method: EtcdAPI.Method) throws {
        member.isStalled = true
        let streams = try (0..<40).map { number in
            // The other three requests begin with a name or a key.
            method == .leaseGrant
                ? try member.post(method, LeaseGrantRequest.with { $0.ttl = 60 })
                : try member.post(method, LockRequest.with { $0.name = data("name\(number)") })
        }
        member.run()
        #expect(proposed == 16)
        member.isStalled = false
        member.run()
        // Each answer begins with a header.
        #expect(try streams.flatMap { try member.responses($0, UnlockResponse.self) }.count == 40)
        #expect(member.scheduler.reservations[.log] == 0)
    }

    @Test func `takes a message that is larger than the whole budget`() {
        careless.put(bytes: 1_400_000, times: 3)
        member.serve([careless]) { careless.statuses.count == 3 }
        #expect(careless.answered == 3)
    }

    @Test func `does not let every connection of a client bring in a window`() {
        let many = (1...20).map { TestConnection(to: member, from: "10.0.0.1:\($0)") }
        for connection in many { connection.put(bytes: 200_000, times: 8) }
        let peak = member.serve(many) { many.allSatisfy { $0.statuses.count == 8 } }
        #expect(many.allSatisfy { $0.answered == 8 })
        #expect(peak < 6 * Self.window)
        #expect(member.scheduler.held.bytes == 0)
    }

    @Test func `answers others, and small requests of the same connection, while large messages wait`() {
        careless.put(bytes: 200_000, times: 100)
        member.serve([careless], passes: 30)
        let before = careless.answered
        modest.put(bytes: 200_000)
        modest.put(bytes: 10)
        let small = careless.put(bytes: 5000)
        member.serve([careless, modest]) { modest.answered == 2 && !small[0].isOpen }
        #expect(modest.answered == 2 && careless.answered - before < 10)
    }

    @Test func `gives the memory of a client that has stopped to others, and serves it when it goes on`() {
        careless.put(bytes: 200_000, times: 10)
        member.serve([careless], passes: 2)
        // It is larger than the first window.
        modest.put(bytes: 1_400_000)
        member.serve([modest], passes: 50)
        #expect(modest.answered == 0)
        member.advance(.milliseconds(300))
        member.serve([modest], passes: 50)
        #expect(modest.answered == 1)
        member.serve([careless]) { careless.statuses.count == 10 }
        #expect(careless.answered == 10 && member.scheduler.held.bytes == 0)
    }

    @Test func `leaves a slow upload only the room for what has arrived`() {
        careless.put(bytes: 500_000)
        for _ in 0..<10 {
            careless.exchange(reading: 2000)
            member.advance(.milliseconds(50))
        }
        #expect((20_000..<40_000).contains(member.scheduler.held[.largeRequests]))
        modest.put(bytes: 400_000)
        member.serve([modest], passes: 20)
        #expect(modest.answered == 1)
        member.serve([careless]) { careless.statuses.count == 1 }
        #expect(careless.answered == 1 && member.scheduler.held.bytes == 0)
    }

    @Test(arguments: [(10, 4000), (200_000, 100)])
    func `holds back reads that wait for a ReadIndex`(size: Int, count: Int) {
        member.isStalled = true
        careless.call(.range, RangeRequest.with { $0.key = Data(count: size) }, times: count)
        for _ in 0..<100 { careless.exchange(reading: size < 100 ? 4096 : 64 * 1024) }
        #expect(member.services.requests.reads.count < count / 5)
        member.isStalled = false
        member.serve([careless]) { careless.statuses.count == count }
        #expect(careless.answered == count && member.scheduler.held.bytes == 0)
    }

    @Test func `restores the windows when nothing waits any more`() {
        careless.put(bytes: 200_000, times: 10)
        member.serve([careless]) { careless.statuses.count == 10 }
        #expect(careless.server.streamWindowBytes == HTTP2ServerSession.smallWindowBytes)
        member.advance(.seconds(1))
        #expect(careless.server.streamWindowBytes == Self.window)
        careless.put(bytes: 1_400_000)
        member.serve([careless]) { careless.statuses.count == 11 }
        #expect(careless.answered == 11)
    }

    @Test(arguments: [true, false]) func `gets all memory back from a client that leaves`(isCancelled: Bool) {
        member.isStalled = true
        let calls = careless.put(bytes: 200_000, times: 20) + careless.put(bytes: 10, times: 100)
        member.serve([careless], passes: 40)
        #expect(member.scheduler.held.bytes > Self.budget / 4)
        if isCancelled { for call in calls { call.cancel() } } else { careless.server.closed() }
        member.isStalled = false
        member.serve([careless], passes: 40)
        #expect(member.scheduler.held.bytes == 0 && member.scheduler.waiting[.largeRequests] == 0)
        #expect(member.services.isDrained)
    }

    @Test func `stops reading a flood of small writes, and lets another client's write go first`() {
        member.isStalled = true
        careless.put(bytes: 10, times: 4000)
        for _ in 0..<100 { careless.exchange(reading: 4096) }
        #expect(careless.isPaused && proposed == 16 && member.scheduler.held.bytes < Self.budget)
        modest.call(.put, PutRequest.with { $0.key = data("modest") })
        modest.exchange()
        let before = member.keyspace.currentRevision
        member.isStalled = false
        for _ in 0..<200 {
            member.run()
            careless.exchange(reading: 4096)
        }
        #expect(careless.answered == 4000)
        #expect((try? member.get("modest").kvs.first?.modRevision) == before + 16 + 2)
    }

    @Test(arguments: [true, false])
    func `proposes few writes of many changes at a time, and a Put at once`(isTxn: Bool) throws {
        let puts = TxnRequest.with { request in
            request.success = (0..<64).map { number in .with { $0.requestPut.key = data("\(number)") } }
        }
        try member.call(.txn, puts, as: TxnResponse.self)
        let before = proposed
        member.isStalled = true
        if isTxn {
            careless.call(.txn, puts, times: 10)
        } else {
            careless.call(
                .deleteRange, DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (data("0"), data("a")) },
                times: 10)
        }
        member.serve([careless], passes: 3)
        #expect(proposed == before + 4)
        modest.put(bytes: 10)
        modest.exchange()
        #expect(proposed == before + 5)
        member.isStalled = false
        member.serve([careless, modest]) { careless.statuses.count == 10 }
        #expect(careless.answered == 10 && modest.answered == 1)
    }

    @Test func `slows large writes down while the database lags behind, and no small ones`() throws {
        member.portion.value.withLock { $0 = 200_000 }
        let connections = ["10.0.0.1:1", "10.0.0.2:1"].map { TestConnection(to: member, from: $0) }
        connections[0].put(bytes: 10_000, times: 50)
        member.serve(connections, passes: 20)
        connections[1].put(bytes: 10, times: 15)
        member.serve(connections, passes: 20)
        #expect(connections.map(\.answered) == [1, 15])
        member.advance(.seconds(1))
        member.serve(connections, passes: 20)
        #expect(connections[0].answered == 21)
    }

    @Test func `slows small writes down while snapshots lag behind, and loses none`() {
        member.portion.value.withLock { $0 = 1 }
        let connection = TestConnection(to: member, from: "10.0.0.1:1")
        connection.put(bytes: 500, times: 400)
        member.serve([connection], passes: 20)
        // These find a place among the proposals. The others queue, and the queue stands still in the pause.
        #expect(connection.answered == 16)
        member.portion.value.withLock { $0 = nil }
        member.advance(.seconds(1))
        member.serve([connection], passes: 60)
        #expect(connection.answered == 400)
    }

    @Test func `refuses nothing of a read that has brought more writes than the budget holds`() {
        member.isStalled = true
        careless.put(bytes: 10, times: 4000)
        careless.exchange(reading: .max)
        modest.put(bytes: 10, times: 5)
        modest.exchange()
        #expect(member.scheduler.held.bytes > Self.budget && careless.isPaused)
        member.isStalled = false
        member.serve([careless, modest]) { careless.statuses.count == 4000 }
        #expect(careless.answered == 4000 && modest.answered == 5)
    }

    @Test func `times out what is queued, and takes writes again afterwards`() {
        member.isStalled = true
        careless.put(bytes: 10, times: 250)
        member.serve([careless], passes: 1)
        member.advance(.seconds(8))
        member.serve([careless], passes: 1)
        #expect(careless.statuses.count == 250 && !careless.isPaused && member.scheduler.held.bytes == 0)
        member.isStalled = false
        modest.put(bytes: 10)
        member.serve([modest], passes: 2)
        #expect(modest.answered == 1)
    }

    @Test(arguments: [30, 61]) func `refuses held reads only after a minute without progress`(pause: Int)
        throws
    {
        try member.put("k", String(repeating: "v", count: 50_000))
        careless.readsAnswers = false
        careless.call(.range, RangeRequest.with { $0.key = data("k") }, times: 100)
        member.serve([careless], passes: 3)
        careless.advance(.seconds(pause))
        member.advance(.seconds(pause))
        careless.readsAnswers = true
        member.serve([careless]) { careless.statuses.count == 100 }
        #expect(pause < 60 ? careless.answered == 100 : careless.statuses.contains(.tooManyRequests))
        let rows = try member.call(.clients, ClientsRequest(), as: ClientsResponse.self).clients
        #expect(
            rows.filter { $0.total.refusals > 0 }.map { text($0.name) } == (pause < 60 ? [] : ["10.0.0.1"]))
    }

    @Test(arguments: [EtcdAPI.Method.put, .deleteRange, .unlock, .status])
    func `makes short answers only as fast as their client reads`(method: EtcdAPI.Method) {
        // All four take these bytes as their request.
        let request = PutRequest.with { $0.key = data("k") }
        let fitting = member.scheduler.limits.room(for: .shortAnswers) / ServingLimits().shortAnswerBytes
        careless.readsAnswers = false
        careless.call(method, request, times: fitting)
        member.serve([careless], passes: 30)
        #expect(member.scheduler.isEmpty)
        careless.call(method, request, times: 10)
        modest.call(method, request)
        member.serve([careless, modest], passes: 5)
        #expect(member.scheduler.waiting[.shortAnswers] == 10 && modest.answered == 1)
        careless.readsAnswers = true
        member.serve([careless]) { careless.statuses.count == fitting + 10 }
        #expect(careless.answered == fitting + 10 && member.scheduler.held.bytes == 0)
    }

    @Test func `applies a Put while the reads of its connection wait for memory`() throws {
        try member.put("k", String(repeating: "v", count: 50_000))
        careless.readsAnswers = false
        careless.call(.range, RangeRequest.with { $0.key = data("k") }, times: 100)
        member.serve([careless], passes: 3)
        careless.put(bytes: 10)
        member.serve([careless], passes: 3)
        #expect(member.scheduler.waiting[.answers] > 0 && member.keyspace.currentRevision == 3)
    }

    @Test func `proposes writes that list pairs only as fast as their client reads`() throws {
        try member.put("k", String(repeating: "v", count: 15_000))
        let request = TxnRequest.with {
            $0.success = [.with { $0.requestPut.key = data("w") }, .with { $0.requestRange.key = data("k") }]
        }
        careless.readsAnswers = false
        careless.call(.txn, request, times: 200)
        member.serve([careless], passes: 30)
        #expect(careless.server.unsentBytes < Self.budget / 2 + 20_000)
        careless.readsAnswers = true
        member.serve([careless]) { careless.statuses.count == 200 }
        #expect(careless.answered == 200 && member.scheduler.held.bytes == 0)
    }

    @Test(arguments: [EtcdAPI.Method.range, .txn, .put, .leader])
    func `gives the connections of a client that does not read one budget`(method: EtcdAPI.Method) throws {
        let key = data("k/1")
        try member.put("k/1", String(repeating: "v", count: 15_000))
        let request: any SwiftProtobuf.Message =
            switch method {
            case .range: RangeRequest.with { $0.key = key }
            case .put: PutRequest.with { ($0.key, $0.prevKv, $0.ignoreValue) = (key, true, true) }
            case .leader: LeaderRequest.with { $0.name = data("k") }
            default:
                TxnRequest.with {
                    $0.compare = [.with { ($0.key, $0.version) = (key, 0) }]
                    $0.success = [.with { $0.requestPut.key = key }]
                    $0.failure = [.with { $0.requestRange.key = key }]
                }
            }
        let many = (1...10).map { TestConnection(to: member, from: "10.0.0.1:\($0)") }
        for connection in many {
            connection.readsAnswers = false
            connection.call(method, request, times: 40)
        }
        modest.call(method, request)
        member.serve(many + [modest], passes: 5)
        #expect(modest.answered == 1 && many.reduce(0) { $0 + $1.server.unsentBytes } < Self.budget)
        for connection in many { connection.readsAnswers = true }
        member.serve(many) { many.allSatisfy { $0.statuses.count == 40 } }
        #expect(many.allSatisfy { $0.answered == 40 } && member.scheduler.held.bytes == 0)
    }

    @Test(arguments: [true, false])
    func `makes answers only as fast as their client reads`(isSerializable: Bool) throws {
        try member.put("k", String(repeating: "v", count: 50_000))
        let request = RangeRequest.with { ($0.key, $0.serializable) = (data("k"), isSerializable) }
        careless.readsAnswers = false
        careless.call(.range, request, times: 300)
        modest.call(.range, request, times: 5)
        member.serve([careless, modest], passes: 3)
        #expect(modest.answered == 5 && careless.server.unsentBytes < Self.budget / 2 + 100_000)
        careless.readsAnswers = true
        member.serve([careless]) { careless.statuses.count == 300 }
        #expect(careless.answered == 300 && member.scheduler.held.bytes == 0)
    }
}
