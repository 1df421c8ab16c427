import Testing

@testable import Peers

@Suite struct ClockDifferenceTests {
    @Test func `a difference is told when it grows beyond a second, and when it is gone`() {
        var clock = ClockDifference()
        let theirs = Duration.seconds(1_795_338_354)
        let answer = Array(#"{"OK":true,"Now":"2026-11-22T09:05:54Z"}"#.utf8)
        func look(_ difference: Duration) -> ClockDifference.Verdict? {
            clock.look(
                at: answer, roundTrip: .milliseconds(200), now: theirs + .milliseconds(100) + difference)
        }
        #expect(look(.milliseconds(900)) == nil)
        #expect(look(.seconds(-2)) == .init(difference: .seconds(-2), isTooHigh: true))
        #expect(look(.seconds(3)) == nil)
        #expect(look(.zero) == .init(difference: .zero, isTooHigh: false))
        #expect(clock.look(at: [], roundTrip: .zero) == nil)
    }

    @Test func `a slow response is not taken for a difference`() {
        var clock = ClockDifference()
        let theirs = Duration.seconds(1_795_338_354)
        let answer = Array(#"{"OK":true,"Now":"2026-11-22T09:05:54Z"}"#.utf8)
        #expect(clock.look(at: answer, roundTrip: .seconds(5), now: theirs) == nil)
        #expect(clock.look(at: answer, roundTrip: .seconds(5), now: theirs + .seconds(5)) == nil)
        #expect(clock.look(at: answer, roundTrip: .seconds(5), now: theirs - .seconds(2))?.isTooHigh == true)
    }
}
