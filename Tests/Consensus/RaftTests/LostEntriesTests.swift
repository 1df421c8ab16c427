import Testing

@testable import Raft

/// Elections among members that may lack entries which they have acknowledged.
@Suite struct LostEntriesTests {
    private func cluster(voters: Int, lacking: [UInt64]) -> Cluster {
        var cluster = Cluster.running(voters: voters)
        for id in 1...UInt64(voters) {
            cluster.call(id) { node, _ in
                node.afterLoss = AfterLoss(term: Term(500), entry: Array("bump".utf8))
                if lacking.contains(id) { node.lossThrough = Term(1) }
            }
        }
        return cluster
    }

    @Test(
        arguments: [
            (1, [], false), (1, [1], true), (2, [1], false), (2, [2], false), (2, [1, 2], true),
            (3, [], false), (3, [2, 3], true), (3, [1, 2, 3], true), (4, [1], false), (4, [2, 3, 4], true),
        ] as [(Int, [UInt64], Bool)])
    func `the first entry tells of a loss unless half of the voters have voted with a whole memory`(
        voters: Int, lacking: [UInt64], isTold: Bool
    ) {
        var cluster = cluster(voters: voters, lacking: lacking)
        cluster.elect(1)
        cluster.propose(1, "a")
        cluster.deliver()
        #expect(cluster.texts(UInt64(voters)) == (isTold ? ["bump", "a"] : ["a"]))
        #expect((cluster.term(1) == 500) == lacking.contains(1))
    }

    @Test func `the vote of a member that returns late tells of no further loss`() {
        var cluster = cluster(voters: 3, lacking: [1, 2, 3])
        cluster.isolate(3)
        cluster.elect(1)
        cluster.heal()
        cluster.isolate(1)
        cluster.pass(100)
        #expect(cluster.leaders == [2] && cluster.texts(3) == ["bump"])
    }

    @Test func `a vote that tells no memory, as that of etcd, leads to no entry that it could not apply`() {
        var cluster = cluster(voters: 3, lacking: [1, 2, 3])
        for id: UInt64 in [2, 3] { cluster.isolate(id) }
        cluster.call(1) { node, _ in node.campaign(.election) }
        cluster.tick(1)
        cluster.deliver()
        cluster.hand(.voteResponse(isGranted: true), from: 2, to: 1, term: 500)
        #expect(cluster.leaders == [1] && cluster.texts(1).isEmpty)
    }
}
