import Backend
import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import SwiftProtobuf
import Testing

@testable import Services

@Suite struct EndsTests {
    private func count(_ member: TestMember, _ kind: Ended, _ reason: EndReason) -> UInt64 {
        member.services.responder.counters.ends[kind, reason]
    }

    private func watch(_ member: TestMember, _ key: String, from revision: Int64 = 0) throws -> UInt32 {
        let stream = member.open(.watch)
        let create = WatchCreateRequest.with {
            $0.key = data(key)
            $0.startRevision = revision
            $0.prevKv = true
        }
        try member.send(stream, WatchRequest.with { $0.createRequest = create })
        return stream
    }

    @Test func `calls and watches are counted by the reason of their end`() throws {
        let member = try TestMember()
        _ = try? member.put("", "no key")
        #expect(count(member, .call, .refused) == 1)
        for number in 0..<5 { try member.put("k", "\(number)") }
        _ = try watch(member, "k")
        member.reset(try watch(member, "k"))
        #expect(count(member, .watch, .cancelledByClient) == 1)
        #expect(count(member, .call, .cancelledByClient) == 1)
        member.isStalled = true
        let waiting = member.open(.put)
        try member.send(waiting, PutRequest.with { $0.key = data("k") }, end: true)
        member.advance(.seconds(8))
        #expect(count(member, .call, .timedOut) == 1)
        member.services.shutdown()
        #expect(count(member, .watch, .stopping) == 1)
        #expect(count(member, .call, .stopping) == 1)
    }

    /// Its record is gone from the database, as a damaged page would have it.
    private func makeMemberWithLostRecord() throws -> TestMember {
        let member = try TestMember()
        var flusher = Flusher(member.keyspace)
        let revision = UInt64(try member.put("a", "1").header.revision)
        // What was written last stays in memory until there is enough behind it.
        for _ in 0..<4 { try member.put("large", String(repeating: "v", count: 1 << 20)) }
        while try flusher.flush().hasMore {}
        var transaction = try member.keyspace.environment.write()
        let key = (0..<8).map { UInt8(truncatingIfNeeded: revision >> (56 - 8 * UInt64($0))) } + [0, 0, 0, 0]
        #expect(try transaction.delete(.key, key: key))
        try transaction.commit()
        return member
    }

    @Test func `a read that the database fails is an error to the caller`() throws {
        let member = try makeMemberWithLostRecord()
        #expect(throws: TestMember.Failure.self) { try member.get("a") }
        #expect(count(member, .call, .databaseFailed) == 1)
    }

    @Test func `a watch whose previous pair cannot be read ends instead of leaving it out`() throws {
        let member = try makeMemberWithLostRecord()
        let stream = try watch(member, "a")
        try member.put("a", "2")
        let responses = try member.responses(stream, WatchResponse.self)
        #expect(responses.allSatisfy { $0.events.isEmpty })
        #expect(responses.last?.canceled == true && responses.last?.compactRevision ?? 0 > 0)
        #expect(member.watcherCount == 0)
    }
}
