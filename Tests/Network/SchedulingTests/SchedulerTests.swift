import Scheduling
import Testing

/// Keeps what it is granted, and works for as many turns as it is told.
private final class Probe: ScheduledTask {
    var isAbandoned = false
    var grant: Reservation?
    private(set) var turns = 0
    private(set) var drops = 0
    private let turnsMax: Int

    @discardableResult
    init(_ share: Share, needing amount: Int = 0, of resource: Resource = .time, turns: Int = 1) {
        turnsMax = turns
        share.scheduler.submit(self, for: share, needing: amount, of: resource)
    }

    func resume(_ turn: inout Turn) -> Bool {
        grant = turn.grant.take()
        turns += 1
        if turnsMax > 1 { turn.cost += ServingLimits().turnCost }
        return turns < turnsMax
    }

    func drop(isStopping: Bool) { drops += 1 }
}

@Suite struct SchedulerTests {
    private let scheduler: Scheduler
    /// The connections of one client, and the only one of another.
    private let many: [Share]
    private let single: Share

    init() {
        var limits = ServingLimits()
        (limits.budgetBytes, limits.clientFloorBytes, limits.connectionFloorBytes) = (4272, 100, 10)
        limits.proposalsMax = 4
        let (scheduler, client) = (Scheduler(limits), ClientShare(number: 1))
        self.scheduler = scheduler
        many = (1...100).map { Share(scheduler, number: $0, client: client) }
        single = Share(scheduler, number: 101, client: ClientShare(number: 2))
    }

    @Test func `a client with 100 connections gets as much time as a client with one`() {
        let (crowd, lone) = (many.map { Probe($0, turns: .max) }, Probe(single, turns: .max))
        for _ in 0..<100 { scheduler.run() }
        #expect(lone.turns == 200 && crowd.allSatisfy { $0.turns == 2 } && scheduler.isDue)
    }

    @Test func `the short tasks of a client do not each wait for a long task of another`() {
        Probe(single, turns: .max)
        let short = many.map { Probe($0) }
        scheduler.run()
        #expect(short.allSatisfy { $0.turns == 1 })
    }

    @Test func `a client that does not read takes the budget and its floors, and stops nobody else`() {
        let stalled = many.flatMap { share in (0..<20).map { _ in Probe(share, needing: 20, of: .answers) } }
        scheduler.run()
        #expect(scheduler.held[.answers] == 100 * 20 && !scheduler.isDue)
        #expect(single.admits(20, of: .answers) && !many[0].admits(1, of: .answers))
        let others = (0..<20).map { _ in Probe(single, needing: 20, of: .answers) }
        scheduler.run()
        #expect(single.held[.answers] == 100)
        for _ in 0..<20 {
            for probe in stalled + others { probe.grant = nil }
            scheduler.run()
        }
        #expect(scheduler.isEmpty && scheduler.held.bytes == 0)
    }

    @Test func `a large request is not overtaken, and fits when nothing else is held`() {
        let first = Probe(many[0], needing: 100, of: .largeRequests)
        let huge = Probe(single, needing: 5000, of: .largeRequests)
        let last = Probe(many[0], needing: 100, of: .largeRequests)
        var wakes = 0
        scheduler.wake = { wakes += 1 }
        scheduler.run()
        #expect(huge.turns == 0 && last.turns == 0 && !many[1].admits(11, of: .largeRequests))
        #expect(many[1].admits(10, of: .largeRequests))
        first.grant = nil
        scheduler.run()
        #expect(huge.turns == 1 && last.turns == 0 && wakes == 1)
    }

    @Test func `the rooms add up to the budget`() {
        let limits = ServingLimits()
        #expect(Resource.allCases.map(limits.room).reduce(0, +) == limits.budgetBytes)
    }

    @Test func `a paused log lets only a few entries without a cost pass`() {
        scheduler.logPasses = 1
        let large = Probe(many[0], needing: 50, of: .log)
        scheduler.run()
        #expect(large.turns == 0 && single.admits(0, of: .log) && !many[0].admits(0, of: .log))
        scheduler.logPasses = 0
        #expect(!single.admits(0, of: .log))
        scheduler.logPasses = nil
        scheduler.run()
        #expect(large.turns == 1)
    }

    @Test func `a job that holds a request passes one that waits for its client to read`() {
        let unread = Probe(single, needing: 2000, of: .answers)
        let (list, check) = (Probe(single, needing: 20, of: .worker), Probe(single, of: .worker))
        scheduler.run()
        #expect(list.turns == 0 && check.turns == 1)
        for probe in [unread, check] { probe.grant = nil }
        scheduler.run()
        #expect(list.turns == 1)
    }

    @Test func `each task is resumed or dropped, once`() {
        let probes = (0..<8).map { _ in Probe(single, of: .log) }
        probes[1].isAbandoned = true
        scheduler.run()
        scheduler.dropAll()
        #expect(probes.map(\.turns) == [1, 0, 1, 1, 1, 0, 0, 0])
        #expect(probes.allSatisfy { $0.turns + $0.drops == 1 } && scheduler.isEmpty)
    }

    @Test func `what a connection holds moves with it to another client`() {
        let (probe, before) = (Probe(single, needing: 30, of: .answers), single.client)
        scheduler.run()
        single.move(to: many[0].client)
        #expect(before.held.bytes == 0 && many[0].client.held.bytes == 30)
        probe.grant = nil
        #expect(many[0].client.held.bytes == 0)
    }

    @Test func `clients take turns in a queue, and so do their connections`() {
        var queue = FairQueue<String>()
        for (name, client, part) in [("a1", 1, 1), ("a2", 1, 1), ("b1", 1, 2), ("c2", 2, 1)] {
            queue.append(name, to: Lane(client: client, part: part))
        }
        #expect((0..<5).map { _ in queue.popFirst() } == ["a1", "c2", "b1", "a2", nil])
    }
}
