import Raft
import Testing

@testable import Replication

/// An election timeout has ten ticks, and the leader applies an entry in each.
@Suite struct AvailabilityTests {
    private var availability = Availability(Node.Settings(id: MemberID(1), seed: 1))
    private var member = Availability.Observation(leaderApplied: LogIndex(100))

    /// Returns the verdicts, without repetitions.
    private mutating func pass(_ ticks: Int, lag: UInt64 = 0) -> [Unavailability?] {
        var verdicts: [Unavailability?] = []
        for _ in 0..<ticks {
            member.leaderApplied = member.leaderApplied + 1
            member.applied = max(member.applied, LogIndex(member.leaderApplied.rawValue - lag))
            availability.tick(member)
            if verdicts.last != .some(availability.verdict) { verdicts.append(availability.verdict) }
        }
        return verdicts
    }

    @Test mutating func `a member is cut off after one and a half election timeouts`() {
        member.ticksWithoutCluster = 14
        #expect(pass(1) == [nil])
        member.ticksWithoutCluster = 15
        #expect(pass(1) == [.cutOff])
        member.ticksWithoutCluster = 0
        #expect(pass(1) == [nil])
    }

    @Test mutating func `after a cut it serves only when it has caught up`() {
        member.ticksWithoutCluster = 15
        _ = pass(1, lag: 50)
        member.ticksWithoutCluster = 0
        #expect(pass(30, lag: 50) == [.cutOff, .behind])
        #expect(pass(3) == [.behind, nil])
    }

    @Test mutating func `a lag near the limit does not make it flap`() {
        #expect(pass(50, lag: 9) == [nil])
        #expect(pass(50, lag: 10) == [nil, .behind])
        #expect(pass(50, lag: 9) + pass(50, lag: 3) == [.behind, .behind])
        #expect(pass(50, lag: 2).last == .some(nil))
    }

    @Test mutating func `it gives up at half of its memory, until half of that is durable`() {
        for (mebibytes, verdict): (Int, Unavailability?) in [(32, nil), (33, .disk), (17, .disk), (16, nil)] {
            member.bytesAheadOfDisk = mebibytes << 20
            #expect(pass(5) == [verdict])
        }
    }

    @Test mutating func `a backlog counts when it lasts, and is far above that of the majority`() {
        for backlogs in [(0.74, 0.0), (1, 0.8)] {
            member.backlogs = backlogs
            #expect(pass(20) == [nil])
        }
        member.backlogs = (0.75, 0.5)
        #expect(pass(4) + pass(1) == [nil, .behind])
        member.backlogs = (0.51, 0.2)
        #expect(pass(20) == [.behind])
        member.backlogs = (0.5, 0.2)
        #expect(pass(19) + pass(1) == [.behind, nil])
    }

    @Test mutating func `the only voter has nobody to send its clients to`() {
        member.isDatabaseStalled = true
        #expect(pass(1) == [.disk])
        member.isSoleVoter = true
        #expect(pass(30, lag: 50) == [nil])
    }

    @Test mutating func `calls wait without end only while the member makes no progress`() {
        #expect(availability.expectedWait == 0)
        _ = pass(100, lag: 20)
        #expect((1.5...2.5).contains(availability.expectedWait))
        _ = pass(10, lag: 100)
        #expect(availability.expectedWait == .infinity)
        _ = pass(5)
        member.bytesAheadOfDisk = 33 << 20
        #expect(pass(5) == [.disk] && availability.expectedWait == 0)
        member.isWALStalled = true
        #expect(pass(1) == [.disk] && availability.expectedWait == .infinity)
    }
}
