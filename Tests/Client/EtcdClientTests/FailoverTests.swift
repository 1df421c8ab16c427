import EtcdAPI
import HTTP
import Logging
import SwiftProtobuf
import TestSupport
import Testing

@testable import EtcdClient

/// Two members. The one that gets the first Put falls sick after it.
private final class Pair: Sendable {
    enum Sickness: CaseIterable { case frozen, leaderless, sendsOn, resets }

    let configuration: Configuration
    /// The members that have taken a Put, in order.
    let puts = Record<Int>()
    let log = LoggedLines()
    private let servers: [FakeServer]

    init(_ sickness: Sickness) async throws {
        var servers: [FakeServer] = []
        for number in 0..<2 {
            let server = try await FakeServer.start { [puts] question in
                let isSick = puts.all.first == number
                if isSick, sickness == .leaderless, question.requiresLeader {
                    return .end(.unavailable, "etcdserver: no leader")
                }
                if isSick, sickness == .sendsOn, question.namesVersion {
                    return .end(.unavailable, "there is no connection available")
                }
                if isSick, sickness == .resets {
                    return question.namesVersion ? .init(end: .refusedStream) : try Self.respond(to: question)
                }
                if question.method == Method.put.path { puts.append(number) }
                return isSick ? .silence : try Self.respond(to: question)
            }
            servers.append(server)
        }
        self.servers = servers
        configuration = .patient(servers[0].endpoint, servers[1].endpoint)
    }

    private static func respond(to question: FakeServer.Question) throws -> FakeServer.Reply {
        guard question.method == Method.watch.path else { return FakeServer.Reply(messages: [[]]) }
        return FakeServer.Reply(
            messages: [try WatchResponse.with { $0.created = true }.serializedBytes()], end: nil)
    }

    func clientOfSickMember() async throws -> Client {
        var configuration = configuration
        configuration.dialTimeout = .seconds(300)
        var logger = log.logger
        logger.logLevel = .debug
        let client = try Client(configuration, logger: logger)
        try await client.put("a", "first")
        return client
    }

    var putsOfSoundMember: Int { puts.all.count { $0 != puts.all.first } }
}

@Suite struct `A client with a sick member` {
    @Test(arguments: [Pair.Sickness.leaderless, .sendsOn, .resets])
    fileprivate func `repeats refused writes elsewhere, each once`(sickness: Pair.Sickness) async throws {
        let pair = try await Pair(sickness)
        let client = try await pair.clientOfSickMember()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 { group.addTask { try await client.put("a", "b") } }
        }
        #expect(pair.putsOfSoundMember == 20 && pair.puts.all.count == 21)
    }

    @Test(arguments: Pair.Sickness.allCases, [Method.range, .watch])
    fileprivate func `reads and watches elsewhere`(sickness: Pair.Sickness, method: Method) async throws {
        let pair = try await Pair(sickness)
        let client = try await pair.clientOfSickMember()
        if method == .range { _ = try await client.get("a") } else { _ = try await client.watch("a") }
        try await client.put("a", "b")
        #expect(pair.putsOfSoundMember == 1)
    }

    @Test func `tells its logger of the outage, the retry, the move and the recovery`() async throws {
        let pair = try await Pair(.sendsOn)
        try await pair.clientOfSickMember().put("a", "b")
        #expect(
            Set(pair.log.texts) == [
                "an endpoint of etcd does not serve", "repeating a call to etcd",
                "moving to another endpoint of etcd", "etcd responds again",
            ])
    }

    @Test func `does not repeat a write that may have run`() async throws {
        let pair = try await Pair(.frozen)
        let client = try await pair.clientOfSickMember()
        let lost = Task { try await client.put("a", "lost") }
        while pair.puts.all.count < 2 { await client.rest(.milliseconds(10)) }
        _ = try await client.get("a")
        try await client.put("a", "b")
        await client.close()
        await #expect(throws: EtcdError.self) { try await lost.value }
        #expect(pair.putsOfSoundMember == 1)
    }

    @Test func `lets a write wait at a member while none has a leader`() async throws {
        let puts = Record<Bool>()
        let server = try await FakeServer.start { question in
            if question.requiresLeader { return .end(.unavailable, "etcdserver: no leader") }
            puts.append(question.method == Method.put.path)
            return FakeServer.Reply(messages: [[]])
        }
        try await Client(.patient("127.0.0.1:\(try unusedPort())", server.endpoint)).put("a", "b")
        #expect(puts.all == [true])
    }

    @Test func `neither probes a single endpoint nor promises to leave it`() async throws {
        let asked = Record<FakeServer.Question>()
        let server = try await FakeServer.start { question in
            asked.append(question)
            return FakeServer.Reply(messages: [[]])
        }
        try await Client(.patient(server.endpoint)).put("a", "b")
        #expect(asked.all.map { $0.namesVersion || $0.requiresLeader } == [false])
    }
}
