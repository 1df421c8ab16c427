import EtcdAPI
import Net
import SwiftProtobuf
import Testing

@testable import Services

/// Each test makes one stage slow.
@Suite struct CallStageTests {
    private static let slow = Duration.seconds(3)

    /// The stages in their order, and the slow ones among them.
    private func check(
        _ member: TestMember, _ names: [CallStage.Name], slow: CallStage.Name,
        _ location: SourceLocation = #_sourceLocation
    ) {
        let stages = member.lastStages
        #expect(stages.map(\.name) == names, sourceLocation: location)
        #expect(stages.filter { $0.time >= .seconds(1) }.map(\.name) == [slow], sourceLocation: location)
        for (stage, next) in zip(stages, stages.dropFirst()) {
            #expect(stage.ended == next.began, sourceLocation: location)
        }
    }

    private func beginPut(_ member: TestMember) throws -> UInt32 {
        let stream = member.open(.put)
        try member.send(stream, PutRequest.with { $0.key = data("k") }, end: true)
        return stream
    }

    @Test func `a request that comes late spends its time in the queue`() throws {
        let member = try TestMember()
        let stream = member.open(.put)
        member.advance(Self.slow)
        try member.send(stream, PutRequest.with { $0.key = data("k") }, end: true)
        check(member, [.queue, .commit, .apply, .send], slow: .queue)
    }

    @Test func `a write that is committed late spends its time in commit`() throws {
        let member = try TestMember()
        member.isStalled = true
        _ = try beginPut(member)
        member.advance(Self.slow)
        member.isStalled = false
        member.run()
        check(member, [.queue, .commit, .apply, .send], slow: .commit)
    }

    @Test func `a write that is never committed has spent its time in commit`() throws {
        let member = try TestMember()
        member.isStalled = true
        _ = try beginPut(member)
        member.advance(.seconds(10))
        check(member, [.queue, .commit, .send], slow: .commit)
        member.reset(try beginPut(member))
        #expect(member.lastStages.map(\.name) == [.queue, .commit, .send], "cancelled by its client")
    }

    @Test func `a write that is applied slowly spends its time in apply`() throws {
        let member = try TestMember()
        member.applyTime = Self.slow
        _ = try beginPut(member)
        check(member, [.queue, .commit, .apply, .send], slow: .apply)
    }

    @Test func `a read that waits until this member is up to date spends its time for the read point`() throws
    {
        let member = try TestMember()
        member.isStalled = true
        let stream = member.open(.range)
        try member.send(stream, RangeRequest.with { $0.key = data("k") }, end: true)
        member.advance(Self.slow)
        member.isStalled = false
        member.advance(.milliseconds(500))
        check(member, [.queue, .readPoint, .read, .send], slow: .readPoint)
    }

    @Test func `a read of much spends its time in read`() throws {
        let member = try TestMember()
        for isSerializable in [false, true] {
            let stream = member.open(.range)
            let request = RangeRequest.with {
                $0.key = data("k")
                $0.serializable = isSerializable
            }
            member.setWorkTime(.milliseconds(900))
            try member.send(stream, request, end: true)
            member.setWorkTime(.zero)
            let read = member.lastStages.first { $0.name == .read }
            #expect(read?.time == .milliseconds(900))
        }
        #expect(member.lastStages.map(\.name) == [.queue, .read, .send])
    }

    @Test func `an answer that its client does not take spends its time in send`() throws {
        let member = try TestMember(window: 1000)
        try member.put("k", String(repeating: "v", count: 10_000))
        let stream = member.open(.range)
        try member.send(stream, RangeRequest.with { $0.key = data("k") }, end: true)
        member.advance(Self.slow)
        member.allow(stream, 20_000)
        check(member, [.queue, .readPoint, .read, .send], slow: .send)
    }
}
