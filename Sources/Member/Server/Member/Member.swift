import Backend
import DaemonConfiguration
import HTTP
import Invariants
import Journal
import Logging
import MVCC
import Net
import Pacing
import Peers
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import Supervision
import Synchronization
import Telemetry

/// Starts and stops the threads of one member, and gives each of them the parts that it uses.
///
/// Starting order: the event loops, which take no client yet; the threads for peers, journal, apply, flush,
/// snapshot, maintenance and passwords; the replica, which takes part in elections. Stopping order: first the
/// leadership is given away. Then the event loops end, so that no more requests arrive; then replica,
/// snapshot and peers; then the journal; last apply and flush, so that everything applied is in the database.
final class Member: Sendable {
    let store: MemberStore
    let links: MemberLinks
    let telemetry: MemberTelemetry
    let ending: Ending
    let directoryWatch: DirectoryWatch
    let diskFacts: DiskFacts
    let configuration: ServerConfiguration
    let directory: DataDirectory
    let sockets: Sockets
    let paging: PagingThread
    private let healing: HealingThread?
    let security: MemberSecurity
    private let tokenKeys: TokenKeys?
    private let endOfRenewal: Renewal.StopSignal
    private let scrubber: ScrubThread
    private let proof: BootstrapProof?
    private let rootPassword: RootPassword?
    private let threads = MemberThreads()
    private let archive: ArchiveLink?

    /// Takes over the state that `Booter` has read. Starts no thread but those of the archive.
    init(
        configuration: ServerConfiguration, directory: DataDirectory, booted: borrowing Boot, pacer: Pacer,
        loopCount: Int, log: DaemonLog, registry: MetricsRegistry, metrics: ServerMetrics,
        sockets: Sockets = Sockets(), security: MemberSecurity = MemberSecurity(),
        healing: HealingThread? = nil, proof: BootstrapProof? = nil, rootPassword: RootPassword? = nil
    ) throws {
        self.configuration = configuration
        self.sockets = sockets
        self.security = security
        self.proof = proof
        self.rootPassword = rootPassword
        self.directory = directory
        self.healing = healing
        telemetry = try MemberTelemetry(
            configuration, loopCount: loopCount, log: log, registry: registry, metrics: metrics)
        directoryWatch = try DirectoryWatch(directory)
        ending = Ending(logger: log.logger)
        let option = try TokenOption(configuration.security.authToken)
        let tokens = try option.makeProvider(simpleTTL: configuration.security.authTokenTTL)
        tokenKeys = TokenKeys(option, tokens)
        endOfRenewal = try Renewal.StopSignal()
        let minimumTTL = Lessor.minimumTTL(
            electionTicks: configuration.consensus.electionTicks,
            heartbeatMilliseconds: Int(configuration.consensus.heartbeatInterval / .milliseconds(1)))
        store = try MemberStore(
            booted.keyspace, booted.state, localID: booted.metadata.memberID,
            clusterID: booted.metadata.clusterID, minimumTTL: minimumTTL, tokens: tokens)
        let fail = FailureEnd(
            booted.start, in: directory, store.membership, configuration, log.fatal, healing)
        let disk = SystemDisk(pacer: pacer, sparesCache: true)
        links = try MemberLinks(
            configuration.settings(
                of: booted.metadata.memberID, loopCount: loopCount, lastSnapshot: booted.lastSnapshot), store,
            on: Volume(directory, on: disk, configuration.volumeLimits, logger: log.logger),
            isHealing: booted.isHealing,
            pacer: pacer,
            boot: RequestIDs.Boot(member: booted.metadata.memberID, microseconds: WallTime.microseconds()),
            in: Surroundings(
                now: { .now() },
                isDatabaseCold: { [keyspace = store.keyspace] in keyspace.environment.cache.isCold },
                fail: { fail($0) }, logger: log.logger, metrics: metrics))
        diskFacts = DiskFacts(configuration, directory: directory, sizes: links.sizes, logger: log.logger)
        paging = try PagingThread()
        scrubber = try ScrubThread(every: configuration.diagnostics.scrubInterval, links)
        archive = try ArchiveLink.start(
            configuration, directory: directory, store: store, state: booted.state, logged: booted.lastLogged,
            telemetry: telemetry, threads: threads, links: links)
    }

    private var localID: MemberID { store.membership.localID }
    private var loopCount: Int { links.settings.loopCount }

    /// Starts the event loops, which serve metrics at once, and clients once they are told `.serve`.
    func startLoops(budget: ConnectionBudget) throws(NetError) {
        let feed = MemberFeed(configuration: configuration, store: store, links: links, telemetry: telemetry)
        let updateHealing = links.showHealing(in: telemetry.registry)
        telemetry.registry.beforeText {
            feed.update()
            updateHealing()
        }
        let setup = LoopSetup(self, budget: budget)
        try threads.start("paging") { [store, links, paging, locksPages = configuration.storage.memoryLock] in
            paging.run(
                store.keyspace.environment, pacer: links.backlogs.pacer, activity: links.status.paging,
                locksPages: locksPages)
        }
        for index in 0..<loopCount { try threads.start("loop-\(index)") { setup.runLoop(index) } }
    }

    /// Starts every thread but the event loops. `published` is called, on a thread of its own, when the
    /// member may serve clients.
    ///
    /// `budget` limits all connections together.
    func start(_ booted: consuming Boot, budget: ConnectionBudget, published: @escaping @Sendable () -> Void)
        throws
    {
        let links = links
        try startPeers(booted, budget: budget, published: published)
        try startWorkers(booted)
        let workers = links.connect(
            try Replica(links.settings.replica, start: booted.start), applyDriver(booted.state))
        let log = OwnershipTransfer(booted.intoLog())
        try threads.start("journal") { [archive] in
            var driver = JournalDriver(log.take(), links) { archive?.claims ?? [] }
            driver.run()
        }
        try threads.start("apply") { ApplyDriver.run(workers.apply, links.switchboard, links.backlogs) }
        try threads.start("scrub") { [scrubber] in scrubber.run() }
        try threads.start("replica") {
            ReplicaDriver.run(
                workers.replica, bell: links.switchboard.replicaBell,
                tickInterval: links.settings.heartbeatInterval)
        }
        try startRenewal()
        if let tracer = telemetry.tracer { try threads.start("traces") { tracer.export(links.logger) } }
    }

    /// Starts the threads that work beside the path of a write.
    private func startWorkers(_ booted: borrowing Boot) throws {
        let (links, environment) = (links, booted.environment)
        try threads.start("catch-up") { [metadata = booted.metadata] in
            var driver = CatchUpDriver(metadata, links)
            driver.run()
        }
        try threads.start("flush") { FlushDriver(links).run() }
        let free = (environment.sizeOnDisk - environment.defragmentedSize).bytes
        let threshold = Int64(clamping: configuration.storage.bootstrapDefragThresholdMegabytes)
        if threshold > 0, free >> 20 >= threshold {
            // No call waits for the request id 0.
            links.switchboard.deliver(.defragment(id: 0), to: links.switchboard.flush)
        }
        let (newest, foundation) = (booted.newestFile, booted.foundation)
        let snapshots = SnapshotDirectory(
            directory.snapshots,
            disk: MeasuringDisk(snapshots: links.metrics.snapshots, over: links.volume.disk))
        try threads.start("snapshot") { [directoryWatch] in
            SnapshotDriver(links, into: snapshots, newest: newest, foundation: foundation) {
                directoryWatch.lostFolder != nil
            }.run()
        }
        try threads.start("maintenance") {
            var thread = MaintenanceThread(links)
            thread.run()
        }
        for (name, queue) in links.switchboard.pools {
            for index in queue.bells.indices {
                try threads.start("\(name)-\(index)") { queue.run(index, links.switchboard) }
            }
        }
    }

    private func applyDriver(_ state: StoredState) -> sending ApplyDriver {
        let metrics = ApplyMetrics(
            telemetry.metrics, telemetry.applied,
            warningDuration: configuration.diagnostics.warningApplyDuration,
            logger: telemetry.logger, switchboard: links.switchboard)
        let log = StateLog(localID: localID, clusterID: store.membership.clusterID, logger: telemetry.logger)
        return ApplyDriver(
            links.makeMachine(state), links,
            snapshots: SnapshotDirectory(directory.snapshots, disk: SystemDisk(sparesCache: true)),
            observer: ApplyLog(status: links.status, metrics: metrics, log: log, archive: archive))
    }

    private func startRenewal() throws {
        let renewal = Renewal(
            security, tokens: tokenKeys, stop: endOfRenewal, metrics: telemetry.metrics,
            logger: telemetry.logger)
        guard renewal.isNeeded else { return }
        try threads.start("renewal") {
            var renewal = renewal
            renewal.run()
        }
    }

    /// Probes the peers as a start would that has to give the database up.
    private var isCovered: Bool {
        let (members, index) = (store.membership.members, links.status.appliedIndex)
        guard members.canSpare(localID), links.status.health.fault != .healing else { return false }
        let responses = PeerReport.ask(
            members.filter { $0.id != localID }.flatMap(\.peerURLs), .plain,
            security: security.calling?.identity,
            within: PeerReport.timeout + configuration.latencyAllowance * 2)
        let reports = PeerReports(
            responses, for: Provenance(store.membership, history: store.membership.history))
        return HealingStart.isCovered(localID, through: index, among: members, reports)
    }

    /// Starts the thread that serves the peer port, and drives the supervisor.
    private func startPeers(
        _ booted: borrowing Boot, budget: ConnectionBudget, published: @escaping @Sendable () -> Void
    ) throws {
        if configuration.mayHeal { healing?.isCovered.set { [self] in isCovered } }
        let isBootstrapped = if case .bootstrap = booted.start { true } else { false }
        let supervision = DaemonSupervision.Start(
            disk: diskFacts, isBootstrapped: isBootstrapped, proof: proof, rootPassword: rootPassword,
            healing: healing
        ) { [threads, telemetry] in
            do { try threads.start("ready", published) } catch { telemetry.fatal("\(error)") }
        }
        let founders = booted.founders.map { PeerAddress(id: $0.id, urls: $0.peerURLs) }
        let forcedOut = booted.forcedOut
        try threads.start("peers") { [self] in
            do {
                try PeersThread(
                    configuration: configuration, telemetry: telemetry, security: security,
                    supervision: supervision, links: links, ending: ending, sockets: sockets.peer,
                    founders: founders, forcedOut: forcedOut,
                    budget: budget
                ).run()
            } catch {
                telemetry.fatal("the peer port cannot be served: \(error)")
            }
        }
    }

    /// Hands the leadership over, so that the others do not have to notice that the leader is gone.
    private func handLeadershipOn() {
        let voters = store.membership.members.filter { !$0.isLearner && $0.id != localID }.map(\.id)
        // A member with a new address calls this one before its name leads there. Messages go both ways then.
        func leadsAnybody() -> Bool {
            let (active, programs) = (links.engine.activePeers, links.engine.peerPrograms)
            return links.status.standing.leader == localID
                && voters.contains { active[$0] != nil || (programs[$0] ?? nil) != nil }
        }
        guard leadsAnybody(), !ending.isRemoved, let bell = try? Doorbell() else { return }
        links.engine.handOver(among: voters)
        let deadline = MonotonicTime.now() + configuration.consensus.electionTimeout * Node.searchTimeouts
        while leadsAnybody(), MonotonicTime.now() < deadline { bell.wait(timeout: .milliseconds(5)) }
    }

    /// Lets requests in flight finish, writes everything to the disk, and joins all threads.
    func stop() {
        handLeadershipOn()
        links.switchboard.tellLoops(.drain)
        for index in 0..<loopCount { threads.join("loop-\(index)") }
        // A connection that has outlasted its loop still refers to the sockets, so they are closed here.
        for port in sockets.client + sockets.web + sockets.metrics { port.socket.close() }
        telemetry.tracer?.stop()
        links.switchboard.deliver(.stop, to: links.switchboard.replica)
        links.switchboard.deliver(.stop, to: links.switchboard.maintenance)
        links.switchboard.deliver(.stop, to: links.switchboard.snapshot)
        endOfRenewal.send()
        scrubber.stop()
        paging.stop()
        for pool in links.switchboard.pools { pool.queue.stop() }
        for name in ["replica", "maintenance", "scrub", "paging", "snapshot", "renewal"] {
            threads.join(name)
        }
        links.switchboard.deliver(.stop, to: links.switchboard.peers)
        threads.join("peers")
        for port in sockets.peer { port.socket.close() }
        threads.join("ready")
        links.switchboard.deliver(.stop, to: links.switchboard.catchUp)
        threads.join("catch-up")
        for (name, queue) in links.switchboard.pools {
            for index in queue.bells.indices { threads.join("\(name)-\(index)") }
        }
        links.switchboard.deliver(.stop, to: links.switchboard.journal)
        threads.join("journal")
        links.status.walClosed()
        links.backlogs.lift()
        links.switchboard.deliver(.stop, to: links.switchboard.apply)
        threads.join("apply")
        links.switchboard.deliver(.stop, to: links.switchboard.flush)
        threads.join("flush")
        archive?.stop()
        threads.join("archive-base")
        telemetry.audit?.flush()
        threads.join("traces")
    }
}
