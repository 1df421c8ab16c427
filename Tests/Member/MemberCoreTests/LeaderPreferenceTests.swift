import Raft
import Testing

@testable import MemberCore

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
