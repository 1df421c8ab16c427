import Backend
import Journal
import MVCC
import Raft
import Replication
import Store
import Testing

@testable import MemberCore

@Suite struct ApplyWorkerTests {
    @Test func `a snapshot may overtake entries that are applied in the same turn`() throws {
        let home = try MemberHome(voters: 1, 2)
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        let environment = try Environment(path: home.directory.database)
        let state = try StoredState.load(from: environment)
        let store = try MemberStore(
            Keyspace(environment: environment), state, localID: MemberID(1), clusterID: 7, minimumTTL: 2,
            tokens: .none)
        let replica = Replica.Settings(
            node: Node.Settings(id: MemberID(1), seed: 1), snapshotCount: 1000, lastSnapshot: LogIndex(0))
        let status = MemberStatus()
        var worker = ApplyWorker(
            MemberSettings(
                replica: replica, heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1)),
            machine: StateMachine(store, state, boot: RequestIDs.Boot(member: MemberID(1), microseconds: 1)),
            status: status, snapshots: SnapshotDirectory(home.directory.snapshots))
        let received = SnapshotMetadata(id: home.id(3, 100), configuration: home.voters)
        let now = Instant(nanoseconds: 1)
        var outbox = Outbox()
        try worker.take(.committed([Entry(id: home.id(2, 4), data: [])], at: now), at: now, into: &outbox)
        try worker.take(.restore(received), at: now, into: &outbox)
        worker.endTurn(applied: now, into: &outbox)
        #expect(status.appliedIndex == LogIndex(100))
        #expect(store.membership.clusterVersion?.text == "3.5.0")
        // Whose request may have been among what the snapshot stands for.
        #expect(outbox.letters.contains { if case .restored = $0 { true } else { false } })
    }
}
