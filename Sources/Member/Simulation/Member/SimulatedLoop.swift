import HTTP
import MVCC
import Net
import Pacing
import Raft
import Replication
import RunningMember
import Scheduling
import Services
import Store
import Wire

/// The event loop of a member: the daemon's `LoopDriver`, and sessions without sockets.
final class SimulatedLoop {
    let services: LoopServices
    let scheduler: Scheduler
    let spool: SimulatedSpoolSpace
    let records: SimulatedRecordCache
    var connections: [ClientConnection] = []
    private unowned let member: Member
    private let boot: BootID
    private let engine: EngineLink
    private let driver: LoopDriver
    private let switchboard: Switchboard
    /// The last timer for which a pass was planned.
    private var plannedTimer: MonotonicTime?
    /// The microseconds since the last tick of the services.
    private var sinceTick: UInt64 = 0
    /// The connection over which renewals are forwarded.
    private var toLeader: ClientConnection?

    private static let tickInterval = UInt64(MemberSettings.expiryInterval.saturatedNanoseconds / 1000)

    init(_ recorder: Recorder, _ boot: BootID, _ links: MemberLinks) {
        let member = recorder.member
        (self.member, self.boot, engine, switchboard) = (member, boot, links.engine, links.switchboard)
        var context = links.servicesContext(member.cluster.serving.limits, metrics: CallMetrics(loops: 1))
        spool = SimulatedSpoolSpace(capacity: member.cluster.serving.spoolBytes, status: links.status)
        context.spoolSpace = spool

        records = recorder.records
        services = LoopServices(
            context: context, index: 0, reader: links.store.keyspace.makeReader(cache: records))
        guard let clients = services.clients else { fatalError("The services count no clients.") }
        scheduler = clients.scheduler
        driver = LoopDriver(services, index: 0, link: engine)
    }

    private var cluster: Cluster { member.cluster }

    func wake() { switchboard.loopBells[0].ring() }

    /// Has to be called at every tick of the member. The services get no more ticks than that.
    func tick() {
        sinceTick += cluster.scenario.tick
        if sinceTick >= Self.tickInterval { wake() }
    }

    /// Reads the mailbox and the sockets, lets the services work, and writes to the sockets.
    func pass(_ running: Running) {
        let now = member.now
        if engine.status.health.unavailability == .cutOff { member.lastCutOff = cluster.now }
        records.advance()
        driver.takeMail { _ in }
        for connection in connections { connection.serveInput(at: now) }
        if sinceTick >= Self.tickInterval {
            sinceTick = 0
            connections.removeAll { !$0.isServed }
            driver.tick(at: now)
            if running.keyspace.needed.lapsedCount > 0 { cluster.count(.pinLapses) }
        }
        driver.endPass()
        cluster.service.checkBudget(of: member, self)
        for (peer, wait) in services.diskWaits { records.attribute(wait, to: peer) }
        countLongPaths()
        // The daemon's loop has a timer for the end of a pause.
        if scheduler.isLogPaused { wake(at: now + .milliseconds(5)) }
        for connection in connections where connection.isServed {
            connection.serveOutput()
            if connection.needsPass { wake() }
            if let timer = connection.timer { wake(at: timer) }
        }
    }

    private func countLongPaths() {
        let waiting = scheduler.waiting
        if waiting[.shortAnswers] > 0 { cluster.count(.shortAnswerWaitsForMemory) }
        if scheduler.held[.smallEvents] > 0 { cluster.count(.eventPassesFullBudget) }
        if waiting[.answers] > 0 { cluster.count(.answerWaitsForMemory) }
        if waiting[.largeRequests] > 0 { cluster.count(.requestWaitsForMemory) }
        if waiting[.log] > 0 { cluster.count(.entryWaitsForTheLog) }
        if waiting[.time] > 0 { cluster.count(.taskOutlastsItsPass) }
        if spool.byteCount > 0 { cluster.count(.answerIsSpooled) }
        if services.watchHub.isSendingSlices { cluster.count(.eventIsSentInSlices) }
        if services.watchHub.isSendingParts { cluster.count(.revisionIsSentInParts) }
    }

    /// A timer that is far away is looked at again by the pass of a tick.
    private func wake(at time: MonotonicTime) {
        let delay = UInt64(max(0, time.nanoseconds - member.now.nanoseconds)) / 1000
        guard delay < Self.tickInterval, plannedTimer.map({ $0 <= member.now || time < $0 }) ?? true else {
            return
        }
        plannedTimer = time
        // The member's clock may be slow.
        member.plan(.ring(boot, .loop), in: delay + delay / 32 + 2)
    }

    /// Plays the threads of a pool. Each piece of work takes its own time.
    func work(off pool: WorkPool) {
        while let (ids, work) = pool.next(at: member.now) {
            let (result, time) = (work.map(perform) ?? .overdue, member.chance.skewed(10, 20_000))
            for id in ids { member.plan(.worked(boot, .worked(id, result)), in: time) }
        }
    }

    private func perform(_ work: SlowWork) -> SlowResult {
        let result = work.perform()
        if result == .done { cluster.count(.requestIsCheckedElsewhere) }
        if case .hash(let password, _) = work, case .hashed(let hash) = result {
            cluster.referee.access.passwords[hash.base64] = password
        }
        return result
    }

    /// The daemon asks at the peer port of the leader. That is not simulated, so this is a client's call.
    func forward(_ id: UInt64, lease: Int64) {
        let leader = engine.status.leader.flatMap(cluster.member)
        if toLeader?.member !== leader || toLeader?.isOpen != true {
            toLeader?.close()
            toLeader = leader.flatMap { ClientConnection(to: $0, from: "10.0.0.\(member.address + 1)") }
        }
        guard let toLeader, cluster.network.reaches(from: member.place, to: toLeader.member.place) else {
            return member.plan(.worked(boot, .leaderAnswered(id, .failed(.timedOut))), in: 100_000)
        }
        Call(.keepAlive(lease: lease), by: "member \(member.place)", in: cluster).send(over: toLeader) {
            [weak self] answer in
            let result: LeaderAnswer =
                if case .renewed(let ttl) = answer { .renewed(ttl: ttl) } else { .failed(.timedOut) }
            self?.switchboard.tellLoops(.leaderAnswered(id, result))
        }
    }

    func breakConnections() {
        for connection in exchange(&connections, with: []) { connection.endServer() }
        wake()
    }

    /// Ends all calls without a word to their clients, so that nothing keeps the database open.
    func end() {
        breakConnections()
        toLeader?.close()
        services.shutdown()
        while services.endOfPass() {}
        // Sessions that were held back are let go at the first tick at which nothing of theirs waits.
        services.tick(now: member.now)
        // A job that waits may hold the services, and they hold its pool.
        while switchboard.jobs.next(at: member.now) != nil {}
    }
}
