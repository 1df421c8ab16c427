import Testing

@testable import Raft

/// Members that have forgotten what they acknowledged.
@Suite struct LogLossTests {
    /// Member 3 runs again with the disk it had before entry 2.
    private func forgetful() -> Cluster {
        var cluster = Cluster.led(voters: 3)
        let copy = cluster.sites[2].disk
        cluster.propose(1, "a")
        cluster.deliver()
        cluster.sites[2].crash()
        cluster.sites[2].disk = copy
        cluster.start(3)
        return cluster
    }

    private func heartbeat(_ commit: UInt64) -> Message {
        Message(
            from: MemberID(1), to: MemberID(3), term: Term(1),
            payload: .heartbeat(commit: LogIndex(commit), context: []))
    }

    @Test func `a heartbeat beyond the log proves that entries were lost`() {
        var cluster = forgetful()
        let loss = cluster.call(3) { node, effects in
            node.step(heartbeat(1), into: &effects)
            #expect(effects.loss == nil)
            node.step(heartbeat(2), into: &effects)
            return effects.loss
        }
        #expect(loss == LogLoss(leader: MemberID(1), acknowledged: LogIndex(2), last: LogIndex(1)))
    }

    @Test func `who lost entries neither votes nor acknowledges nor campaigns`() {
        var cluster = forgetful()
        cluster.call(3) { $0.step(heartbeat(2), into: &$1) }
        cluster.network = []
        let last = EntryID(term: Term(1), index: LogIndex(9))
        cluster.hand(.vote(last: last, isTransfer: true), from: 2, to: 3, term: 5)
        cluster.hand(.heartbeat(commit: LogIndex(0), context: []), from: 2, to: 3, term: 5)
        cluster.tick(3, 40)
        while cluster.persist(3) {}
        #expect(cluster.network.isEmpty)
        #expect(cluster.role(3) == .follower)
    }
}
