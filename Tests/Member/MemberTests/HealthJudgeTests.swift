import Raft
import Replication
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct HealthJudgeTests {
    /// The verdicts of a hundred ticks of 100 ms on a sound member, as `change` alters it.
    private func verdicts(_ change: (inout HealthJudge.Observation, _ tick: UInt64) -> Void) -> [Health] {
        let replica = Replica.Settings(
            node: Node.Settings(id: MemberID(1), seed: 1), snapshotCount: 1000, lastSnapshot: LogIndex(0))
        var judge = HealthJudge(
            MemberSettings(
                replica: replica, heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1)),
            stalls: StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: LoggedLines().logger))
        return (0..<100 as Range<UInt64>).map { tick in
            let work = StallWatch.State(
                write: WriteSequence(tick), decided: LogIndex(9), applied: LogIndex(9), expiryPasses: tick,
                isLeading: true)
            var member = HealthJudge.Observation(work: work, paging: tick, flush: tick, loops: [tick, tick])
            change(&member, tick)
            judge.tick(member, at: MonotonicTime(nanoseconds: 0))
            return judge.verdict
        }
    }

    @Test func `workers that make steps, or have no work, are healthy`() {
        #expect(verdicts { _, _ in }.allSatisfy { $0 == Health() })
        let idle = verdicts { member, _ in (member.work.write, member.paging, member.flush) = (nil, nil, nil)
        }
        #expect(idle.allSatisfy { $0 == Health() && $0.mayLead && $0.countsForQuorum })
    }

    @Test func `a WAL that stands still leaves the quorum after a second, and fails probes after three`() {
        let found = verdicts { member, tick in if tick < 50 { member.work.write = WriteSequence(0) } }
        #expect(found.indices.filter { !found[$0].countsForQuorum } == Array(10..<50))
        #expect(found.indices.filter { found[$0].hungDisk == .wal } == Array(30..<50))
    }

    @Test func `a database hangs after three seconds of a read, or seven of a flush`() {
        #expect(verdicts { member, _ in member.paging = 1 }.firstIndex { $0.hungDisk == .database } == 30)
        let found = verdicts { member, _ in member.flush = 1 }
        #expect(found.firstIndex { $0.hungDisk == .database } == 70)
        #expect(!found[70].mayLead && !found[70].countsForQuorum && !found[70].isWALStalled)
    }

    @Test func `an event loop without ticks is named until it goes on`() {
        let found = verdicts { member, tick in if tick < 50 { member.loops[1] = 0 } }
        #expect(found.indices.filter { found[$0].isLoopBlocked } == Array(10..<50))
        #expect(found.indices.filter { found[$0].hungLoop == 1 } == Array(30..<50))
    }

    @Test func `an activity has a new mark in each step, and none between them`() {
        let activity = Activity()
        let marks = (0..<2).map { _ in activity.during { activity.mark } }
        #expect(marks == [1, 3] && activity.mark == nil)
    }
}
