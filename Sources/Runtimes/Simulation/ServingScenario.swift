import HTTP
import Services

/// The budgets and thresholds of the services in a run, and how careless its clients are.
///
/// An answer has up to a few thousand bytes. So the thresholds lie between one pair and that, and the paths
/// for gigabytes are taken all the time.
struct ServingScenario {
    var limits = ServicesLimits()
    var http = HTTPLimits()
    /// The longest time that an event loop takes to wake up, in microseconds.
    var passTime: UInt64
    var carelessClients = 0

    init(_ scenario: Scenario) {
        var chance = Chance(seed: scenario.seed ^ 0x7373_7373_7373_7373)
        passTime = chance.pick([1, 100, 500])
        limits.electionTimeout = .microseconds(scenario.electionTimeout)
        limits.heartbeatInterval = .microseconds(scenario.tick)
        if scenario.incidents.isEmpty, !scenario.chasesLeaders {
            carelessClients = chance.pick([0, 1, 2, 2])
        }
        if chance.happens(800) { drawLimits(&chance) }
    }

    private mutating func drawLimits(_ chance: inout Chance) {
        limits.inflightBytesMax = chance.pick([16 << 10, 64 << 10])
        limits.proposalsMax = chance.pick([4, 4096])
        limits.watchFragmentBytes = chance.pick([150, 1_000])
    }
}
