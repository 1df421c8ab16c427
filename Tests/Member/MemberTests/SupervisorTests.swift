import MVCC
import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// The simulation drives the supervisor under a --members-file.
@Suite struct SupervisorTests {
    private var rig = SupervisorRig().started()

    private mutating func run(seconds: Int, isAsked: Bool = false) -> [Supervisor.Action] {
        rig.run(seconds: seconds) { if isAsked { _ = $0.handle(.asked) } }
    }

    private func running(_ history: History?) -> PeerReport { rig.running { $0.history = history } }

    private func announcement(origin: UInt64) -> Supervisor.Action {
        .request(.announcement(.attributes(MemberID(1), name: "a", clientURLs: [], origin: origin)))
    }

    private func claim(of id: UInt64, staysLearner: Bool = false) -> PeerReport {
        var report = PeerReport.Waiting(name: "c", ticket: 9, origin: nil)
        report.claim = PeerReport.Claim(member: MemberID(id), staysLearner: staysLearner)
        return .waiting(report)
    }

    private func addition(_ id: UInt64 = 9, becomesVoter: Bool = true) -> Supervisor.Action {
        .change(
            .add(
                ClusterMember(
                    id: MemberID(id), peerURLs: ["url-c"], isLearner: true, becomesVoter: becomesVoter)))
    }

    private mutating func removeC() { rig.state.removed.append(rig.state.members.removeLast().id) }

    @Test mutating func `a cluster that is whole is not probed`() {
        #expect(run(seconds: 60) == [])
        #expect(rig.probeCount == 0)
    }

    @Test mutating func `a claimed member is removed, and then its successor is added without a list`() {
        rig.state.list = nil
        rig.reports["url-c"] = claim(of: 3)
        #expect(run(seconds: 2, isAsked: true) == [.change(.remove(MemberID(3)))])
        removeC()
        #expect(run(seconds: 2, isAsked: true) == [addition()])
    }

    @Test mutating func `the next leader ends a replacement, under an id that was never removed`() {
        removeC()
        rig.state.removed.append(MemberID(9))
        rig.reports["url-c"] = claim(of: 3, staysLearner: true)
        #expect(run(seconds: 2, isAsked: true) == [addition(9 | 1 << 56, becomesVoter: false)])
    }

    @Test mutating func `nobody is removed for a claim at the URL of another, or added by asking`() {
        rig.reports["url-c"] = claim(of: 2)
        #expect(run(seconds: 2, isAsked: true) == [])
        removeC()
        rig.reports["url-c"] = .waiting(PeerReport.Waiting(name: "c", ticket: 9, origin: nil))
        #expect(run(seconds: 2, isAsked: true) == [])
    }

    @Test mutating func `nobody is removed for a successor that cannot be added`() {
        rig.state.programs[MemberID(2)] = PeerProgram(isEtcd: true, version: .v3_5)
        rig.reports["url-c"] = claim(of: 3)
        #expect(!run(seconds: 2, isAsked: true).contains(.change(.remove(MemberID(3)))))
        #expect(rig.supervisor.waits[.members] == "the last member of etcd to be migrated")
    }

    @Test func `a stop waits while the quorum would need a member of another cluster`() {
        var rig = SupervisorRig { $0.stopTimeout = .seconds(3600) }.started()
        (rig.state.leader, rig.state.isStopRequested) = (MemberID(2), true)
        let working = rig.running { $0.isConfirmed = true }
        rig.reports = ["url-b": working, "url-c": rig.running { ($0.isConfirmed, $0.clusterID) = (true, 8) }]
        #expect(rig.run(seconds: 200) == [])
        #expect(rig.supervisor.waits[.quorum] == "c, which is in cluster 8 and not in 7 (url-c)")
        rig.reports["url-c"] = working
        #expect(rig.run(seconds: 5) == [.stop])
    }

    @Test mutating func `a history is named only when every member has said which name it has`() {
        rig.state.history = History(lineage: .unknown, origin: 0)
        rig.reports["url-c"] = running(nil)
        #expect(run(seconds: 10) == [])
        rig.reports["url-c"] = running(History(lineage: .unknown, origin: 5))
        #expect(run(seconds: 10) == [announcement(origin: 5)])
        rig.reports = [:]
        #expect(run(seconds: 10) == [announcement(origin: 77)])
    }

    @Test mutating func `a member without a leader names its peers until it has one`() {
        (rig.state.leader, rig.state.connected) = (nil, [MemberID(2)])
        rig.reports["url-c"] = .silent(reason: "refused")
        _ = run(seconds: 2)
        #expect(rig.supervisor.waits == [:])
        _ = run(seconds: 2)
        let text = "b, which has data but no leader (url-b); c, which does not answer (url-c: refused)"
        #expect(rig.supervisor.waits == [.leader: text])
        rig.state.leader = MemberID(2)
        _ = run(seconds: 1)
        #expect(rig.supervisor.waits == [:])
    }
}
