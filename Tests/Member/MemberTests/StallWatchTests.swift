import Raft
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct StallWatchTests {
    private let lines = LoggedLines()
    private let start = MonotonicTime(nanoseconds: 1_000_000_000_000)

    private func state(write: UInt64? = nil, behind: Bool = false, pass: UInt64, leads: Bool = true)
        -> StallWatch.State
    {
        StallWatch.State(
            write: write.map { WriteSequence($0) }, decided: LogIndex(9), applied: LogIndex(behind ? 8 : 9),
            expiryPasses: pass, isLeading: leads)
    }

    @Test func `a write that is out for an election timeout is told once, and again when it is back`() {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        for tick in 0..<10 as Range<UInt64> {
            let news = watch.look(state(write: 5, pass: tick), at: start + .milliseconds(100 * tick))
            #expect(news == nil)
        }
        #expect(watch.look(state(write: 5, pass: 10), at: start + .seconds(1)) == .some(.disk))
        #expect(watch.look(state(write: 5, pass: 11), at: start + .milliseconds(1100)) == nil)
        #expect(watch.look(state(write: 6, pass: 12), at: start + .milliseconds(2400)) == .some(nil))
        #expect(lines.texts == ["disk stalled for 1.0 s", "disk stalled for 2.4 s"])
    }

    @Test func `hiccups below an election timeout change nothing`() {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        for tick in 0..<100 as Range<UInt64> {
            let news = watch.look(state(write: tick / 9, behind: tick % 9 > 0, pass: tick / 8), at: start)
            #expect(news == nil)
        }
        #expect(lines.texts.isEmpty)
    }

    @Test func `searches for expired leases may be further apart than a short election timeout`() {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(10), logger: lines.logger)
        for tick in 0..<160 as Range<UInt64> {
            #expect(watch.look(state(pass: min(10, tick / 11), leads: false), at: start) == nil)
        }
        #expect(lines.texts.isEmpty)
        #expect(watch.look(state(pass: 10), at: start) == .some(.expiry))
    }

    @Test func `a follower's stall is told to the others for fifteen election timeouts`() {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        let told = (0..<200 as Range<UInt64>).map { tick in
            _ = watch.look(state(behind: tick <= 30, pass: tick, leads: false), at: start)
            return watch.recentTicks
        }
        #expect([4, 5, 30, 180, 181].map { told[$0] } == [0, 5, 30, 30, 0])
    }

    @Test(arguments: [(9, 0), (10, 10), (30, 30), (90, 40)] as [(UInt64, UInt64)])
    func `a stall that costs the leadership is told for ten minutes`(length: UInt64, expected: UInt64) {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        let told = (0..<6_100 as Range<UInt64>).map { tick in
            _ = watch.look(state(behind: tick <= length, pass: tick, leads: tick <= 10), at: start)
            return watch.recentTicks
        }
        #expect([100, 300, 6_000, 6_099].map { told[$0] } == [length, expected, expected, 0])
    }

    @Test(arguments: [(1, true), (2, true), (3, false)] as [(UInt64, Bool)])
    func `entries that wait for more than a third of the time are an overload`(every: UInt64, expected: Bool)
    {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        for tick in 0..<200 as Range<UInt64> {
            var state = state(pass: tick)
            state.isApplyPaused = tick % every == 0
            _ = watch.look(state, at: start)
        }
        #expect(watch.takeOverload() == expected)
    }

    @Test func `a pause of the whole process is one tick`() {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        #expect(watch.look(state(write: 5, pass: 1), at: start) == nil)
        #expect(watch.look(state(write: 5, pass: 1), at: start + .seconds(60)) == nil)
    }

    @Test func `entries that are not applied and leases nobody looks at are stalls as well`() {
        var watch = StallWatch(electionTicks: 3, tick: .seconds(1), logger: lines.logger)
        for tick in 0..<3 as Range<UInt64> { _ = watch.look(state(behind: true, pass: tick), at: start) }
        #expect(watch.look(state(behind: true, pass: 3), at: start) == .some(.apply))
        #expect(watch.look(state(pass: 4), at: start) == .some(nil))
        for _ in 0..<2 { #expect(watch.look(state(pass: 4), at: start) == nil) }
        #expect(watch.look(state(pass: 4), at: start) == .some(.expiry))
    }

    @Test func `a follower is impeded after half the time, so that it does not take over what stalls it too`()
    {
        var watch = StallWatch(electionTicks: 10, tick: .milliseconds(100), logger: lines.logger)
        for tick in 0..<5 as Range<UInt64> {
            #expect(watch.look(state(behind: true, pass: tick, leads: false), at: start) == nil)
        }
        #expect(watch.look(state(behind: true, pass: 5, leads: false), at: start) == .some(.apply))
        #expect(lines.texts.isEmpty)
    }
}
