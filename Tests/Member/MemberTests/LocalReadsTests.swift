import Raft
import Replication
import Store
import Telemetry
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct LocalReadsTests {
    @Test(arguments: [[], [MemberID(2)]])
    func `a leader reads without a read point only while it has no learner`(learners: [MemberID]) throws {
        let (id, now) = (MemberID(1), MonotonicTime(nanoseconds: 1))
        let settings = Replica.Settings(
            node: Node.Settings(id: id, seed: 1), snapshotCount: 1000, lastSnapshot: LogIndex(0))
        let snapshot = SnapshotMetadata(
            id: .zero, configuration: ConfigurationState(voters: [id], learners: learners))
        let restart = Node.Restart(hardState: HardState(), entries: [], snapshot: snapshot)
        var replica = try Replica(settings, start: .restart(restart))
        var effects = Replica.Effects()
        replica.handle(.campaign, into: &effects)
        replica.handle(.persisted(effects.node.write.sequence), into: &effects)
        try #require(replica.status.role == .leader)

        let status = MemberStatus()
        var worker = ReplicaWorker(
            MemberSettings(
                replica: settings, heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1)),
            replica: replica, lessor: Lessor(minimumTTL: 2), status: status, pacer: ManualClock().makePacer(),
            logger: LoggedLines().logger,
            lateHeartbeats: Counter(), at: now)
        var outbox = Outbox()
        try worker.begin(at: now, into: &outbox)
        #expect(status.reached(replica.status.term, localID: id))
        #expect(status.allowsLocalReads == learners.isEmpty)
    }
}
