import EtcdAPI
import FoundationEssentials
import Glibc
import HTTP
import SwiftProtobuf
import TestSupport
import Testing

@testable import EtcdClient

/// Seconds of a lease that needs no renewal, however long its test waits behind the others.
private let day: Int64 = 86_400

/// A server on which every lock is free. `renewal` gets the number of the renewal, from 1 on.
private func lessor(
    seconds: Int64, asked: Record<String> = Record(), grantDelay: Duration? = nil,
    renewal: @escaping @Sendable (Int) throws -> FakeServer.Reply
) async throws -> FakeServer {
    let held = RangeResponse.with { $0.kvs = [.with { ($0.lease, $0.createRevision) = (7, 2) }] }
    return try await FakeServer.start { question in
        asked.append(question.method)
        switch question.method {
        case Method.leaseGrant.path:
            let granted = LeaseGrantResponse.with { ($0.id, $0.ttl) = (7, seconds) }
            return FakeServer.Reply(messages: [try granted.serializedBytes()], delay: grantDelay)
        case Method.leaseKeepAlive.path: return try renewal(asked.all.count { $0 == question.method })
        case Method.txn.path:
            return try .message(TxnResponse.with { $0.responses = [.with { $0.responseRange = held }] })
        case Method.range.path:
            return try .message(question.message(RangeRequest.self).rangeEnd.isEmpty ? held : RangeResponse())
        case Method.watch.path: return .silence
        default: return FakeServer.Reply(messages: [[]])
        }
    }
}

extension FakeServer.Reply {
    fileprivate static func renewed(_ seconds: Int64, after delay: Duration? = nil) throws -> Self {
        Self(messages: [try LeaseKeepAliveResponse.with { $0.ttl = seconds }.serializedBytes()], delay: delay)
    }
}

@Suite struct `Leases of the client` {
    @Test func `work under a lock is cancelled when the lease is lost`() async throws {
        let isLocked = Record<Bool>()
        let server = try await lessor(seconds: 6) { _ in try .renewed(isLocked.all.isEmpty ? 6 : 0) }
        let client = try Client(.patient(server.endpoint))
        var wasCancelled = false
        let error = await #expect(throws: EtcdError.self) {
            try await client.withLock("lock") { _ in
                isLocked.append(true)
                await client.rest(.seconds(30))
                wasCancelled = Task.isCancelled
            }
        }
        #expect(wasCancelled && error?.code == .aborted)
    }

    @MainActor @Test func `work under a lock stays on its actor and need not be Sendable`() async throws {
        final class Unshared {}
        let server = try await lessor(seconds: day) { _ in .silence }
        let value = Unshared()
        let returned = try await Client(.patient(server.endpoint)).withLock("lock") { _ in
            MainActor.assertIsolated()
            return value
        }
        #expect(returned === value)
    }

    @Test func `a cancelled task stops waiting for the end of a lease`() async throws {
        let asked = Record<String>()
        let server = try await lessor(seconds: day, asked: asked) { _ in try .renewed(0) }
        let lease = try await Client(.patient(server.endpoint)).grantLease(timeToLive: .seconds(day))
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await lease.ended() }
            group.cancelAll()
        }
        #expect(asked.all == [Method.leaseGrant.path])
    }

    @Test func `a cancelled task writes nothing, but still revokes its lease`() async throws {
        let asked = Record<String>()
        let server = try await lessor(seconds: day, asked: asked) { _ in .silence }
        let client = try Client(.patient(server.endpoint))
        let lease = try await client.grantLease(timeToLive: .seconds(day))
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask {
                _ = try? await client.put("a", "b")
                try? await lease.revoke()
            }
        }
        for _ in 0..<3000 where asked.all.count < 2 { await client.rest(.milliseconds(10)) }
        #expect(asked.all == [Method.leaseGrant.path, Method.leaseRevoke.path])
    }

    /// It has a process of its own, so that the other tests keep their threads.
    @Test func `a lease is renewed while the program keeps all of Swift's threads busy`() async {
        await #expect(processExitsWith: .success) {
            let asked = Record<String>()
            let server = try await lessor(seconds: 6, asked: asked) { _ in try .renewed(6) }
            let lease = try await Client(.patient(server.endpoint)).grantLease(timeToLive: .seconds(6))
            let expected = [Method.leaseGrant, .leaseKeepAlive, .leaseKeepAlive].map(\.path)
            let deadline = ContinuousClock.now + .seconds(30)
            await withTaskGroup(of: Void.self) { group in
                // A thread that slept would be replaced by another.
                for _ in 0..<1000 {
                    group.addTask {
                        while asked.all.count < expected.count, .now < deadline { sched_yield() }
                    }
                }
            }
            #expect(asked.all.starts(with: expected))
            withExtendedLifetime((server, lease)) {}
        }
    }

    @Test func `the logger is told of a lost lease, and not of a revoked one`() async throws {
        let log = LoggedLines()
        let lasting = try await lessor(seconds: day) { _ in .silence }
        try await Client(.patient(lasting.endpoint), logger: log.logger).withLock("lock") { _ in }
        #expect(log.texts.isEmpty)
        let server = try await lessor(seconds: 3) { _ in try .renewed(0) }
        try await Client(.patient(server.endpoint), logger: log.logger).grantLease(timeToLive: .seconds(3))
            .ended()
        #expect(log.texts.contains("a lease of etcd is lost"))
    }

    @Test func `work that resigns or unlocks and then returns has run once`() async throws {
        let server = try await lessor(seconds: day) { _ in .silence }
        let client = try Client(.patient(server.endpoint))
        var runs = 0
        try await client.whileLeading("election", as: "me") { leader in
            runs += 1
            if runs == 1 { try await leader.resign() }
        }
        #expect(runs == 1)
        try await client.withLock("lock") { try await $0.unlock() }
    }

    @Test func `a leader that another task deposes campaigns again`() async throws {
        let server = try await lessor(seconds: day) { _ in .silence }
        var runs = 0
        try await Client(.patient(server.endpoint)).whileLeading("election", as: "me") { leader in
            runs += 1
            if runs == 1 { try await Task.detached { try await leader.resign() }.value }
        }
        #expect(runs == 2)
    }

    @Test func `a refused renewal is tried again`() async throws {
        let asked = Record<String>()
        let server = try await lessor(seconds: 6, asked: asked) {
            $0 == 1 ? .end(.unknown, "etcdserver: too many requests") : try .renewed(0)
        }
        try await Client(.patient(server.endpoint)).grantLease(timeToLive: .seconds(6)).ended()
        #expect(asked.all.count { $0 == Method.leaseKeepAlive.path } == 2)
    }

    @Test func `the time of a lease counts from the request, not from its response`() async throws {
        let asked = Record<String>()
        let server = try await lessor(seconds: 6, asked: asked) {
            $0 == 1 ? try .renewed(1, after: .seconds(1)) : try .renewed(0)
        }
        try await Client(.patient(server.endpoint)).grantLease(timeToLive: .seconds(6)).ended()
        #expect(asked.all.count { $0 == Method.leaseKeepAlive.path } == 1)
    }

    @Test func `a lease whose grant took long is renewed before it is used`() async throws {
        let asked = Record<String>()
        let server = try await lessor(seconds: 3, asked: asked, grantDelay: .seconds(3)) { _ in
            try .renewed(day)
        }
        try await Client(.patient(server.endpoint)).withLock("lock") { _ in }
        #expect(asked.all.starts(with: [Method.leaseGrant.path, Method.leaseKeepAlive.path]))
    }

    @Test func `a renewal goes to the next endpoint when one falls silent`() async throws {
        let asked = Record<String>()
        let silent = try await lessor(seconds: 8) { _ in .silence }
        let next = try await lessor(seconds: 8, asked: asked) { _ in try .renewed(0) }
        try await Client(.patient(silent.endpoint, next.endpoint)).grantLease(timeToLive: .seconds(8)).ended()
        #expect(asked.all.contains(Method.leaseKeepAlive.path))
    }

    @Test func `a cancelled task stops waiting for the login of another`() async throws {
        let asked = Record<String>()
        let server = try await FakeServer.start { question in
            asked.append(question.method)
            return .silence
        }
        var configuration = Configuration.patient(server.endpoint)
        configuration.credentials = .init(name: "root", password: "secret")
        let client = try Client(configuration)
        let first = Task { try await client.get("a") }
        while asked.all.isEmpty { await client.rest(.milliseconds(10)) }
        for task in [Task { try await client.get("b") }, first] {
            task.cancel()
            let error = await #expect(throws: EtcdError.self) { try await task.value }
            #expect(error?.code == .cancelled)
        }
    }
}
