import Testing

@testable import Raft

/// A follower commits what it and the leader both have on disk.
@Suite struct DurableIndexTests {
    /// No acknowledgement reaches the leader, so whatever is committed from now on is a follower's decision.
    private func unheard(voters: Int, learners: Int = 0) -> Cluster {
        var cluster = Cluster(voters: voters, learners: learners)
        cluster.isCommittedByFollowers = { $0.kind == .normal && $0.data.first == UInt8(ascii: "k") }
        cluster.start()
        cluster.elect(1)
        cluster.passes = { if case .appendAccepted = $0.payload { false } else { true } }
        return cluster
    }

    @Test(arguments: [(2, 2), (3, 2), (4, 1), (5, 1)] as [(Int, UInt64)])
    func `a voter commits alone where it and the leader are a majority, and a learner never`(
        voters: Int, committed: UInt64
    ) {
        var cluster = unheard(voters: voters, learners: 1)
        cluster.propose(2, "key")
        cluster.deliver()
        #expect([1, 2, UInt64(voters + 1)].map(cluster.committed) == [1, committed, 1])
    }

    @Test func `a follower stops before an entry that only the leader commits`() {
        var cluster = unheard(voters: 3)
        for text in ["key", "lease", "key"] { cluster.propose(1, text) }
        cluster.deliver()
        #expect(cluster.committed(2) == 2)
    }

    @Test(arguments: [1, 40]) func `no read waits for many bytes that are still on their way`(count: Int) {
        var cluster = unheard(voters: 3)
        cluster.passes = { if case .append = $0.payload { false } else { true } }
        cluster.sites[0].isDiskHeld = true
        for _ in 0..<count { cluster.propose(1, String(repeating: "k", count: 40_000 / count)) }
        cluster.sites[0].isDiskHeld = false
        cluster.deliver()
        for id: UInt64 in 1...3 { cluster.read(id, token: id) }
        cluster.deliver()
        #expect(cluster.sites.map { $0.readable.map(\.index.rawValue) } == [[1], [1], [1]])
    }

    @Test(arguments: [0, 1]) func `it waits for both disks`(slow: Int) {
        var cluster = unheard(voters: 3)
        cluster.sites[slow].isDiskHeld = true
        cluster.propose(1, "key")
        cluster.deliver()
        #expect(cluster.committed(2) == 1)
        cluster.sites[slow].isDiskHeld = false
        cluster.deliver()
        #expect(cluster.committed(2) == 2)
    }

    @Test func `a read at any member sees what a follower has committed`() {
        var cluster = unheard(voters: 3)
        cluster.propose(2, "key")
        cluster.deliver()
        for id: UInt64 in 1...3 { cluster.read(id, token: id) }
        cluster.deliver()
        #expect(cluster.sites.map { $0.readable.map(\.index.rawValue) } == [[2], [2], [2]])
    }

    @Test func `a member of etcd gets its read index only when that is committed`() {
        var cluster = unheard(voters: 3)
        cluster.propose(2, "key")
        cluster.deliver()
        cluster.checker.readBegan(7)
        cluster.hand(.readIndex(context: ReadRequests.context(of: 7)), from: 3, to: 1, term: 0)
        cluster.deliver()
        #expect(cluster.sites[2].readable.isEmpty)
        cluster.passes = { _ in true }
        cluster.pass(1)
        #expect(cluster.sites[2].readable == [ReadState(token: 7, index: LogIndex(2))])
    }
}
