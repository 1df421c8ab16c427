import Testing

@testable import Raft

/// Member 1 leads. Of voters that are alike, the last one would succeed it.
@Suite struct SuccessionTests {
    private func led(reaches: [UInt64?], preferred: UInt64? = nil) -> Cluster {
        var cluster = Cluster.led(voters: reaches.count)
        for (id, reach) in zip(UInt64(1)..., reaches) {
            cluster.call(id) { node, _ in
                (node.remarks.reach, node.remarks.priority) = (reach, id == preferred ? 1 : 0)
            }
        }
        cluster.pass(1)
        return cluster
    }

    private func leaders(afterStopIn cluster: Cluster) -> [UInt64] {
        var cluster = cluster
        cluster.call(1) { $0.handOver(for: .leaving, among: nil, into: &$1) }
        cluster.pass(8)
        return cluster.leaders
    }

    @Test(arguments: [.leaving, .stall, .overload, .preference, .reach] as [Succession.Motive])
    func `the highest priority succeeds, unless it is unfit or reaches fewer`(motive: Succession.Motive) {
        func remarks(_ priority: UInt64, reach: UInt64, isUnfit: Bool = false) -> Remarks {
            var remarks = Remarks()
            (remarks.priority, remarks.reach, remarks.isUnfit) = (priority, reach, isUnfit)
            return remarks
        }
        let voters = [
            remarks(2, reach: 5), remarks(1, reach: 5), remarks(3, reach: 3),
            remarks(3, reach: 5, isUnfit: true),
        ]
        let candidates = zip(UInt64(2)..., voters).map { Succession.Candidate(MemberID($0), $1) }
        let succession = Succession(leader: remarks(0, reach: 4), candidates: candidates)
        #expect(succession.successor(for: motive) == MemberID(2))
    }

    @Test func `a stop goes by the remarks of the followers, and takes one that makes none`() {
        #expect(leaders(afterStopIn: led(reaches: [3, 3, 3], preferred: 2)) == [2])
        #expect(leaders(afterStopIn: led(reaches: [3, 2, 2])) == [1])
        #expect(leaders(afterStopIn: led(reaches: [3, nil, 2])) == [2])
    }

    @Test func `a preferred voter that has just died is passed over`() {
        var cluster = led(reaches: [3, 3, 3], preferred: 2)
        cluster.isolate(2)
        #expect(leaders(afterStopIn: cluster) == [3])
    }

    @Test func `a member that heals leaves the choice to the leader`() {
        var cluster = led(reaches: [5, 5, 5, 5, 5], preferred: 3)
        var request = Message(
            from: MemberID(2), to: MemberID(1), term: Term(0), payload: .transferLeadership(to: MemberID(2)))
        request.remarks.healer = MemberID(5)
        cluster.call(1) { $0.step(request, into: &$1) }
        cluster.deliver()
        #expect(cluster.leaders == [3])
    }

    @Test(arguments: [2, 3] as [UInt64])
    func `a voter that reaches more takes over after five election timeouts`(reach: UInt64) {
        var cluster = led(reaches: [2, reach, 2])
        cluster.isolate(3)
        cluster.pass(50)
        #expect(cluster.leaders == [1])
        cluster.pass(10)
        #expect(cluster.leaders == [reach == 3 ? 2 : 1])
    }

    @Test(arguments: [3, 4] as [UInt64])
    func `a stalled leader without a successor steps down if another can be elected`(reach: UInt64) {
        var cluster = led(reaches: [5, reach, reach, reach, reach])
        cluster.call(1) { $0.impede(.disk, into: &$1) }
        cluster.pass(29)
        #expect(cluster.leaders == [1])
        cluster.pass(11)
        #expect(cluster.leaders.contains(1) == (reach == 3))
    }
}
