import Backend
import Journal
import MVCC
import Raft
import Replication
import Store
import TestSupport
import Testing
import Transfer

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct ApplyWorkerTests {
    /// Receives the file of a snapshot in pieces, and removes it, so that only its database is left.
    private func load(_ id: EntryID, in directory: SnapshotDirectory, into loaded: LoadedSnapshot) throws {
        let disk = SystemDisk()
        let file = try disk.open(directory.path(of: id), .read)
        defer { disk.close(file) }
        let incoming = try IncomingSnapshot(
            in: directory, number: 1, database: directory.temporaryPath(of: "db"), for: loaded)
        for offset in stride(from: 0, to: try disk.size(file), by: 50) {
            var piece: [UInt8] = []
            try disk.read(file, at: offset, count: 50, into: &piece)
            try incoming.append(piece)
        }
        try incoming.finish(position: id)
        try disk.remove(directory.path(of: id))
    }

    @Test func `the database of a snapshot is removed when entries have brought the member as far`() throws {
        let home = try MemberHome(voters: 1, 2)
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        let (directory, loaded) = (SnapshotDirectory(home.directory.snapshots), LoadedSnapshot())
        try load(home.id(3, 100), in: directory, into: loaded)
        loaded.discard(through: LogIndex(99))
        #expect(loaded.take(home.id(2, 100)) == nil)
        #expect(try SystemDisk().list(directory.path) == ["tmp-db"])
        loaded.discard(through: LogIndex(100))
        #expect(try SystemDisk().list(directory.path) == [])
    }

    @Test(arguments: [false, true])
    func `a snapshot may overtake entries that are applied in the same turn`(isLoaded: Bool) throws {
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
        let (directory, loaded) = (SnapshotDirectory(home.directory.snapshots), LoadedSnapshot())
        if isLoaded { try load(home.id(3, 100), in: directory, into: loaded) }
        var worker = ApplyWorker(
            MemberSettings(
                replica: replica, heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1)),
            machine: StateMachine(store, state, boot: RequestIDs.Boot(member: MemberID(1), microseconds: 1)),
            status: status,
            backlogs: Backlogs(ManualClock().makePacer(), keyspace: store.keyspace, status: status),
            snapshots: directory, loaded: loaded)
        let received = SnapshotMetadata(id: home.id(3, 100), configuration: home.voters)
        let now = MonotonicTime(nanoseconds: 1)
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
