import Testing

@testable import Raft

/// The disk of member 3 hangs, unless a test says otherwise.
@Suite struct AheadOfDiskTests {
    private func hanging(_ id: UInt64 = 3, limits: Node.Limits = Node.Limits()) -> Cluster {
        var cluster = Cluster.running(logs: [[], [], []], limits: limits)
        cluster.elect(1)
        cluster.sites[cluster.place(id)].isDiskHeld = true
        return cluster
    }

    private func write(_ count: Int, through id: UInt64, in cluster: inout Cluster) {
        for _ in 0..<count {
            cluster.propose(id, "12345678")
            cluster.deliver()
        }
    }

    @Test(arguments: [1, 3] as [UInt64])
    func `a leader or a follower applies what the others have committed`(id: UInt64) {
        var cluster = hanging(id)
        write(5, through: id, in: &cluster)
        #expect(cluster.node(id).status.applied == LogIndex(6))
        #expect(cluster.node(id).status.durable == LogIndex(1))
        #expect(cluster.node(id).bytesAheadOfDisk == 5 * 40)
    }

    @Test func `its receipts commit nothing`() {
        var cluster = hanging()
        cluster.isolate(2)
        write(1, through: 1, in: &cluster)
        cluster.pass(3)
        #expect(cluster.texts(3).count == 1)
        #expect(cluster.committed(1) == 1)
    }

    @Test func `appends keep coming beyond the window, and held acknowledgements have a bound`() {
        var cluster = hanging()
        write(600, through: 3, in: &cluster)
        #expect(cluster.node(3).status.applied == LogIndex(601))
        #expect(cluster.node(3).outbox.heldCount == Outbox.heldMax)
        cluster.sites[2].isDiskHeld = false
        cluster.deliver()
        #expect(cluster.node(1).progress[2].match == LogIndex(601))
    }

    @Test func `it writes and reads under a new leader whose term it cannot save`() {
        var cluster = hanging()
        cluster.impede(3, .disk)
        cluster.transfer(1, to: 2)
        cluster.deliver()
        write(5, through: 3, in: &cluster)
        cluster.read(3, token: 7)
        cluster.deliver()
        #expect(cluster.sites[2].disk.hardState.term < cluster.node(2).term)
        #expect(cluster.node(3).status.applied == LogIndex(7))
        #expect(cluster.sites[2].readable == [ReadState(token: 7, index: LogIndex(7))])
        #expect(cluster.node(2).progress[2].remarks.isDiskStalled)
    }

    @Test func `after a crash it gets the entries of its receipts again`() {
        var cluster = hanging()
        write(5, through: 1, in: &cluster)
        cluster.pass(1)
        (cluster.sites[2].node, cluster.sites[2].writing, cluster.sites[2].isDiskHeld) = (nil, [], false)
        cluster.start(3)
        cluster.pass(2)
        #expect(cluster.node(3).status.durable == LogIndex(6))
    }

    @Test(arguments: [true, false])
    func `the window of the leader and its own memory each bound how far it gets`(isWindow: Bool) {
        var limits = Node.Limits()
        if isWindow { limits.inflightBytesMax = 600 } else { limits.unappliedBytesMax = 400 }
        var cluster = hanging(limits: limits)
        for _ in 0..<10 {
            write(5, through: 1, in: &cluster)
            cluster.pass(1)
        }
        #expect((600...640).contains(cluster.node(3).log.unpersistedBytes))
        cluster.sites[2].isDiskHeld = false
        cluster.pass(5)
        #expect(cluster.node(3).status.durable == LogIndex(51))
    }

    @Test func `entries stay in memory until they are durable`() {
        var cluster = hanging()
        write(5, through: 1, in: &cluster)
        cluster.call(3) { node, _ in node.evict(through: LogIndex(6)) }
        #expect(cluster.node(3).status.first == LogIndex(2))
    }

    @Test func `a change of the membership waits for the disk`() {
        var cluster = hanging()
        write(1, through: 1, in: &cluster)
        cluster.change(1, ConfigurationChange(.addLearnerNode, MemberID(4)))
        cluster.deliver()
        #expect(cluster.committed(3) == 3)
        #expect(cluster.node(3).status.applied == LogIndex(2))
    }

    @Test func `a snapshot waits until the applied entries are durable`() {
        var cluster = hanging()
        write(2, through: 1, in: &cluster)
        cluster.isolate(3)
        write(3, through: 1, in: &cluster)
        let snapshot = SnapshotMetadata(
            id: cluster.node(1).log.lastID, configuration: cluster.node(1).configuration)
        cluster.hand(.snapshot(snapshot), from: 1, to: 3, term: cluster.term(1))
        #expect(cluster.node(3).status.last == LogIndex(3))
        cluster.sites[2].isDiskHeld = false
        cluster.deliver()
        #expect(cluster.node(3).status.applied == LogIndex(6))
    }

    @Test(arguments: [1, 3] as [UInt64])
    func `the time without the cluster goes on through elections`(id: UInt64) {
        var cluster = Cluster.led(voters: 3)
        cluster.pass(20)
        #expect(cluster.node(id).ticksWithoutCluster == 0)
        cluster.isolate(id)
        cluster.pass(40)
        #expect(cluster.node(id).ticksWithoutCluster >= 39)
    }
}
