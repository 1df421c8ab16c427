import Pacing
import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// Sizes are in MiB.
@Suite struct ReclaimingTests {
    private func space(used: Int64, free: Int64 = 0, disk: Int64 = 9999) -> DatabaseSpace {
        DatabaseSpace(
            file: PackedSize((used + free) << 20), copy: PackedSize(used << 20), inUse: PlainSize(used << 20),
            limit: PlainSize(2 << 30), diskFree: PackedSize(disk << 20))
    }

    private func verdict(used: Int64, free: Int64, growth: Int64 = 0, disk: Int64 = 9999)
        -> DatabaseSpace.Verdict
    {
        space(used: used, free: free, disk: disk).verdict(growth: PlainSize(growth << 20), in: .seconds(1))
    }

    @Test func `a member defragments only while no peer does, and none that is connected is silent`() {
        var rig = SupervisorRig { $0.reclaimsSpace = true }.started()
        rig.state.space = space(used: 100, free: 100)
        for report in [rig.running { $0.isReclaiming = true }, .silent(reason: "timeout")] {
            rig.reports["url-c"] = report
            #expect(rig.run(seconds: 3) == [])
            #expect(!rig.supervisor.report(rig.state, at: rig.now).isReclaiming)
        }
        rig.state.connected.remove(MemberID(3))
        #expect(rig.run(seconds: 3) == [.defragment])
        #expect(rig.supervisor.report(rig.state, at: rig.now).isReclaiming)
        _ = rig.handle(.defragmented(succeeded: true))
        #expect(rig.run(seconds: 9) == [])
        #expect(rig.run(seconds: 2) == [.defragment])
    }

    @Test func `NOSPACE is disarmed only when every member has room`() {
        var rig = SupervisorRig { $0.reclaimsSpace = true }.started()
        let alarm = AlarmRecord(member: MemberID(3), kind: .noSpace)
        (rig.state.alarms, rig.reports["url-c"]) = ([alarm], rig.running { $0.hasRoom = false })
        #expect(rig.run(seconds: 3) == [])
        (rig.reports, rig.state.space) = ([:], space(used: 1537))
        #expect(rig.run(seconds: 3) == [])
        rig.state.space = space(used: 1536)
        #expect(rig.run(seconds: 1).first == .disarm(alarm))
    }

    @Test func `a file is rewritten when half of it and 64 MiB are free`() {
        #expect(verdict(used: 100, free: 100) == .reclaim)
        #expect(verdict(used: 100, free: 99) == .keep)
        #expect(verdict(used: 1, free: 64) == .reclaim)
        #expect(verdict(used: 1, free: 63) == .keep)
    }

    @Test func `it waits for a compaction, for a burst of writes, and for room on the disk`() {
        #expect(verdict(used: 512, free: 600, growth: -1) == .keep)
        #expect(verdict(used: 512, free: 600, growth: 2) == .reclaim)
        #expect(verdict(used: 512, free: 600, growth: 3) == .keep)
        #expect(verdict(used: 512, free: 600, disk: 640) == .reclaim)
        #expect(verdict(used: 512, free: 600, disk: 639) == .diskFull)
    }
}
