import HTTP
import MVCC
import Scheduling
import Services
import Store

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
    /// Whether there are a `DependentClient` and some of `Contender`.
    var hasScriptedClients = false
    /// Whether some of `User` turn authentication on. All other clients are then root by their certificates.
    var hasUsers = false
    /// Nil leaves these two as the daemon has them.
    var patience: NeededRevisions.Patience?
    var previousBytesMax: Int?
    var spoolBytes = 0
    /// Whether so few calls may wait for memory that a careless client gets refusals.
    var refusesWaitingCalls = false

    init(_ scenario: Scenario) {
        var chance = Chance(seed: scenario.seed ^ 0x7373_7373_7373_7373)
        passTime = chance.pick([1, 100, 500])
        limits.electionTimeout = .microseconds(scenario.electionTimeout)
        limits.heartbeatInterval = .microseconds(scenario.tick)
        guard scenario.lasting == nil, !scenario.isDistant else { return }
        if scenario.incidents.isEmpty, !scenario.chasesLeaders, !scenario.isOld {
            carelessClients = scenario.isCrowded ? 3 : chance.below(2)
            hasScriptedClients = carelessClients > 0
        }
        let share = scenario.isCrowded ? 1_000 : 500
        if chance.happens(share) { drawMemory(&chance) }
        if chance.happens(share) { drawReads(&chance) }
        if chance.happens(share) { drawWatches(&chance) }
        if chance.happens(share) { drawTimes(&chance, tick: .microseconds(max(scenario.tick, 100_000))) }
        drawUsers(scenario)
    }

    /// The accounts of the model know one history only, and none of the rules that hold beside etcd.
    private mutating func drawUsers(_ scenario: Scenario) {
        guard scenario.incidents.isEmpty, scenario.damageInterval == 0, scenario.etcdPermille == 0,
            !scenario.chasesLeaders, !scenario.isCrowded, !scenario.isOld
        else { return }
        var chance = Chance(seed: scenario.seed ^ 0x7575_7575_7575_7575)
        hasUsers = chance.happens(500)
        (limits.knowsUsersByCertificate, limits.bcryptCost) = (hasUsers, Bcrypt.costs.lowerBound)
    }

    private mutating func drawMemory(_ chance: inout Chance) {
        limits.serving.budgetBytes = chance.pick([3_000, 8_000, 27_000])
        limits.serving.unreservedRequestBytesMax = chance.pick([30, 300])
        limits.serving.connectionFloorBytes = chance.pick([1, 200])
        limits.serving.clientFloorBytes = chance.pick([200, 1_000])
        limits.serving.streamFloorBytes = min(1_024, 2 * limits.serving.clientFloorBytes)
        limits.serving.readAnswerBytes = chance.pick([1_000, 3_000])
        limits.serving.writeAnswerBytes = 1_000
        limits.serving.proposalsMax = chance.pick([4, 16, 4_096])
        limits.serving.uncountedEntryCostMax = chance.pick([1_024, 4_096])
        refusesWaitingCalls = chance.happens(250)
        if refusesWaitingCalls { limits.serving.waitingBytesMax = 4_000 }
    }

    private mutating func drawReads(_ chance: inout Chance) {
        limits.reads.portionWork = chance.pick([1, 3, 8])
        limits.reads.unitBytes = chance.pick([16, 1_024])
        limits.reads.copiedBytesMax = chance.pick([20, 100, 400])
        limits.reads.firstChunkPairs = chance.pick([1, 3])
        limits.reads.sortedPairsMax = chance.pick([1, 8, 1_000])
        limits.serving.requestFieldsMax = chance.pick([20, 40])
        previousBytesMax = chance.pick([1, 100])
    }

    private mutating func drawWatches(_ chance: inout Chance) {
        limits.serving.watchStreamBytesMax = chance.pick([100, 400, 2_000])
        limits.serving.watchConnectionBytesMax = chance.pick([200, 4_000])
        limits.serving.watchBatchBytes = chance.pick([50, 500])
        limits.serving.sharedEventBytesMin = chance.pick([60, 300])
        limits.watchFragmentBytes = chance.pick([150, 1_000])
        http.lowWaterBytes = limits.serving.watchStreamBytesMax / 4
    }

    /// The services learn the time at ticks, so no client counts as stalled before some of them have passed.
    private mutating func drawTimes(_ chance: inout Chance, tick: Duration) {
        limits.serving.turnCost = chance.pick([1, 20_000])
        limits.serving.passCost = chance.pick([2_000, 5_000, 50_000])
        patience = NeededRevisions.Patience(
            stalled: tick * chance.pick([4, 10]), stalledIfUrgent: tick * 4,
            total: tick * chance.pick([5, 3_000]))
        http.stallTimeout = tick * chance.pick([20, 600])
        spoolBytes = chance.pick([0, 500, .max])
    }
}
