import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// Of the voters a, b and c one is down, and the other two are told to stop.
@Suite struct DepartureTests {
    private let silent = PeerReport.silent(reason: "refused")

    private func stopping(_ name: String, down: String, timeout: Int = 3600) throws -> SupervisorRig {
        var rig = SupervisorRig { $0.stopTimeout = .seconds(timeout) }.started()
        rig.state.localID = try #require(rig.state.members.first { $0.name == name }).id
        let peer = try #require(rig.state.others.first { $0.name != down })
        (rig.state.leader, rig.state.isStopRequested) = (peer.id, true)
        let waiting = rig.running { ($0.isConfirmed, $0.departure) = (true, .waiting) }
        rig.reports = ["url-" + down: silent, "url-" + peer.name: waiting]
        return rig
    }

    /// Member b, when a has just taken the quorum with it.
    private func leftBehind(timeout: Int = 3600) throws -> SupervisorRig {
        var rig = try stopping("b", down: "c", timeout: timeout)
        #expect(rig.run(seconds: 125) == [])
        (rig.reports["url-a"], rig.state.leader) = (silent, nil)
        return rig
    }

    @Test(arguments: [("a", "c"), ("b", "a"), ("c", "a")])
    func `the lowest name goes after two minutes, and so do all if it is down`(
        name: String, down: String
    ) throws {
        var rig = try stopping(name, down: down)
        #expect(rig.run(seconds: 118) == [])
        #expect(rig.run(seconds: 4) == [.stop])
    }

    @Test func `the lowest name is awaited for two minutes without a leader`() throws {
        var rig = try leftBehind()
        #expect(rig.run(seconds: 118) == [])
        #expect(rig.run(seconds: 4) == [.stop])
    }

    @Test func `the lowest name is not awaited beyond the timeout`() throws {
        var rig = try leftBehind(timeout: 150)
        #expect(rig.run(seconds: 23) == [])
        #expect(rig.run(seconds: 4) == [.stop])
    }

    @Test func `the wait goes on when the lowest name has returned`() throws {
        var rig = try leftBehind()
        #expect(rig.run(seconds: 100) == [])
        (rig.reports["url-a"], rig.state.leader) = (rig.running { $0.isConfirmed = true }, MemberID(1))
        #expect(rig.run(seconds: 300) == [])
    }

    @Test func `a lowest name that crashes without a signal is not awaited`() throws {
        var rig = try stopping("b", down: "c")
        rig.reports["url-a"] = rig.running { $0.isConfirmed = true }
        #expect(rig.run(seconds: 5) == [])
        (rig.reports["url-a"], rig.state.leader) = (silent, nil)
        #expect(rig.run(seconds: 12) == [.stop])
    }
}
