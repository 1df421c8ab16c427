import Raft
import Store
import Testing

@testable import Simulation

@Suite struct OperatorTests {
    /// 1. A second voter is added to a cluster of one, and the change is committed when the calm has begun.
    /// 2. From then on two must agree, and nobody gets an answer until somebody starts the second.
    @Test func `a voter that is added in the calm is started, and clients get answers`() throws {
        var scenario = Scenario(seed: 1)
        (scenario.voters, scenario.torments, scenario.chasesLeaders) = (1, [], false)
        scenario.crashAfterVotePermille = 0
        scenario.crashAfterAcceptPermille = 0
        scenario.crashAfterAppendPermille = 0
        // The operator begins after half a second, in the calm.
        (scenario.wildTime, scenario.changeInterval, scenario.hangsLeader) = (400_000, 100_000, false)
        let cluster = try Cluster(scenario, trace: Trace())
        let added = try cluster.addMember(isFounder: false, Chance(seed: 2))
        added.isWaiting = true
        cluster.advance { cluster.phase == .calm }
        let leader = cluster.members[0]
        _ = leader.propose(.add(added.record()), try #require(leader.running))
        let report = cluster.run()
        #expect(report.violation == nil, "\(report.text)")
        #expect(cluster.referee.model.members[added.id] == false)
        #expect(added.running != nil)
    }
}
