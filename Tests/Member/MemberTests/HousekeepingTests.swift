import Pacing
import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct HousekeepingTests {
    private let publication = SupervisorRig.publication

    @Test func `a member serves when it is published, for which it needs a leader`() {
        var rig = SupervisorRig()
        rig.state.leader = nil
        #expect(rig.run(seconds: 1) == [])
        rig.state.leader = MemberID(2)
        #expect(rig.run(seconds: 1) == [publication, .serve])
        #expect(rig.supervisor.pause(at: rig.now) == .milliseconds(250))
    }

    @Test func `with a root password it serves only once authentication is on`() {
        var rig = SupervisorRig { $0.enablesAuthentication = true }
        rig.failingRequests = [.authentication]
        #expect(rig.run(seconds: 1) == [publication, .request(.authentication), .request(.authentication)])
        rig.state.isAuthEnabled = true
        #expect(rig.run(seconds: 1) == [.serve])
    }

    @Test func `the version of the cluster is the lowest, once every member has told one`() {
        func set(_ version: ClusterVersion) -> Supervisor.Action {
            .request(.announcement(.clusterVersion(version)))
        }
        var rig = SupervisorRig(version: nil)
        rig.reports["url-c"] = rig.running { ($0.clusterID, $0.version) = (8, .v3_4) }
        #expect(
            rig.run(seconds: 2).filter { $0 != publication && $0 != .serve } == [
                set(Compatibility.provisionalVersion)
            ])
        rig.reports["url-c"] = rig.running { $0.version = .v3_5 }
        #expect(rig.run(seconds: 2) == [set(.v3_5)])
        rig.probeCount = 0
        #expect(rig.run(seconds: 5) == [] && rig.probeCount == 0)
    }

    @Test func `the alarm is raised at the quota, when another member's write has made the database grow`() {
        var rig = SupervisorRig().started()
        rig.state.space = DatabaseSpace(inUse: 100, limit: 100)
        #expect(rig.run(seconds: 1) == [])
        (rig.state.hasGrown, rig.state.space) = (true, DatabaseSpace(inUse: 99, limit: 100))
        #expect(rig.run(seconds: 1) == [])
        rig.state.space = DatabaseSpace(inUse: 100, limit: 100)
        var actions: [Supervisor.Action] = []
        rig.supervisor.handle(.tick, rig.state, at: rig.now, into: &actions)
        #expect(actions == [.request(.alarm(AlarmRecord(member: MemberID(1), kind: .noSpace)))])
    }

    @Test func `a compactor that keeps little is asked as often as it wants`() {
        var rig = SupervisorRig { $0.compaction = .periodic(.seconds(1)) }.started()
        let actions = rig.run(seconds: 20) { $0.state.revisions.keys = $0.now.nanoseconds / 1_000_000 }
        #expect(actions == (0..<20).map { .request(.compaction(revision: max(1, $0 * 1000))) })
    }
}
