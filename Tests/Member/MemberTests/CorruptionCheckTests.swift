import MVCC
import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// What follows from a difference, for each trigger. Member a has the hash 1.
@Suite struct CorruptionCheckTests {
    private static func hash(_ value: UInt32, compacted: Int64 = 7) -> Question.Response {
        .hash(KeysHash(hash: value, compactRevision: compacted, hashRevision: 9))
    }

    private func rig(
        _ second: Question.Response?, _ third: Question.Response?, _ edit: (inout Supervisor.Settings) -> Void
    ) -> SupervisorRig {
        var rig = SupervisorRig(edit)
        rig.state.revisions = Revisions(keys: 9, compaction: 7, auth: 1)
        rig.respond = { [report = rig.running()] name, subject in
            switch subject {
            case .hash: name == "a" ? Self.hash(1) : name == "b" ? second : third
            case .report: .report(report)
            default: .caughtUp
            }
        }
        return rig
    }

    private func alarms(_ ids: UInt64...) -> [Supervisor.Action] {
        ids.map { .arm(AlarmRecord(member: MemberID($0), kind: .corrupt)) }
    }

    /// The alarms of two checks.
    private func atCompaction(_ second: Question.Response?, _ third: Question.Response?) -> [Supervisor
        .Action]
    {
        var rig = rig(second, third) { $0.compactionComparisonInterval = .seconds(2) }.started()
        return rig.run(seconds: 5)
    }

    @Test func `at a compaction the minority gets the alarm once, be it the leader itself`() {
        #expect(atCompaction(Self.hash(1), Self.hash(1)) == [])
        #expect(atCompaction(Self.hash(1), Self.hash(5)) == alarms(3))
        #expect(atCompaction(Self.hash(5), Self.hash(5)) == alarms(1))
        #expect(atCompaction(Self.hash(5), Self.hash(6)) == alarms(0))
    }

    @Test func `a compaction is compared again while a peer is silent or at another one`() {
        #expect(atCompaction(Self.hash(5), nil) == alarms(0, 0))
        #expect(atCompaction(Self.hash(1), nil) == [])
        #expect(atCompaction(Self.hash(1), Self.hash(5, compacted: 8)) == [])
    }

    @Test func `only a leader compares periodically, and raises no alarm twice`() {
        var rig = rig(Self.hash(1), Self.hash(5)) { $0.comparisonInterval = .seconds(2) }.started()
        rig.state.leader = MemberID(2)
        #expect(rig.run(seconds: 5) == [])
        rig.state.leader = MemberID(1)
        #expect(rig.run(seconds: 2) == alarms(3))
        rig.state.alarms = [AlarmRecord(member: MemberID(3), kind: .corrupt)]
        #expect(rig.run(seconds: 5) == [])
    }

    @Test func `the hash of another history raises no alarm`() {
        var rig = rig(Self.hash(1), Self.hash(5)) { $0.comparisonInterval = .seconds(2) }
        rig.state.history = History(lineage: .unknown, origin: 5)
        let (usual, foreign) = (
            rig.respond, rig.running { $0.history = History(lineage: .unknown, origin: 6) }
        )
        rig.respond = { $1 == .report ? .report(foreign) : usual($0, $1) }
        #expect(rig.run(seconds: 5) == [SupervisorRig.publication, .serve])
    }

    @Test func `a start is refused for another hash, and not for a peer that is silent or behind`() {
        var sound = rig(nil, .refusal) { $0.comparesAtStart = true }
        #expect(sound.run(seconds: 1) == [SupervisorRig.publication, .serve])
        var damaged = rig(nil, Self.hash(5)) { $0.comparesAtStart = true }
        let actions = damaged.handle(.tick)
        #expect(actions.count == 1 && "\(actions)".contains("remote peer 3 at revision 9: 1 here, 5 there"))
    }

    private func healing(_ second: Question.Response?, _ third: Question.Response?) -> SupervisorRig {
        var rig = rig(second, third) { ($0.isHealing, $0.hasKeptState) = (true, true) }
        rig.state.leader = MemberID(2)
        return rig
    }

    @Test func `a kept state is served if a peer has it too, and discarded if a majority differs`() {
        var same = healing(Self.hash(1), nil)
        #expect(same.run(seconds: 1) == [.trustState, SupervisorRig.publication, .serve])
        var other = healing(Self.hash(5), Self.hash(5))
        #expect(other.run(seconds: 1) == [])
        #expect(other.run(seconds: 1) == [.discardState("it differs from a majority of the voters in: keys")])
    }

    @Test func `a kept state waits for silent peers, and says so`() {
        var rig = healing(nil, nil)
        #expect(rig.run(seconds: 20) == [])
        #expect(rig.supervisor.waits[.healing]?.contains("a majority whose state is compared") == true)
    }

    @Test func `the periodic comparison is made although no leader lasts for its interval`() {
        var rig = rig(Self.hash(1), Self.hash(5)) { $0.comparisonInterval = .seconds(10) }.started()
        let actions = rig.run(seconds: 35) {
            $0.state.leader = MemberID(1 + UInt64($0.now.nanoseconds >> 32) % 2)
        }
        #expect(actions.contains(alarms(3)[0]))
    }

    @Test func `the longest interval of a flag means never`() {
        var rig = rig(Self.hash(1), Self.hash(5)) { $0.comparisonInterval = .nanoseconds(Int64.max) }
            .started()
        rig.now = rig.now + .seconds(86_400)
        #expect(rig.run(seconds: 5) == [])
    }
}
