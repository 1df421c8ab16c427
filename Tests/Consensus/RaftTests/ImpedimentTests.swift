import Testing

@testable import Raft

/// A leader that cannot do its work leaves it to others.
@Suite struct ImpedimentTests {
    /// Member 1 leads, and its disk hangs with an entry of the others on it.
    private func stalled(voters: Int) -> Cluster {
        var cluster = Cluster.led(voters: voters)
        cluster.sites[0].isDiskHeld = true
        cluster.propose(1, "a")
        cluster.deliver()
        return cluster
    }

    @Test func `a leader whose disk hangs hands over at the next heartbeat, and writes go on`() {
        var cluster = stalled(voters: 3)
        cluster.impede(1, .disk)
        cluster.pass(2)
        #expect(cluster.leaders.count == 1 && cluster.leaders != [1])
        let leader = cluster.leaders[0]
        #expect(cluster.propose(leader, "b") == .appended)
        cluster.deliver()
        #expect(cluster.texts(leader) == ["a", "b"])
        #expect(cluster.committed(leader) == 4)
    }

    @Test(arguments: Impediment.allCases)
    func `it does not campaign until it can lead again`(impediment: Impediment) {
        var cluster = Cluster.led(voters: 3)
        cluster.impede(1, impediment)
        cluster.pass(2)
        #expect(!cluster.leaders.contains(1))
        let term = cluster.term(1)
        cluster.isolate(1)
        cluster.tick(1, 50)
        cluster.campaign(1)
        #expect(cluster.role(1) == .follower)
        #expect(cluster.term(1) == term)
        cluster.impede(1, nil)
        cluster.campaign(1)
        #expect(cluster.role(1) == .preCandidate)
    }

    @Test func `a member that was asked to take over and cannot either does not`() {
        var cluster = Cluster.led(voters: 3)
        cluster.impede(2, .apply)
        cluster.transfer(1, to: 2)
        cluster.deliver()
        #expect(cluster.leaders == [1])
    }

    @Test func `a leader whose successor does not take over steps down, and whoever can is elected`() {
        var cluster = Cluster.led(voters: 3)
        cluster.impede(3, .apply)
        cluster.impede(1, .apply)
        // Member 3 has not told of its stall. It is asked, and then nobody else for an election timeout.
        cluster.tick(1)
        cluster.deliver()
        #expect(cluster.node(1).status.transferee == MemberID(3))
        cluster.pass(40)
        #expect(cluster.leaders == [2])
    }

    @Test func `members that are all impeded elect one at once when the first of them is not any more`() {
        var cluster = Cluster.led(voters: 3)
        for id in 1...3 as ClosedRange<UInt64> { cluster.impede(id, .apply) }
        cluster.pass(40)
        #expect(cluster.leaders == [])
        cluster.impede(3, nil)
        cluster.pass(1)
        #expect(cluster.leaders == [3])
    }

    @Test(arguments: [(0, 3), (14, 3), (15, 1)] as [(UInt64, UInt64)])
    func `a leader hands over only to a member whose stalls are less than half as long`(
        ticks: UInt64, leader: UInt64
    ) {
        var cluster = Cluster.led(voters: 3)
        for (id, ticks) in [(1, 30), (2, 30), (3, ticks)] as [(UInt64, UInt64)] {
            cluster.call(id) { node, _ in node.remarks.stallTicks = ticks }
        }
        cluster.impede(1, .apply)
        cluster.pass(40)
        #expect(cluster.leaders == [leader])
    }

    @Test func `a member that decides alone goes on leading`() {
        var cluster = stalled(voters: 1)
        cluster.impede(1, .disk)
        cluster.pass(30)
        #expect(cluster.leaders == [1])
    }

    @Test func `of two voters the one whose disk hangs goes on leading, for the other cannot be elected`() {
        var cluster = stalled(voters: 2)
        cluster.impede(1, .disk)
        cluster.pass(30)
        #expect(cluster.leaders == [1])
    }

    @Test func `of two voters the one that cannot apply hands over, for its vote counts`() {
        var cluster = Cluster.led(voters: 2)
        cluster.impede(1, .apply)
        cluster.pass(2)
        #expect(cluster.leaders == [2])
    }

    @Test func `a learner, and a voter that lacks what is committed, are no successors`() {
        var cluster = Cluster.led(voters: 3, learners: 1)
        cluster.isolate(2)
        cluster.propose(1, "a")
        cluster.deliver()
        cluster.heal()
        cluster.impede(1, .apply)
        cluster.hand(.heartbeatResponse(context: []), from: 4, to: 1, term: 1)
        cluster.hand(.heartbeatResponse(context: []), from: 2, to: 1, term: 1)
        #expect(cluster.node(1).status.transferee == nil)
        cluster.hand(.heartbeatResponse(context: []), from: 3, to: 1, term: 1)
        #expect(cluster.node(1).status.transferee == MemberID(3))
    }

    @Test func `what a stalled leader has promised stays promised`() {
        var cluster = stalled(voters: 3)
        cluster.impede(1, .disk)
        cluster.pass(2)
        // Its vote for the new leader waits for the disk, and so does all it would acknowledge.
        #expect(!cluster.sites[0].writing.isEmpty)
        #expect(cluster.node(1).outbox.heldCount > 0)
        cluster.sites[0].isDiskHeld = false
        cluster.impede(1, nil)
        cluster.pass(3)
        #expect(cluster.texts(1) == ["a"])
        #expect(cluster.committed(1) == cluster.committed(cluster.leaders[0]))
    }
}

extension Cluster {
    mutating func impede(_ id: UInt64, _ impediment: Impediment?) {
        call(id) { $0.impede(impediment, into: &$1) }
    }
}
