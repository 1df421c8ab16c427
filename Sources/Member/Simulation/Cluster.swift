import HTTP
import MVCC
import Net
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store

/// A whole cluster with its clients and its faults on one thread, from one seed.
///
/// `run` takes one event after the other from the queue, and everything happens by these events. All random
/// numbers come from the seed, no loop depends on an unordered collection, and there is no clock but `now`.
/// So a run depends only on the code and the seed.
final class Cluster {
    let scenario: Scenario
    let serving: ServingScenario
    let http: HTTPConfiguration
    /// The headers of a call, by its method.
    let headers = LoopServices.paths.map { GRPCRequestHeaders(path: $0, authority: "member") }
    let directory: ScratchDirectory
    let referee: Referee
    var queue = EventQueue()
    private(set) var now = Moment.start
    let clock = SimulatedClock()
    var network: Network
    var members: [Member] = []
    var clients: [Client] = []
    var watchers: [Watching] = []
    var carelessClients: [CarelessClient] = []
    var scriptedClients: [any ScriptedClient] = []
    /// The connections whose clients have not ended them yet.
    var connections: [ClientConnection] = []
    var tormentor: Tormentor
    /// Where the scenario has one.
    var chase: LeaderChase?
    var lasting: LastingLoad?
    var ageing: Ageing?
    var division: Division?
    var operating: Operator
    /// Where the scenario has incidents.
    var administrator: Administrator?
    /// The list that a `Drill` has given to all machines.
    var drillList: MemberList?
    /// The URLs at which a member of another cluster responds, and what it says.
    var strangers: [String: PeerReport.Running] = [:]
    var damage: DiskDamage
    var steadiness = SteadinessChecker()
    var progress = ProgressChecker()
    var delays = DelayChecker()
    var catchUp = CatchUpChecker()
    var transfers = TransferChecker()
    var hungLeader = HungLeaderChecker()
    var service: ServiceChecker { ServiceChecker(cluster: self) }
    private var longPaths: Set<LongPath> = []
    private var events = 0
    private(set) var phase = Phase.beginning
    /// Set when `DiskDamage` has destroyed every copy of an entry, and a member has said so. The run ends.
    var hasLostWrites = false
    var trace: Trace
    var chance: Chance

    init(_ scenario: Scenario, trace: Trace) throws {
        self.scenario = scenario
        self.trace = trace
        serving = ServingScenario(scenario)
        http = HTTPConfiguration(
            limits: serving.http, routes: GRPCRoutes(LoopServices.paths),
            metadataKeys: LoopServices.metadataKeys)
        directory = try ScratchDirectory()
        var chance = Chance(seed: scenario.seed ^ 0x5151_5151_5151_5151)
        referee = Referee(
            keys: serving.hasScriptedClients ? Key.locks.upperBound : scenario.keys,
            minimumTTL: scenario.minimumTTL,
            leases: LeaseChecker(skewPermille: 2 * scenario.skewPermille))
        network = Network(scenario, chance: chance.fork())
        tormentor = Tormentor(scenario, chance: chance.fork())
        operating = Operator(chance: chance.fork())
        let memberChance = chance.fork()
        let clientChance = chance.fork()
        self.chance = chance.fork()
        if scenario.chasesLeaders { chase = LeaderChase(scenario, chance: chance.fork()) }
        damage = DiskDamage(chance: chance.fork())
        if !scenario.incidents.isEmpty { administrator = Administrator(self, chance: chance.fork()) }
        if scenario.isOld { ageing = Ageing(chance: chance.fork()) }
        try found(memberChance)
        referee.keepsLog = !scenario.isDrill
        if scenario.isDrill { return }
        invite(clientChance)
        lasting = scenario.lasting.map { LastingLoad($0, in: self) }
        plan()
    }

    private func found(_ chance: Chance) throws {
        var chance = chance
        for _ in 0..<scenario.voters { _ = try addMember(isFounder: true, chance.fork()) }
        found(by: members)
        operating.memberChance = chance.fork()
    }

    /// Makes these members found a cluster if they start without files.
    func found(by members: [Member]) {
        id = clusterID(of: members.map(\.id))
        founders = members.map { member in
            let (change, request) = (MembershipChange.add(member.record()), UInt64(member.place + 1))
            (member.isFounder, member.bootstrapID) = (true, member.id)
            referee.proposals[request] = Referee.Proposal(operation: .change(change))
            return Node.BootstrapMember(id: member.id, data: change.proposal(id: request).data)
        }
    }

    /// The clients forget what they know, as they have to when a cluster may have gone back.
    func restartClients() {
        for place in clients.indices { clients[place].restart(in: self) }
        for place in watchers.indices {
            watchers[place] = Watching(number: place, scenario: scenario, chance: chance.fork())
        }
    }

    private func invite(_ chance: Chance) {
        var chance = chance
        for number in 0..<scenario.clients {
            clients.append(Client(number: number, scenario: scenario, chance: chance.fork()))
        }
        for number in 0..<scenario.watchers {
            watchers.append(Watching(number: number, scenario: scenario, chance: chance.fork()))
        }
        for number in 0..<serving.carelessClients {
            carelessClients.append(CarelessClient(number: number, scenario: scenario, chance: chance.fork()))
            queue.add(.carelessClientActs(number), at: Moment(2_000_000))
        }
        inviteScriptedClients(&chance)
        inviteUsers()
    }

    private func plan() {
        for place in members.indices { queue.add(.start(member: place), at: Moment(UInt64(place) * 1000)) }
        let wild = Cluster.wildBegins
        for client in clients.indices {
            queue.add(.clientActs(client), at: Moment(100_000 + UInt64(client) * 777))
            queue.add(.clientLooks(client), at: Moment(500_000 + UInt64(client)))
        }
        for watcher in watchers.indices { queue.add(.watcherActs(watcher), at: Moment(200_000)) }
        queue.add(.phase(.wild), at: wild)
        if let administrator { return administrator.begin() }
        calmBegins = wild + scenario.wildTime
        if scenario.liveness == nil { return planCalm(at: calmBegins) }
        queue.add(.phase(.divided), at: calmBegins)
    }

    func planCalm(at moment: Moment) {
        calmBegins = moment
        queue.add(.phase(.calm), at: calmBegins)
        let quiet = calmBegins + scenario.calmTime
        queue.add(.phase(.quiet), at: quiet)
        let slack = 20 * scenario.electionTimeout + 3_000_000
        end = referee.leases.end(from: quiet, longest: scenario.ttlMax, slack: slack)
    }

    private static let wildBegins = Moment(3_000_000)
    /// In a run with incidents, these two are known only after the last one. A `Division` moves them.
    private(set) var calmBegins = Moment(.max / 2)
    private var end = Moment(.max)
    /// After a pause a member hears its clients so much sooner than its peers, and may think that it leads.
    private static let peersLag: UInt64 = 50_000
    /// The time after which no process is paused any more.
    private var pausesEnd = Moment.start

    /// Pauses the process of a member, at most until the calm begins.
    func pause(_ member: Member, for time: UInt64) {
        member.pausedUntil = min(now + time, calmBegins)
        pausesEnd = max(pausesEnd, member.pausedUntil + Self.peersLag)
        note("member \(member.place) stands still until \(member.pausedUntil.microseconds)")
    }

    /// The configuration changes every founder begins its log with.
    private(set) var founders: [Node.BootstrapMember] = []
    var id: UInt64 = 0
    var archiveFolder: String { directory.path + "/archive" }

    /// `address`: of the member it replaces; nil: a machine of its own.
    func addMember(isFounder: Bool, at address: Int? = nil, _ chance: Chance) throws -> Member {
        let member = try Member(
            place: members.count, address: address ?? members.count, cluster: self, isFounder: isFounder,
            chance: chance)
        members.append(member)
        return member
    }

    func place(of id: MemberID) -> Int? {
        let place = Member.place(of: id)
        return members.indices.contains(place) ? place : nil
    }

    func member(_ id: MemberID) -> Member? { place(of: id).map { members[$0] } }

    /// Writes a line into the trace.
    func note(_ text: @autoclosure () -> String) { trace.note(now, text()) }

    func count(_ path: LongPath) { longPaths.insert(path) }

    // Running.

    /// Runs to the end, or to the first violation.
    func run() -> RunReport {
        advance { false }
        administrator?.end()
        if referee.violation == nil, !hasLostWrites { checkEnd() }
        note("events by kind: \(trace.counts)")
        for member in members { member.running?.loop.end() }
        for connection in connections { connection.endClient() }
        return RunReport(
            seed: scenario.seed, events: events, simulated: now, trace: trace.hash, referee: referee,
            longPaths: longPaths)
    }

    /// Handles events until the condition holds or the run is over.
    func advance(until holds: () -> Bool) {
        for member in members { member.followEvent() }
        while referee.violation == nil, !holds(), let (at, event) = queue.next() {
            if at > end || hasLostWrites { break }
            (now, referee.now) = (at, at)
            clock.set(to: at)
            if now < pausesEnd, let end = endOfPause(for: event), now < end {
                queue.add(event, at: end)
            } else if take(event) {
                events += 1
            }
            for member in members { member.followEvent() }
        }
    }

    private func endOfPause(for event: Event) -> Moment? {
        guard let place = event.target(in: self) else { return nil }
        if case .message = event { return members[place].pausedUntil + Self.peersLag }
        return members[place].pausedUntil
    }

    /// Handles one event. Returns false when the event no longer has a receiver.
    private func take(_ event: Event) -> Bool {
        switch event {
        case .message(let message): return deliver(message)
        case .tick(let boot):
            guard let (member, running) = living(boot) else { return false }
            trace.event(now, 1, boot.member, running.replica.status.term.rawValue)
            member.tick(running)
        case .ring(let boot, let thread):
            guard let (_, running) = living(boot) else { return false }
            running.bells[thread.rawValue].ring()
        case .wake(let boot, let thread):
            guard let (member, running) = living(boot) else { return false }
            member.run(thread, running)
            trace.event(now, 3, boot.member, running.published.rawValue << 4 | UInt64(thread.rawValue))
        case .written(let boot):
            guard let (member, running) = living(boot) else { return false }
            trace.event(now, 2, boot.member, running.synced?.rawValue ?? 0)
            member.finishWrite(running)
        case .flush(let boot):
            guard let (member, running) = living(boot) else { return false }
            trace.event(now, 4, boot.member, UInt64(running.keyspace.currentRevision))
            if let next = running.nextFlush, next <= now { member.stepFlush(running) }
        case .transfer(let connection): connection.transfer()
        default: return takeRare(event)
        }
        return true
    }

    private func takeRare(_ event: Event) -> Bool {
        switch event {
        case .snapshotDrafted(let boot):
            guard let (member, running) = living(boot) else { return false }
            trace.event(now, 14, boot.member, 0)
            member.advanceDraft(running)
        case .expire(let boot, let term, let entry):
            guard let (member, running) = living(boot) else { return false }
            trace.event(now, 13, boot.member, entry.tag)
            member.tell(.proposeWhileLeading(term, [entry]), in: running)
        case .worked(let boot, let answer):
            guard let (_, running) = living(boot) else { return false }
            running.switchboard.tellLoops(answer)
        case .archive(let boot):
            guard let (member, running) = living(boot) else { return false }
            member.writeArchive(running)
        case .snapshotArrives(let stream): return deliver(stream)
        case .snapshotSent(let boot, let to, let hasArrived):
            guard let (_, running) = living(boot) else { return false }
            trace.event(now, 8, boot.member, hasArrived ? 1 : 0)
            running.switchboard.snapshotSent(to: to, hasArrived: hasArrived)
        case .callEnds(let call): return call.finish()
        case .carelessClientActs(let client): carelessClients[client].act(in: self)
        case .scriptedClientActs(let client): client.act()
        case .clientActs(let client): return clients[client].act(in: self)
        case .clientLooks(let client): return clients[client].look(in: self)
        case .watcherActs(let watcher): return watchers[watcher].act(in: self)
        default: return takeOutside(event)
        }
        return true
    }

    /// Handles the faults and the phases of the run.
    private func takeOutside(_ event: Event) -> Bool {
        switch event {
        case .torment: if let ageing { ageing.act(on: self) } else { tormentor.act(on: self) }
        case .damage: damage.act(on: self)
        case .chase(let turn):
            guard turn == chase?.turn else { return false }
            chase?.act(on: self)
        case .operatorActs: operating.act(on: self)
        case .administratorActs: administrator?.act()
        case .leave(let boot):
            guard let (member, _) = living(boot) else { return false }
            operating.retire(member)
        case .stop(let boot, let rest):
            guard let (member, _) = living(boot) else { return false }
            member.die(.stopped)
            queue.add(.start(member: member.place), at: now + rest)
        case .crash(let boot):
            guard let (member, _) = living(boot) else { return false }
            member.die(.powerless)
            startLater(member)
        case .start(let place):
            let member = members[place]
            if member.running != nil || !member.mayStart { return false }
            trace.event(now, 9, place, UInt64(member.boots))
            if !member.start() { startLater(member) }
        case .leaderHangs:
            hungLeader.begin(self)
            queue.add(.leaderHung, at: now + (HungLeaderChecker.time - 1))
        case .leaderHung: if let verdict = hungLeader.verdict(self) { referee.fail(verdict) }
        case .phase(let phase): enter(phase)
        default:
            fatalError("An event was handled here that another function should have handled before.")
        }
        return true
    }

    private func living(_ boot: BootID) -> (Member, Running)? {
        let member = members[boot.member]
        return member.lives(boot).map { (member, $0) }
    }

    private func enter(_ phase: Phase) {
        self.phase = phase
        note("phase \(phase)")
        switch phase {
        case .beginning: break
        case .wild:
            if scenario.liveness?.isAutomatic == true { for member in members { member.isAutomatic = true } }
            queue.add(.torment, at: now)
            queue.add(.chase(turn: 0), at: now)
            if scenario.damageInterval > 0 { queue.add(.damage, at: now + 300_000) }
            if scenario.changeInterval > 0 { queue.add(.operatorActs, at: now + 500_000) }
        case .divided: division = scenario.liveness.map { Division($0, in: self) }
        case .calm:
            endFaults()
            if scenario.hangsLeader { queue.add(.leaderHangs, at: now + 7_000_000) }
        case .quiet:
            operating.startAdded(self)
            operating.retireRemoved(self)
            queue.add(.phase(.returning), at: now + 2_000_000)
        case .returning:
            operating.retireRemoved(self)
            steadiness.begin(self)
            queue.add(.phase(.returned), at: now + 4 * scenario.electionTimeout)
        case .returned:
            operating.retireRemoved(self)
            network.heal()
        }
    }

    func startLater(_ member: Member) {
        let isQuick = phase.isCalm || chance.happens(400)
        let delay = isQuick ? chance.between(1_000, 100_000) : chance.between(100_000, 3_000_000)
        queue.add(.start(member: member.place), at: now + delay)
    }
}
