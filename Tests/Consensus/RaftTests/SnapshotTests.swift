import Testing

@testable import Raft

/// Raft §7, thesis chapter 5: members that are behind the log.
@Suite struct SnapshotTests {
    /// Member 3 is cut off while three entries are committed and forgotten.
    private func lagging(voters: Int = 3) -> Cluster {
        var cluster = Cluster.led(voters: voters)
        cluster.isolate(3)
        for text in ["a", "b", "c"] { cluster.propose(1, text) }
        cluster.deliver()
        cluster.compact(1)
        return cluster
    }

    @Test func `a member behind the log is sent a snapshot and goes on from there`() {
        var cluster = lagging()
        cluster.heal()
        cluster.pass(2)
        #expect(cluster.sites[2].applied == LogIndex(4))
        #expect(cluster.sites[2].disk.snapshot.id == EntryID(term: Term(1), index: LogIndex(4)))
        cluster.propose(1, "d")
        cluster.deliver()
        #expect(cluster.texts(3) == ["d"])
    }

    @Test(arguments: [false, true])
    func `a new leader waits for the snapshot of the one before`(isAcknowledgementLost: Bool) throws {
        let isSnapshot = { (message: Message) in if case .snapshot = message.payload { true } else { false } }
        var cluster = lagging()
        cluster.compact(2)
        cluster.heal()
        cluster.tick(1)
        cluster.deliver(until: isSnapshot)
        let snapshot = try #require(cluster.network.first(where: isSnapshot))
        cluster.network = []
        cluster.call(3) { node, _ in node.remarks.incomingSnapshot = LogIndex(4) }
        cluster.transfer(1, to: 2)
        cluster.pass(5)
        #expect(cluster.leaders == [2] && cluster.committed(3) < 4)
        if isAcknowledgementLost { cluster.isolate(3) }
        cluster.call(3) { node, effects in
            node.step(snapshot, into: &effects)
            node.remarks.incomingSnapshot = nil
        }
        cluster.deliver()
        cluster.heal()
        cluster.tick(2)
        cluster.deliver(until: isSnapshot)
        #expect(cluster.network.isEmpty && cluster.committed(3) == cluster.committed(2))
    }

    /// Member 1 has begun a snapshot for member 3, which never arrives.
    private func transferring(idleTicks: UInt64, voters: Int = 3) -> Cluster {
        var cluster = lagging(voters: voters)
        cluster.compact(2)
        cluster.heal()
        cluster.tick(1)
        cluster.deliver(until: { if case .snapshot = $0.payload { true } else { false } })
        cluster.network = []
        cluster.call(3) { node, _ in
            (node.remarks.incomingSnapshot, node.remarks.snapshotIdleTicks) = (LogIndex(4), idleTicks)
        }
        return cluster
    }

    @Test(arguments: [19, 20] as [UInt64])
    func `a new leader waits two election timeouts for the transfer of a silent one`(idleTicks: UInt64) {
        var cluster = transferring(idleTicks: idleTicks, voters: 5)
        cluster.transfer(1, to: 2)
        cluster.deliver()
        cluster.isolate(1)
        cluster.pass(30)
        #expect((cluster.committed(3) >= 4) == (idleTicks == 20))
    }

    @Test(arguments: [0, 99, 100] as [UInt64])
    func `it waits ten for a sender that follows it, even if it can commit nothing`(idleTicks: UInt64) {
        var cluster = transferring(idleTicks: idleTicks, voters: 5)
        for dead: UInt64 in [4, 5] { cluster.isolate(dead) }
        cluster.transfer(1, to: 2)
        cluster.pass(60)
        #expect(cluster.leaders == [2])
        #expect((cluster.committed(3) >= 4) == (idleTicks == 100))
    }

    @Test func `a new leader that can commit nothing does not wait for a transfer that moves`() {
        var cluster = transferring(idleTicks: 0)
        cluster.isolate(1)
        cluster.pass(45)
        #expect(cluster.leaders == [2] && cluster.committed(3) == 5)
    }

    @Test(arguments: [99, 100] as [UInt64])
    func `a leader waits ten election timeouts for its own, even if elected again`(idleTicks: UInt64) {
        var cluster = transferring(idleTicks: idleTicks)
        cluster.isolate(2)
        cluster.hand(.appendAccepted(LogIndex(0)), from: 3, to: 1, term: 2)
        cluster.pass(90)
        #expect(cluster.leaders == [1] && cluster.committed(3) < 4)
        cluster.pass(60)
        #expect((cluster.committed(3) >= 4) == (idleTicks == 100))
    }

    @Test func `a silent member is sent none`() {
        var cluster = lagging()
        cluster.tick(1, 10)
        cluster.network = []
        cluster.tick(1, 9)
        #expect(!cluster.network.contains { if case .snapshot = $0.payload { true } else { false } })
    }

    @Test func `a member that installs a snapshot is sent nothing else`() {
        var cluster = lagging()
        cluster.heal()
        cluster.tick(1)
        cluster.deliver(until: { if case .snapshot = $0.payload { true } else { false } })
        cluster.network = []
        cluster.propose(1, "d")
        #expect(cluster.underWay(1, 3).isEmpty)
        #expect(cluster.node(1).progress[2].isInstallingSnapshot)
    }

    @Test func `a restore comes out only when its write is durable, and is acknowledged then`() {
        var cluster = lagging()
        cluster.heal()
        cluster.tick(1)
        cluster.sites[2].isDiskHeld = true
        cluster.deliver()
        #expect(cluster.sites[2].writing.last?.snapshot?.id.index == LogIndex(4))
        #expect(cluster.sites[2].restoring == nil)
        #expect(cluster.underWay(3, 1).isEmpty)
        cluster.sites[2].isDiskHeld = false
        cluster.sites[2].isApplyHeld = true
        cluster.deliver()
        #expect(cluster.sites[2].restoring?.id.index == LogIndex(4))
        #expect(cluster.node(1).progress[2].match == LogIndex(4))
    }

    @Test func `a member whose snapshot is not installed does not campaign`() {
        var cluster = lagging()
        cluster.heal()
        cluster.sites[2].isApplyHeld = true
        cluster.pass(2)
        cluster.isolate(3)
        cluster.tick(3, 40)
        #expect(cluster.role(3) == .follower)
        cluster.sites[2].isApplyHeld = false
        cluster.deliver()
        cluster.tick(3, 20)
        #expect(cluster.role(3) == .preCandidate)
    }

    @Test func `entries after a snapshot come out after its restore`() {
        var cluster = lagging()
        cluster.heal()
        cluster.sites[2].isApplyHeld = true
        cluster.pass(2)
        cluster.propose(1, "d")
        cluster.deliver()
        #expect(cluster.sites[2].restoring != nil)
        #expect(cluster.sites[2].applying.map(\.index) == [LogIndex(5)])
    }

    @Test func `a snapshot of what the log has only moves the commit index`() {
        var cluster = Cluster.running(logs: [[1, 1], [1, 1], [1, 1]])
        let metadata = SnapshotMetadata(
            id: EntryID(term: Term(1), index: LogIndex(2)), configuration: cluster.node(1).configuration)
        cluster.hand(.snapshot(metadata), from: 2, to: 1, term: 2)
        #expect(cluster.committed(1) == 2)
        #expect(cluster.terms(1) == [1, 1])
        while cluster.persist(1) {}
        #expect(cluster.sites[0].restoring == nil)
    }

    @Test func `a snapshot below the commit index is answered with it`() {
        var cluster = Cluster.led(voters: 2)
        for text in ["a", "b"] { cluster.propose(1, text) }
        cluster.deliver()
        let metadata = SnapshotMetadata(
            id: EntryID(term: Term(1), index: LogIndex(2)), configuration: cluster.node(1).configuration)
        cluster.hand(.snapshot(metadata), from: 1, to: 2, term: 1)
        #expect(cluster.underWay(2, 1) == [.appendAccepted(LogIndex(3))])
    }

    @Test func `a snapshot of a configuration without this member is ignored`() {
        var cluster = Cluster.running(voters: 3)
        let metadata = SnapshotMetadata(
            id: EntryID(term: Term(1), index: LogIndex(8)),
            configuration: ConfigurationState(voters: [MemberID(2), MemberID(3)]))
        cluster.hand(.snapshot(metadata), from: 2, to: 1, term: 1)
        #expect(cluster.committed(1) == 0)
    }

    @Test func `a snapshot replaces a log that conflicts with it`() {
        var cluster = Cluster.running(logs: [[1, 1, 1, 1], [], []])
        let metadata = SnapshotMetadata(
            id: EntryID(term: Term(2), index: LogIndex(3)), configuration: cluster.node(1).configuration)
        cluster.hand(.snapshot(metadata), from: 2, to: 1, term: 2)
        #expect(cluster.terms(1).isEmpty)
        #expect(cluster.node(1).log.last == LogIndex(3))
        while cluster.persist(1) {}
        #expect(cluster.sites[0].disk.entries.isEmpty)
    }

    /// Ticks of the leader before each snapshot that goes to member 3, which answers and never gets further.
    private func waits(_ count: Int, in cluster: inout Cluster) -> [Int] {
        var waits: [Int] = []
        var ticks = 0
        while waits.count < count, ticks < 1000 {
            ticks += 1
            cluster.tick(1)
            cluster.deliver { if case .snapshot = $0.payload { true } else { false } }
            guard let message = cluster.network.first else { continue }
            cluster.network.removeFirst()
            cluster.lose(message)
            waits.append(ticks)
            ticks = 0
        }
        return waits
    }

    @Test func `snapshots that bring a member no further come ever less often`() {
        var cluster = lagging()
        cluster.heal()
        #expect(waits(12, in: &cluster) == [1, 1, 2, 4, 8, 16, 32, 64, 128, 256, 256, 256])
        cluster.pass(257)
        #expect(cluster.sites[2].applied == LogIndex(4))
    }

    @Test func `a member that was silent for a period gets its next snapshot at once`() {
        var cluster = lagging()
        cluster.heal()
        _ = waits(8, in: &cluster)
        cluster.isolate(3)
        cluster.pass(20)
        cluster.heal()
        cluster.pass(2)
        #expect(cluster.sites[2].applied == LogIndex(4))
    }

    @Test func `a change counts as applied when it is decided`() {
        var cluster = Cluster.led(voters: 1)
        cluster.join(2)
        cluster.sites[0].isApplyHeld = true
        cluster.change(1, ConfigurationChange(.addNode, MemberID(2)))
        cluster.deliver()
        // The state machine says how far it is before it says what the change means.
        cluster.call(1) { $0.applied(LogIndex(2), into: &$1) }
        #expect(cluster.node(1).status.applied == LogIndex(1))
        cluster.sites[0].isApplyHeld = false
        cluster.deliver()
        #expect(cluster.node(1).status.applied == LogIndex(2))
    }
}
