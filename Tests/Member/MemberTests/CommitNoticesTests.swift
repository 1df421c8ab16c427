import Raft
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// The messages of leader 1 to its followers 2 and 3, at times in microseconds.
private struct Leader {
    static let put = hex("22030a016b")
    static let leaseGrant = hex("42020805")
    var notices = CommitNotices()

    static func append(to member: UInt64, after index: UInt64, _ data: [[UInt8]], commit: UInt64) -> Message {
        let entries = data.enumerated().map { entry(index + 1 + UInt64($0), $1) }
        let append = Message.Append(previous: entryID(1, index), entries: entries, commit: LogIndex(commit))
        return Message(from: MemberID(1), to: MemberID(member), term: Term(1), payload: .append(append))
    }

    static func notice(to member: UInt64, _ index: UInt64) -> Message {
        append(to: member, after: index, [], commit: index)
    }

    static func durable(to member: UInt64, _ index: UInt64) -> Message {
        let payload = Message.Payload.heartbeat(commit: LogIndex(0), context: [])
        var message = Message(from: MemberID(1), to: MemberID(member), term: Term(1), payload: payload)
        message.remarks.durable = LogIndex(index)
        return message
    }

    mutating func send(_ messages: [Message], at time: Int64) -> [Message] {
        var messages = messages
        notices.hold(from: &messages, at: MonotonicTime(nanoseconds: time * 1000))
        return messages
    }

    /// Appends the entry at `index`, and commits it 400 us later. Returns what is sent.
    @discardableResult
    mutating func replicate(_ index: UInt64, _ data: [UInt8] = Leader.put, at time: Int64) -> [Message] {
        let appends = [2, 3].map { Self.append(to: $0, after: index - 1, [data], commit: index - 1) }
        return send(appends, at: time) + send([2, 3].map { Self.notice(to: $0, index) }, at: time + 400)
    }
}

@Suite struct CommitNoticesTests {
    @Test func `at a thousand Puts a second the leader sends each follower one message for a Put`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        for index: UInt64 in 2...1000 {
            let sent = leader.replicate(index, at: Int64(index - 1) * 1000)
            #expect(
                sent
                    == [2, 3].map { Leader.append(to: $0, after: index - 1, [Leader.put], commit: index - 1) }
            )
        }
    }

    @Test func `the last commit is told when no append has followed`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        leader.replicate(2, at: 1000)
        #expect(leader.notices.due?.nanoseconds == 3_000_000)
        #expect(leader.send([], at: 2999).isEmpty)
        #expect(leader.send([], at: 3000) == [Leader.notice(to: 2, 2), Leader.notice(to: 3, 2)])
        #expect(leader.notices.due == nil)
    }

    @Test func `the commit of Puts that come seldom is told at once`() {
        var leader = Leader()
        for index: UInt64 in 1...3 { #expect(leader.replicate(index, at: Int64(index) * 2000).count == 4) }
    }

    @Test func `a follower is told at once until its own proposal is committed`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        leader.notices.proposed(by: MemberID(3), through: LogIndex(3))
        #expect(leader.replicate(2, at: 1000).dropFirst(2) == [Leader.notice(to: 3, 2)])
        #expect(leader.replicate(3, at: 2000).dropFirst(2) == [Leader.notice(to: 3, 3)])
        #expect(leader.replicate(4, at: 3000).count == 2)
    }

    @Test func `a follower is told the commit together with a read point`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        leader.replicate(2, at: 1000)
        let point = Message(
            from: MemberID(1), to: MemberID(2), term: Term(1),
            payload: .readIndexResponse(LogIndex(2), context: [7]))
        #expect(leader.send([point], at: 1500) == [point, Leader.notice(to: 2, 2)])
    }

    @Test func `the commit of an entry that is not about keys is told at once`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        #expect(leader.replicate(2, Leader.leaseGrant, at: 1000).count == 4)
        #expect(leader.replicate(3, at: 2000).count == 2)
    }

    @Test func `a follower answers an empty append unless that tells it a new commit`() {
        let answer = Message(
            from: MemberID(2), to: MemberID(1), term: Term(1), payload: .appendAccepted(LogIndex(5)))
        var notice = Leader.notice(to: 2, 5)
        func isLastNeedless(_ messages: Message...) -> Bool {
            var notices = CommitNotices()
            return messages.map { notices.isNeedless(answer, to: $0) }.last == true
        }
        #expect(isLastNeedless(notice))
        #expect(!isLastNeedless(notice, notice))
        #expect(!isLastNeedless(Leader.append(to: 2, after: 4, [Leader.put], commit: 5)))
        // A new leader does not know yet what the follower has.
        notice.term = Term(2)
        #expect(!isLastNeedless(notice))
    }

    @Test func `in a flow a durable index waits a millisecond, unless its follower has proposed the entry`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        _ = leader.send([2, 3].map { Leader.append(to: $0, after: 1, [Leader.put], commit: 1) }, at: 1000)
        leader.notices.proposed(by: MemberID(3), through: LogIndex(2))
        #expect(
            leader.send([2, 3].map { Leader.durable(to: $0, 2) }, at: 1200) == [Leader.durable(to: 3, 2)])
        #expect(leader.notices.due == MonotonicTime(nanoseconds: 2_200_000))
        #expect(leader.send([], at: 2200) == [Leader.durable(to: 2, 2)])
    }

    @Test func `a durable index that a commit index overtakes is never sent`() {
        var leader = Leader()
        leader.replicate(1, at: 0)
        _ = leader.send([Leader.append(to: 2, after: 1, [Leader.put], commit: 1)], at: 500)
        #expect(leader.send([Leader.durable(to: 2, 2)], at: 600) == [])
        let next = Leader.append(to: 2, after: 2, [Leader.put], commit: 2)
        #expect(leader.send([next], at: 1000) == [next] && leader.notices.due == nil)
    }
}
