/// Decides at each tick of a leader how fast the clients of all members may write.
///
/// The backlog of the majority gives the rate, as that of a sole member does. A slower voter is waited for
/// only while the clients write more than the majority or the leader can take, so that equal members stay
/// together. If a tenth less than their recent rate is not enough for it, it is left behind. Backlogs are
/// shares of their bounds, and rates are in bytes a second.
package struct ClusterPace: Sendable {
    /// What a voter that responds has told. One that tells nothing counts as having no backlog and no
    /// clients.
    package struct Report: Sendable {
        let id: UInt64
        let backlog: Double
        /// What its clients have written during its last tick.
        let rate: Double
        let isLeftBehind: Bool

        package init(id: UInt64, backlog: Double, rate: Double, isLeftBehind: Bool) {
            (self.id, self.backlog, self.rate, self.isLeftBehind) = (id, backlog, rate, isLeftBehind)
        }
    }

    private struct Voter {
        /// The ticks at which it has kept up with the majority since it was last absent or left behind.
        var ticksInStep = 0
        /// The mean rate of its clients over the last few ticks.
        var rate = 0.0
    }

    package private(set) var majorityBacklog = 0.0
    /// What the clients of each member may write.
    package private(set) var memberRate = Double.infinity

    private let limits: PacingLimits
    private let electionTicks: Int
    private var voters: [UInt64: Voter] = [:]
    /// The rate of all clients, as a mean over some election timeouts.
    private var recentRate = 0.0
    /// The ticks for which a slower voter is still waited for. That relieves the others, so it has to outlast
    /// their backlog.
    private var ticksOfSaturation = 0

    package init(_ limits: PacingLimits, electionTicks: Int) {
        (self.limits, self.electionTicks) = (limits, electionTicks)
    }

    /// `quorum` is the size of a majority of all voters, of which some may not respond.
    package mutating func tick(_ reports: [Report], quorum: Int, leader: UInt64) {
        // One that is left behind may have no backlog only because it gets no entries.
        let ranked = reports.sorted {
            ($0.isLeftBehind ? 1 : 0, $0.backlog) < ($1.isLeftBehind ? 1 : 0, $1.backlog)
        }
        majorityBacklog = ranked.prefix(quorum).map(\.backlog).max() ?? 0
        follow(reports, usualBacklog: max(majorityBacklog, PacingLimits.slowingShare))
        // A member that returns needs an election timeout to find that it is behind.
        let inStep = reports.filter { voters[$0.id, default: Voter()].ticksInStep > 3 * electionTicks / 2 }
        let needed = max(majorityBacklog, reports.first { $0.id == leader }?.backlog ?? 0)
        ticksOfSaturation =
            needed >= PacingLimits.slowingShare ? 2 * electionTicks : max(ticksOfSaturation - 1, 0)
        recentRate += (reports.reduce(0) { $0 + $1.rate } - recentRate) / Double(3 * electionTicks)
        let slowest = ticksOfSaturation > 0 ? inStep.map(\.backlog).max() ?? 0 : 0
        let rate = min(
            limits.writeRate(at: majorityBacklog), max(limits.writeRate(at: slowest), 0.9 * recentRate))
        // Each member may use the share of the busiest, so what one leaves goes to the others.
        let rates = reports.compactMap { voters[$0.id]?.rate }
        memberRate = rate * max(rates.max() ?? 0, 1) / max(rates.reduce(0, +), 1)
    }

    private mutating func follow(_ reports: [Report], usualBacklog: Double) {
        let before = exchange(&voters, with: [:])
        for report in reports {
            var voter = before[report.id] ?? Voter()
            voter.rate += (report.rate - voter.rate) / 4
            if report.backlog <= usualBacklog { voter.ticksInStep += 1 }
            if report.isLeftBehind { voter.ticksInStep = 0 }
            voters[report.id] = voter
        }
    }
}
