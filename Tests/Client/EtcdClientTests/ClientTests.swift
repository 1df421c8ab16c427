import EtcdAPI
import FoundationEssentials
import HTTP
import SwiftProtobuf
import Synchronization
import Testing

@testable import EtcdClient

/// What a server was asked, in order.
final class Record<Element: Sendable>: Sendable {
    private let elements = Mutex<[Element]>([])

    /// Answers how many there are now.
    @discardableResult
    func append(_ element: Element) -> Int {
        elements.withLock { elements in
            elements.append(element)
            return elements.count
        }
    }

    var all: [Element] { elements.withLock { $0 } }
}

private func header(_ revision: Int64) -> ResponseHeader {
    var header = ResponseHeader()
    header.revision = revision
    return header
}

@Suite struct `Clients` {
    @Test func `a watch that loses its server goes on behind what it has told`() async throws {
        let starts = Record<Int64>()
        let server = try await FakeServer.start { question in
            let request: WatchRequest = try question.message()
            let count = starts.append(request.createRequest.startRevision)
            var created = WatchResponse()
            created.header = header(5)
            created.created = true
            var told = WatchResponse()
            told.header = header(7)
            told.events = [EtcdAPI.Event()]
            told.events[0].kv.key = .init("a\(count)".utf8)
            told.events[0].kv.modRevision = Int64(5 + 2 * count)
            return FakeServer.Reply(
                messages: [try created.serializedBytes(), try told.serializedBytes()],
                end: count == 1 ? GRPCStatus(.unavailable, "etcdserver: server stopped") : nil)
        }
        let client = try Client(.patient(server.endpoint))
        var keys: [Bytes] = []
        for try await update in try await client.watch(.prefix("a")) {
            keys += update.events.map(\.keyValue.key)
            if keys.count == 2 { break }
        }
        #expect(keys == ["a1", "a2"])
        #expect(starts.all == [0, 8])
    }

    @Test func `a watch of a compacted revision says so`() async throws {
        let server = try await FakeServer.start { _ in
            var response = WatchResponse()
            response.canceled = true
            response.compactRevision = 9
            return FakeServer.Reply(messages: [try response.serializedBytes()], end: nil)
        }
        let watch = try await Client(.patient(server.endpoint)).watch("a", from: 2)
        let error = await #expect(throws: EtcdError.self) { for try await _ in watch {} }
        #expect(error?.code == .outOfRange)
        #expect(error?.message == "etcdserver: mvcc: required revision has been compacted")
    }

    @Test func `a token that is over is renewed`() async throws {
        let tokens = Record<String?>()
        let server = try await FakeServer.start { question in
            if question.method == Method.authenticate.path {
                var response = AuthenticateResponse()
                response.token = "t\(tokens.all.count)"
                return try .message(response)
            }
            tokens.append(question.token)
            if question.token == "t0" { return .end(.unauthenticated, "etcdserver: invalid auth token") }
            return try .message(EtcdAPI.PutResponse())
        }
        var configuration = Configuration.patient(server.endpoint)
        configuration.credentials = .init(name: "root", password: "secret")
        let client = try Client(configuration)
        try await client.put("a", "b")
        try await client.put("a", "c")
        #expect(tokens.all == ["t0", "t1", "t1"])
    }

    @Test(arguments: [nil, Configuration.Credentials(name: "root", password: "secret")])
    func `a write is repeated while users change`(credentials: Configuration.Credentials?) async throws {
        let puts = Record<Bool>()
        let server = try await FakeServer.start { question in
            if question.method == Method.put.path, puts.append(true) < 4 {
                return .end(.invalidArgument, "etcdserver: revision of auth store is old")
            }
            return FakeServer.Reply(messages: [[]])
        }
        var configuration = Configuration.patient(server.endpoint)
        configuration.credentials = credentials
        try await Client(configuration).put("a", "b")
        #expect(puts.all.count == 4)
    }

    @Test func `a snapshot is asked for again with a new token`() async throws {
        let tokens = Record<String?>()
        let server = try await FakeServer.start { question in
            if question.method == Method.authenticate.path {
                return try .message(AuthenticateResponse.with { $0.token = "t\(tokens.all.count)" })
            }
            tokens.append(question.token)
            if question.token == "t0" {
                return .end(.invalidArgument, "etcdserver: revision of auth store is old")
            }
            return try .message(SnapshotResponse.with { $0.remainingBytes = 7 })
        }
        var configuration = Configuration.patient(server.endpoint)
        configuration.credentials = .init(name: "root", password: "secret")
        var remaining: [UInt64] = []
        let client = try Client(configuration)
        defer { withExtendedLifetime(client) {} }
        for try await part in try await client.snapshot() { remaining.append(part.remaining) }
        #expect(remaining == [7] && tokens.all == ["t0", "t1"])
    }

    @Test func `a write that a server has seen is not repeated, a read is`() async throws {
        let asked = Record<String>()
        let server = try await FakeServer.start { question in
            let isFirst = !asked.all.contains(question.method)
            asked.append(question.method)
            if isFirst { return .end(.unavailable, "etcdserver: leader changed") }
            return try .message(RangeResponse())
        }
        let client = try Client(.patient(server.endpoint))
        let error = await #expect(throws: EtcdError.self) { try await client.put("a", "b") }
        #expect(error?.message == "etcdserver: leader changed")
        #expect(try await client.get("a").isEmpty)
        #expect(asked.all == [Method.put.path, Method.range.path, Method.range.path])
    }

    @Test func `the next endpoint has its turn when one does not listen`() async throws {
        let server = try await FakeServer.start { _ in try .message(RangeResponse()) }
        let client = try Client(.patient("127.0.0.1:1", server.endpoint))
        #expect(try await client.get("a").isEmpty)
    }

    @Test func `a call ends when its time is over, and says what was wrong with the connection`() async throws
    {
        var configuration = Configuration(endpoints: ["127.0.0.1:1"])
        configuration.timeout = .milliseconds(300)
        let client = try Client(configuration)
        let error = await #expect(throws: EtcdError.self) { try await client.get("a") }
        #expect(error?.code == .deadlineExceeded)
        #expect(error?.connectionFailure?.contains("connection refused") == true)
    }

    @Test func `a lease keeps itself alive until the server knows it no more`() async throws {
        let renewals = Record<Int64>()
        let server = try await FakeServer.start { question in
            if question.method == Method.leaseGrant.path {
                var response = LeaseGrantResponse()
                response.id = 7
                response.ttl = 3
                return try .message(response)
            }
            var response = LeaseKeepAliveResponse()
            let request: LeaseKeepAliveRequest = try question.message()
            response.ttl = renewals.append(request.id) < 3 ? 3 : 0
            return try .message(response)
        }
        let lease = try await Client(.patient(server.endpoint)).grantLease(timeToLive: .milliseconds(200))
        #expect(lease.timeToLive == .seconds(3))
        await lease.ended()
        #expect(renewals.all == [7, 7, 7])
    }

    @Test func `a cancelled task ends its call`() async throws {
        let server = try await FakeServer.start { _ in FakeServer.Reply(end: nil) }
        let client = try Client(.patient(server.endpoint))
        let task = Task { try await client.get("a") }
        task.cancel()
        let result = await task.result
        #expect(throws: EtcdError.self) { try result.get() }
    }

    @Test func `a prefix ends before the next key that does not have it`() {
        #expect(KeyRange.endOfPrefix([0x61]) == [0x62])
        #expect(KeyRange.endOfPrefix([0x61, 0xff]) == [0x62])
        #expect(KeyRange.endOfPrefix([0xff, 0xff]) == [0])
    }
}
