import Glibc

/// Finds the rate of writes at which the slowest voter keeps up, but no less than half of the *free rate*,
/// which the clients would reach without it. The units are those of `ClusterPace`.
///
/// The free rate shows only while nobody is helped, or while the majority is at its own limit. So one
/// election timeout in five is a trial, in which the clients may write more.
struct VoterHelp {
    /// The backlog of a flush that just keeps up. Each such amount beyond the majority's halves the rate.
    private static let step = 0.125
    /// The ticks until the reports show the effect of a decision.
    private static let delayTicks = 2

    private let limits: PacingLimits
    private let electionTicks: Int
    /// The rate that would fill the bound of the flush in one tick.
    private let fillingRate: Double
    /// A moving mean, and the number of ticks that it stands for.
    private var free = (rate: 0.0, ticks: 0)
    private var lastMajority = 0.0
    /// Backlogs rise and fall with each flush. So both conditions count for some more ticks.
    private var ticksLeft = (ofNeed: 0, atLimit: 0)
    private var ticksSinceTrial = 0
    private var ticksSinceHelp = 0

    init(_ limits: PacingLimits, electionTicks: Int, tick: Duration) {
        (self.limits, self.electionTicks) = (limits, electionTicks)
        fillingRate = Double(limits.bound(of: .flush)) / (tick / .seconds(1))
    }

    /// Takes two backlogs, and the rate of all clients during the last tick. Returns their next one.
    mutating func tick(majority: Double, slowest: Double, rate: Double) -> Double {
        // The quiet before a flood says nothing of its rate.
        if ticksLeft.ofNeed == 0, max(majority, slowest) < Self.step / 2 { free.ticks = 0 }
        measure(rate, majority: majority)
        let excess = slowest - max(majority, PacingLimits.slowingShare)
        ticksLeft.ofNeed = excess > 0 ? 2 * electionTicks : max(0, ticksLeft.ofNeed - 1)
        (ticksSinceTrial, ticksSinceHelp) = (
            ticksLeft.ofNeed > 0 ? ticksSinceTrial + 1 : 0, ticksSinceHelp + 1
        )
        // The leader hears of a backlog two ticks late. Clients that were let go at once would fill it by
        // then.
        let rateMax = 1.5 * max(limits.rateMin, free.rate)
        if ticksLeft.ofNeed == 0 { return ticksLeft.atLimit > 0 ? rateMax : .infinity }
        if ticksSinceTrial >= 4 * electionTicks {
            // A whole trial would leave a voter behind that has much of a backlog already.
            let length = slowest < 0.5 ? electionTicks : 2 * Self.delayTicks
            if ticksSinceTrial < 4 * electionTicks + length { return rateMax }
            ticksSinceTrial = 0
        }
        ticksSinceHelp = 0
        return min(max(limits.rateMin, free.rate * exp2(max(-1, -excess / Self.step))), rateMax)
    }

    private mutating func measure(_ rate: Double, majority: Double) {
        let growth = max(majority, Self.step) - max(exchange(&lastMajority, with: majority), Self.step)
        ticksLeft.atLimit =
            majority >= PacingLimits.slowingShare ? electionTicks : max(0, ticksLeft.atLimit - 1)
        guard ticksSinceHelp >= Self.delayTicks || ticksLeft.atLimit > 0 else { return }
        let isTrial = ticksLeft.ofNeed > 0 && ticksLeft.atLimit == 0
        free.ticks = min(free.ticks + 1, (isTrial ? 1 : 5) * electionTicks)
        // What only piles up on the majority is no rate that would last.
        free.rate += (rate - growth * fillingRate - free.rate) / Double(free.ticks)
    }
}
