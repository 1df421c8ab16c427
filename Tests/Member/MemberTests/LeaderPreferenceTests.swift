import Raft
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// Member a has the priority 2, and follows b.
@Suite struct LeaderPreferenceTests {
    private var rig = SupervisorRig { $0.leaderPriority = 2 }
    private let request = [Supervisor.Action.askForLeadership]

    init() {
        rig.state.leader = MemberID(2)
        rig.respond = { _, _ in .caughtUp }
        rig = rig.started()
    }

    @Test mutating func `a voter asks after ten election timeouts, and then once in three minutes`() {
        #expect(rig.run(seconds: 9) == [])
        #expect(rig.run(seconds: 3) == request)
        #expect(rig.run(seconds: 170) == [])
        #expect(rig.run(seconds: 30) == request)
    }

    @Test mutating func `a voter that falls behind now and then does not ask`() {
        for _ in 1...5 {
            rig.respond = { _, _ in .caughtUp }
            #expect(rig.run(seconds: 8) == [])
            rig.respond = { _, _ in nil }
            #expect(rig.run(seconds: 2) == [])
        }
    }

    @Test mutating func `it yields to an equal leader, to a better voter, and to a recent transfer`() {
        for (url, report) in [
            ("url-b", rig.running { $0.leaderPriority = 2 }),
            ("url-c", rig.running { $0.leaderPriority = 3 }),
            ("url-c", rig.running { $0.pinsLeader = true }),
            ("url-c", rig.running { $0.onProbation = [MemberID(1)] }),
        ] {
            rig.reports = [url: report]
            #expect(rig.run(seconds: 30) == [])
        }
    }

    @Test mutating func `it asks only when it reaches as many voters as the leader`() {
        rig.reports["url-c"] = .silent(reason: "i/o timeout")
        for reached in [nil, [MemberID(1), MemberID(3)]] as [Set<MemberID>?] {
            rig.reports["url-b"] = rig.running { $0.reached = reached }
            #expect(rig.run(seconds: 30) == [])
        }
        rig.reports["url-b"] = rig.running { $0.reached = [MemberID(1)] }
        #expect(rig.run(seconds: 30) == request)
    }

    @Test mutating func `it does not yield to a better voter on probation`() {
        rig.reports["url-b"] = rig.running { $0.onProbation = [MemberID(3)] }
        rig.reports["url-c"] = rig.running { $0.leaderPriority = 3 }
        #expect(rig.run(seconds: 30) == request)
    }

    /// Lets member c lead, follow or be down for a while. Returns whether it is on probation then.
    @discardableResult
    private mutating func pass(_ seconds: Int, leads: Bool = false, isUp: Bool = true) -> Bool {
        rig.state.leader = MemberID(leads ? 3 : 2)
        rig.state.connected = isUp ? [MemberID(2), MemberID(3)] : [MemberID(2)]
        _ = rig.run(seconds: seconds)
        return rig.supervisor.report(rig.state, at: rig.now).onProbation == [MemberID(3)]
    }

    @Test mutating func `a leader that has crashed early is on probation until it stays up for longer`() {
        pass(1)
        pass(30, leads: true)
        let lives = (1...3).flatMap { _ in [pass(300, isUp: false), pass(235)] }
        #expect(!lives.contains(false))
        let later = pass(10)
        #expect(!later)
    }

    @Test(arguments: [(310, false), (30, true)])
    mutating func `one that has led for long, or has stayed up, is not`(seconds: Int, isUp: Bool) {
        pass(1)
        pass(seconds, leads: true)
        let isOnProbation = pass(185, isUp: isUp)
        #expect(!isOnProbation)
    }

    @Test mutating func `a leadership that was handed over or lost is pinned for three minutes`() {
        (rig.state.leader, rig.state.handoverCount) = (MemberID(1), 1)
        for (seconds, isPinned) in [(0, true), (170, true), (20, false)] {
            _ = rig.run(seconds: seconds)
            #expect(rig.supervisor.report(rig.state, at: rig.now).pinsLeader == isPinned)
        }
        rig.state.leader = MemberID(2)
        #expect(rig.run(seconds: 170) == [])
        #expect(rig.run(seconds: 30) == request)
    }
}
