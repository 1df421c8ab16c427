import Notation
import Store
import Wire

/// Compares the wall clock of another member with this one's. The answers to probes have its time.
///
/// The server does not depend on wall clocks. But the validity of certificates does, and so does a comparison
/// of the logs of several members.
struct ClockDifference {
    /// As in etcd (server/etcdserver/api/rafthttp/probing_status.go).
    static let limit: Duration = .seconds(1)

    struct Verdict: Equatable {
        /// Positive where the other clock is behind.
        var difference: Duration
        var isTooHigh: Bool
    }

    private var isTooHigh = false

    /// `answer`: `{"OK":true,"Now":"2026-11-22T09:05:54.312Z"}`. Returns a result only when it differs from
    /// the last one.
    mutating func look(at answer: [UInt8], roundTrip: Duration, now: Duration = .microseconds(Dates.now()))
        -> Verdict?
    {
        guard let text = JSONValue(parsing: answer)?["Now"]?.text, let theirs = Dates.time(rfc3339: text)
        else {
            return nil
        }
        let difference = now - .microseconds(theirs) - roundTrip / 2
        let excess = max(difference, .zero - difference) - Self.limit
        // The other clock was read at some time of the round trip, by a starting member only at its end.
        let isCertain = max(excess, .zero - excess) > roundTrip / 2
        let isTooHigh = excess > .zero
        guard isCertain, isTooHigh != self.isTooHigh else { return nil }
        self.isTooHigh = isTooHigh
        return Verdict(difference: difference, isTooHigh: isTooHigh)
    }
}
