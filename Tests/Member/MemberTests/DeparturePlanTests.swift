import Recovery
import RunningMember
import Supervision
import Raft
import Store
import Testing

/// The members are named by their numbers, and member 2 wants to stop.
@Suite struct DeparturePlanTests {
    private func plan(voters: UInt64, learner: UInt64? = nil) -> DeparturePlan? {
        let members = (1...voters + (learner == nil ? 0 : 1)).map {
            ClusterMember(id: MemberID($0), peerURLs: ["\($0)"], isLearner: $0 == learner, name: "\($0)")
        }
        return DeparturePlan(members: members, localID: MemberID(2))
    }

    private func report(_ stage: PeerReport.Departure = .staying, reached: [UInt64]? = nil) -> PeerReport {
        var running = PeerReport.Running(clusterID: 1, members: [])
        (running.isConfirmed, running.departure) = (true, stage)
        running.reached = reached.map { Set($0.map { MemberID($0) }) }
        return .running(running)
    }

    @Test func `five voters spare two but not three`() {
        var reports = ["1": report(), "3": report(), "4": report()]
        #expect(plan(voters: 5)?.verdict(reports) == .spare)
        reports["4"] = report(.going)
        let awaited = "4, which is stopping (4); 5, which does not answer (5: it was not asked)"
        #expect(plan(voters: 5)?.verdict(reports) == .needed(awaited: awaited, isHopeful: true))
    }

    @Test func `of the members that wait the lowest name goes first`() {
        #expect(plan(voters: 3)?.verdict(["1": report(), "3": report(.waiting)]) == .spare)
        let reports = ["1": report(.waiting), "3": report(.waiting)]
        #expect(
            plan(voters: 3)?.verdict(reports)
                == .needed(awaited: "1, which is stopping (1)", isHopeful: false))
    }

    @Test func `a member that heals, or that the other does not reach, makes no quorum`() {
        func verdict(_ first: [UInt64], _ third: [UInt64]) -> DeparturePlan.Verdict? {
            plan(voters: 3)?.verdict(["1": report(reached: first), "3": report(reached: third)])
        }
        #expect(verdict([3], [1]) == .spare)
        #expect(
            verdict([2, 3], [])
                == .needed(
                    awaited: "3, which heals, or reaches nobody, or its disk stalls (3)", isHopeful: true))
        #expect(verdict([2], [1, 2]) == .needed(awaited: "the others to reach each other", isHopeful: true))
    }

    @Test func `a learner is never needed, and does not stand in for a voter`() {
        #expect(plan(voters: 3, learner: 2) == nil)
        let verdict = plan(voters: 2, learner: 3)?.verdict(["1": report(), "3": report()])
        #expect(verdict == .needed(awaited: "its removal, as one of two voters", isHopeful: false))
    }
}

extension DeparturePlan {
    fileprivate func verdict(_ byURL: [String: PeerReport]) -> Verdict {
        verdict(PeerReports(byURL, for: nil))
    }
}
