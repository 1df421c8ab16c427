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

/// Makes the parts of one member, and runs its threads in the order of the `MemberAssembly`.
final class Member: Sendable {
    let store: MemberStore
    let links: MemberLinks
    let telemetry: MemberTelemetry
    let ending: Ending
    let diskFacts: DiskFacts
    let configuration: ServerConfiguration
    let directory: DataDirectory
    let sockets: Sockets
    let paging: PagingThread
    private let healing: HealingThread?
    let security: MemberSecurity
    private let tokenKeys: TokenKeys?
    let endOfRenewal: Renewal.StopSignal
    let scrubber: ScrubThread
    private let proof: BootstrapProof?
    private let rootPassword: RootPassword?
    let threads = MemberThreads()
    let archive: ArchiveLink?
    /// Set between `start` and `stop`.
    private let running = Mutex<KernelRunner?>(nil)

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
        let disk = SystemDisk(pacer: pacer, sparesCache: true)
        let volume = Volume(directory, on: disk, configuration.volumeLimits, logger: log.logger)
        let policy = FailurePolicy(
            after: booted.start, store.membership, on: volume, mayHeal: configuration.mayHeal)
        let fail = FailureEnd(policy, of: booted.metadata.memberID, configuration, log.fatal, healing)
        links = try MemberLinks(
            configuration.settings(
                of: booted.metadata.memberID, loopCount: loopCount, lastSnapshot: booted.lastSnapshot), store,
            on: volume, after: booted, pacer: pacer,
            boot: RequestIDs.Boot(member: booted.metadata.memberID, microseconds: WallTime.microseconds()),
            in: Surroundings(
                now: { .now() }, timeOfDay: { Int64(WallTime.microseconds()) },
                isDatabaseCold: { [keyspace = store.keyspace] in keyspace.environment.cache.isCold },
                fail: { fail($0) }, logger: log.logger, metrics: metrics))
        diskFacts = DiskFacts(configuration, directory: directory, sizes: links.sizes, logger: log.logger)
        paging = try PagingThread()
        scrubber = try ScrubThread(every: configuration.diagnostics.scrubInterval, links)
        archive = try ArchiveLink.start(
            configuration, directory: directory, store: store, booted: booted,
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
        let free = (booted.environment.sizeOnDisk - booted.environment.defragmentedSize).bytes
        let threshold = Int64(clamping: configuration.storage.bootstrapDefragThresholdMegabytes)
        if threshold > 0, free >> 20 >= threshold {
            // No call waits for the request id 0.
            links.switchboard.deliver(.defragment(id: 0), to: links.switchboard.flush)
        }
        let runPeers = peersThread(booted, budget: budget, published: published)
        let apply = applyDriver(booted.state)
        let assembly = try MemberAssembly(booted, links, apply: apply)
        let runner = KernelRunner(member: self, assembly: assembly, runPeers: runPeers)
        running.withLock { $0 = runner }
        try assembly.start(on: runner)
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

    func startRenewal() throws {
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

    /// Returns the body of the thread that serves the peer port, and drives the supervisor.
    private func peersThread(
        _ booted: borrowing Boot, budget: ConnectionBudget, published: @escaping @Sendable () -> Void
    ) -> @Sendable () -> Void {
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
        return { [self] in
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
        running.withLock { $0.take() }?.stop()
        telemetry.audit?.flush()
        threads.join("traces")
    }
}
