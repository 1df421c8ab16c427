import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct GroupCommitTests {
    /// The Puts in 10 s of clients that write again `roundTrip` after their sync. Times are in microseconds.
    private func puts(clients: Int, sync: Int, roundTrip: Int, isGrouped: Bool) -> Double {
        var group = GroupCommit()
        var arrivals = (0..<clients).map { $0 * 50 }
        var writing: (end: Int, count: Int)?
        var done = 0
        for time in stride(from: 0, to: 10_000_000, by: 50) {
            let (now, waiting) = (
                MonotonicTime(nanoseconds: Int64(time) * 1000), arrivals.count { $0 <= time }
            )
            if let (end, count) = writing, time >= end {
                group.synced(waiting: waiting, at: now)
                arrivals += repeatElement(time + roundTrip, count: count)
                (writing, done) = (nil, done + count)
            }
            guard writing == nil, waiting > 0, !isGrouped || group.mayBegin(entryCount: waiting, at: now)
            else { continue }
            arrivals.removeAll { $0 <= time }
            writing = (time + sync, waiting)
        }
        return Double(done)
    }

    private func gain(clients: Int = 4, sync: Int = 4000, roundTrip: Int = 300) -> Double {
        puts(clients: clients, sync: sync, roundTrip: roundTrip, isGrouped: true)
            / puts(clients: clients, sync: sync, roundTrip: roundTrip, isGrouped: false)
    }

    @Test func `near clients of a slow disk share their syncs`() {
        #expect(gain(clients: 2) > 1.8 && gain(clients: 64) > 1.8 && gain(sync: 2100) > 1.6)
    }

    @Test func `nothing is held for a lone client, for many, or for a fast disk`() {
        #expect(gain(clients: 1) == 1 && gain(clients: 65) == 1 && gain(sync: 1950) == 1)
    }

    @Test(arguments: [1500, 3000, 6000, 20_000])
    func `distant clients lose little`(roundTrip: Int) {
        #expect(gain(roundTrip: roundTrip) > 0.95 && gain(clients: 16, roundTrip: roundTrip) > 0.95)
    }
}
