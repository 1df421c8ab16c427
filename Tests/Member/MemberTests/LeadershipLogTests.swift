import Telemetry
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision
@testable import Raft

/// Member 1 of three tells who leads and why.
@Suite struct LeadershipLogTests {
    private let lines = LoggedLines()
    private let start = MonotonicTime(nanoseconds: 1_000_000_000_000)
    private let late = Counter()

    private func makeLog() -> LeadershipLog {
        LeadershipLog(
            localID: MemberID(1),
            pace: LeadershipLog.Pace(heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1)),
            logger: lines.logger, lateHeartbeats: late, now: start)
    }

    private func status(
        _ role: Node.Role, _ term: UInt64, leader: UInt64?, transferee: UInt64? = nil
    ) -> Node.Status {
        Node.Status(
            term: Term(term), role: role, leader: leader.map { MemberID($0) }, committed: LogIndex(0),
            applied: LogIndex(0), transferee: transferee.map { MemberID($0) },
            hasOfferedLeadership: transferee != nil, isSoleVoter: false, first: LogIndex(1),
            last: LogIndex(0))
    }

    /// What is told when the status changes from one to the other.
    private func told(
        _ log: inout LeadershipLog, _ now: Node.Status, stall: String? = nil, after time: Duration = .zero
    ) -> [String] {
        _ = lines.take()
        #expect(log.isNews(now))
        log.changed(to: now, stall: stall, at: start + time)
        #expect(!log.isNews(now))
        return lines.take()
    }

    private func receive(_ log: inout LeadershipLog, _ payload: Message.Payload, from member: UInt64) {
        log.received(Message(from: MemberID(member), to: MemberID(1), term: Term(2), payload: payload))
    }

    private let heartbeat = Message.Payload.heartbeat(commit: LogIndex(0), context: [])

    @Test func `a follower that misses its leader says for how long`() {
        var log = makeLog()
        _ = told(&log, status(.follower, 1, leader: nil))
        #expect(
            told(&log, status(.follower, 2, leader: 3))
                == ["1 became follower at term 2", "raft.node: 1 elected leader 3 at term 2"])
        receive(&log, heartbeat, from: 3)
        log.tick(at: start + .milliseconds(300))
        log.tick(at: start + .milliseconds(400))
        #expect(
            told(&log, status(.preCandidate, 2, leader: nil), after: .milliseconds(1500)) == [
                "1 is starting a new election at term 2 (heartbeat missed for 1.2 s)",
                "1 became pre-candidate at term 2",
                "raft.node: 1 lost leader 3 at term 2 (heartbeat missed for 1.2 s)",
            ])
        receive(&log, .preVoteResponse(isGranted: true), from: 2)
        #expect(lines.take() == ["1 received MsgPreVoteResp from 2 at term 2"])
        #expect(
            told(&log, status(.leader, 3, leader: 1), after: .milliseconds(1600))
                == ["1 became leader at term 3", "raft.node: 1 elected leader 1 at term 3"])
    }

    @Test func `an election that does not wait for the timeout is explained by the broken connection`() {
        var log = makeLog()
        _ = told(&log, status(.follower, 2, leader: 3))
        receive(&log, heartbeat, from: 3)
        log.lostConnection(at: start + .milliseconds(100))
        log.tick(at: start + .milliseconds(200))
        let lines = told(&log, status(.candidate, 3, leader: nil), after: .milliseconds(400))
        #expect(
            lines.last
                == "raft.node: 1 lost leader 3 at term 3 (its connection broke, heartbeat missed for 0.3 s)")
    }

    @Test func `who follows another says whether that one was given the leadership or took it`() {
        for (isTransfer, reason) in [
            (true, "3 handed the leadership over to 2"), (false, "2 missed its heartbeat and campaigns"),
        ] {
            var log = makeLog()
            _ = told(&log, status(.follower, 2, leader: 3))
            receive(&log, .vote(last: .zero, isTransfer: isTransfer), from: 2)
            #expect(
                told(&log, status(.follower, 3, leader: 2)) == [
                    "1 became follower at term 3 (\(reason))",
                    "raft.node: 1 changed leader from 3 to 2 at term 3 (\(reason))",
                ])
        }
    }

    @Test func `a leader says to whom it hands over, and why`() {
        var log = makeLog()
        _ = told(&log, status(.leader, 2, leader: 1))
        #expect(
            told(&log, status(.leader, 2, leader: 1, transferee: 2), stall: "disk stalled for 1.0 s")
                == ["leadership transfer starting (disk stalled for 1.0 s)"])
        let reason = "handed over to 2, disk stalled for 1.1 s"
        #expect(
            told(&log, status(.follower, 3, leader: 2), stall: "disk stalled for 1.1 s") == [
                "1 became follower at term 3 (\(reason))", "leadership transfer finished",
                "raft.node: 1 changed leader from 1 to 2 at term 3 (\(reason))",
            ])
    }

    @Test func `a leader without a quorum says so`() {
        var log = makeLog()
        _ = told(&log, status(.leader, 2, leader: 1))
        #expect(
            told(&log, status(.follower, 2, leader: nil)).last
                == "raft.node: 1 lost leader 1 at term 2 (no quorum was heard for 1.0 s)")
    }

    @Test func `heartbeats that leave an interval too late are counted, and told once in a while`() {
        var log = makeLog()
        log.heartbeatsLeft(late: .milliseconds(90), isDiskBusy: false, at: start)
        #expect(late.value == 0)
        for _ in 0..<3 { log.heartbeatsLeft(late: .milliseconds(250), isDiskBusy: true, at: start) }
        #expect(late.value == 3)
        let text = "leader failed to send out heartbeat on time; took too long, "
        #expect(lines.take() == [text + "leader is overloaded likely from slow disk"])
        log.heartbeatsLeft(late: .milliseconds(250), isDiskBusy: false, at: start + .seconds(11))
        #expect(lines.take() == [text + "server is likely overloaded"])
    }
}
