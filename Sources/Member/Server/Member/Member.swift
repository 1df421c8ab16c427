import Backend
import DaemonConfiguration
import Drivers
import HTTP
import Invariants
import Journal
import Logging
import MVCC
import MemberCore
import Net
import Pacing
import Peers
import Raft
import Replication
import Services
import Store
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
    let progress: HealingProgress
    let diskFacts: DiskFacts
    let configuration: ServerConfiguration
    let directory: DataDirectory
    private let loopCount: Int
    private let sockets: Sockets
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
        proof: BootstrapProof? = nil, rootPassword: RootPassword? = nil
    ) throws {
        self.configuration = configuration
        self.sockets = sockets
        self.security = security
        self.proof = proof
        self.rootPassword = rootPassword
        self.directory = directory
        self.loopCount = loopCount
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
        links = try MemberLinks(
            store: store, pacer: pacer, loopCount: loopCount,
            flushing: FlushPolicy(
                interval: configuration.storage.batchInterval, limit: configuration.storage.batchLimit),
            requestTimeout: configuration.requestTimeout)
        diskFacts = DiskFacts(
            configuration, directory: directory, sizes: links.sizes, logger: log.logger)
        progress = HealingProgress(
            isHealing: booted.isHealing, directory: directory, membership: store.membership, links: links,
            telemetry: telemetry)
        scrubber = try ScrubThread(
            directory: directory, environment: booted.environment, configuration: configuration,
            membership: store.membership, links: links, telemetry: telemetry)
        archive = try ArchiveLink.start(
            configuration, directory: directory, store: store, state: booted.state, logged: booted.lastLogged,
            telemetry: telemetry, threads: threads, links: links)
    }

    private var localID: MemberID { store.membership.localID }
    private var volume: Volume {
        Volume(directory, on: links.disk, configuration.volumeLimits, logger: telemetry.logger)
    }

    /// Starts the event loops, which serve metrics at once, and clients once they are told `.serve`.
    func startLoops(budget: ConnectionBudget) throws(NetError) {
        let feed = MemberFeed(configuration: configuration, store: store, links: links, telemetry: telemetry)
        telemetry.registry.beforeText { [progress] in
            feed.update()
            progress.updateMetrics()
        }
        let setup = LoopSetup(
            configuration: configuration, store: store, links: links, telemetry: telemetry,
            security: security, sockets: sockets, budget: budget,
            healing: progress.isUnderWay ? progress : nil,
            spool: SpoolFiles(
                in: directory.snapshots, on: links.cachedDisk, status: links.status, logger: telemetry.logger)
        )
        try threads.start("paging") { [store, links, locksPages = configuration.storage.memoryLock] in
            links.paging.run(
                store.keyspace.environment, pacer: links.backlogs.pacer, activity: links.status.paging,
                locksPages: locksPages)
        }
        for index in 0..<loopCount { try threads.start("loop-\(index)") { setup.runLoop(index) } }
    }

    /// Starts every thread but the event loops. `published` is called, on a thread of its own, when the
    /// member may serve clients.
    ///
    /// `budget` limits all connections together.
    func start(
        _ booted: consuming Boot, budget: ConnectionBudget, healing: Healing? = nil,
        published: @escaping @Sendable () -> Void
    ) throws {
        let founders = booted.founders.map { PeerAddress(id: $0.id, urls: $0.peerURLs) }
        try startPeers(
            supervision(booted.start, healing, published), founders: founders, forcedOut: booted.forcedOut,
            budget: budget)
        let settings = settings(lastSnapshot: booted.lastSnapshot)
        let replica = try Replica(settings.replica, start: booted.start)
        let state = booted.state
        let (environment, newestFile, foundation) = (booted.environment, booted.newestFile, booted.foundation)
        let fail = FailureEnd(booted.start, store.membership, configuration, telemetry.fatal, healing)
        try startCatchUp(booted.metadata)
        let journaler = OwnershipTransfer(journaler(of: booted.intoLog()))
        let replicaWorker = SharedWorker(
            ReplicaDriver(
                ReplicaWorker(
                    settings, replica: replica, lessor: store.lessor,
                    status: links.status, pacer: links.backlogs.pacer, logger: telemetry.logger,
                    lateHeartbeats: telemetry.metrics.proposals.heartbeatSendFailures, at: .now()),
                switchboard: links.switchboard, fail: { fail($0) }))
        try threads.start("journal") { [links] in
            var driver = JournalDriver(journaler.take(), switchboard: links.switchboard, guests: links.guests)
            do throws(MemberFailure) { try driver.run() } catch { fail(error) }
        }
        let applyWorker = try startApplying(settings, state: state, environment: environment, fail: fail)
        links.guests.connect(GuestTurns.Workers(replica: replicaWorker, apply: applyWorker))
        let snapshots = SnapshotDirectory(
            directory.snapshots, disk: MeasuringDisk(snapshots: telemetry.metrics.snapshots, over: links.disk)
        )
        try threads.start("snapshot") { [store, links, telemetry, directoryWatch, volume] in
            var worker = SnapshotWorker(
                directory: snapshots, checkpoint: settings.replica.lastSnapshot, newest: newestFile,
                snapshotsMax: volume.limits.snapshotsMax,
                watch: VolumeWatch(volume, backlogs: links.backlogs, settings, foundation: foundation),
                logger: telemetry.logger)
            worker.history = { store.membership.history }
            var thread = SnapshotThread(
                worker, in: directoryWatch, links: links, metrics: telemetry.metrics.snapshots)
            thread.run()
        }
        try startWorkers()
        try threads.start("scrub") { [scrubber] in scrubber.run() }
        try threads.start("replica") { [bell = links.switchboard.replicaBell] in
            ReplicaDriver.run(replicaWorker, bell: bell, tickInterval: settings.heartbeatInterval)
        }
        try startRenewal()
        if let tracer = telemetry.tracer {
            try threads.start("traces") { [telemetry] in tracer.export(telemetry.logger) }
        }
    }

    private func startCatchUp(_ metadata: LogMetadata) throws {
        try threads.start("catch-up") { [directory, links, telemetry] in
            let worker = CatchUpWorker(
                directory: directory.wal, metadata: metadata, disk: links.disk, logger: telemetry.logger)
            var driver = CatchUpDriver(worker, switchboard: links.switchboard)
            driver.run()
        }
    }

    private func journaler(of log: consuming DurableLog) -> Journaler {
        var journaler = Journaler(
            log: log, walsMax: Int(configuration.consensus.walsMax),
            written: telemetry.metrics.disk.walWriteBytes)
        journaler.keep(within: volume, links.backlogs)
        if let archive { journaler.archiveClaims = { archive.claims } }
        guard configuration.mayHeal else { return journaler }
        journaler.closed = { [directory, store] identity, promises in
            guard store.membership.members.canSpare(identity.memberID) else { return }
            // Without the file the next start is like one after a crash.
            try? PromiseFile(.stopped, in: directory, on: SystemDisk()).write(identity, promises)
        }
        return journaler
    }

    /// Starts the threads that do slow work for the event loops.
    private func startWorkers() throws {
        try threads.start("maintenance") { [store, directory, links, telemetry] in
            var thread = MaintenanceThread(
                keyspace: store.keyspace, directory: directory, on: links.cachedDisk,
                switchboard: links.switchboard, metrics: telemetry.metrics)
            thread.run()
        }
        for (name, queue) in links.switchboard.pools {
            for index in queue.bells.indices {
                try threads.start("\(name)-\(index)") { [links] in
                    PoolThread(index: index, of: queue, switchboard: links.switchboard).run()
                }
            }
        }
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

    private func supervision(
        _ start: Node.Start, _ healing: Healing?, _ published: @escaping @Sendable () -> Void
    ) -> SupervisorDriver.Start {
        let isBootstrapped = if case .bootstrap = start { true } else { false }
        let keptState = healing?.hasKeptState == true ? healing : nil
        links.status.isStateUnproved = keptState != nil
        if configuration.mayHeal { healing?.isCovered.set { [self] in isCovered } }
        return SupervisorDriver.Start(
            disk: diskFacts, progress: progress, isBootstrapped: isBootstrapped, proof: proof,
            rootPassword: rootPassword, keptState: keptState
        ) { [threads, telemetry] in
            do { try threads.start("ready", published) } catch { telemetry.fatal("\(error)") }
        }
    }

    /// Probes the peers as a start would that has to give the database up.
    private var isCovered: Bool {
        let (members, index) = (store.membership.members, links.status.appliedIndex)
        guard members.canSpare(localID), !progress.isUnderWay else { return false }
        let responses = PeerReport.ask(
            members.filter { $0.id != localID }.flatMap(\.peerURLs), .plain,
            security: security.calling?.identity,
            within: PeerReport.timeout + configuration.latencyAllowance * 2)
        let reports = PeerReports(responses, for: Provenance(store.membership, last: nil))
        return HealingStart.isCovered(localID, through: index, among: members, reports)
    }

    /// Starts the thread that serves the peer port, and drives the supervisor.
    private func startPeers(
        _ supervision: SupervisorDriver.Start, founders: [PeerAddress], forcedOut: Set<MemberID>,
        budget: ConnectionBudget
    ) throws {
        try threads.start("peers") { [self] in
            do {
                try PeersThread(
                    configuration: configuration, telemetry: telemetry, security: security,
                    supervision: supervision, snapshots: directory.snapshots, store: store, links: links,
                    ending: ending, sockets: sockets.peer, founders: founders, forcedOut: forcedOut,
                    budget: budget
                ).run()
            } catch {
                telemetry.fatal("the peer port cannot be served: \(error)")
            }
        }
    }

    private func settings(lastSnapshot: LogIndex) -> MemberSettings {
        let consensus = configuration.consensus
        let entryBytes = MemoryBudget.own[.entries]
        var nodeLimits = Node.Limits()
        (nodeLimits.unappliedBytesMax, nodeLimits.inflightBytesMax) = (entryBytes, entryBytes)
        nodeLimits.applyingBytesMax = max(entryBytes / 16, nodeLimits.messageBytesMax)
        let node = Node.Settings(
            id: localID, electionTicks: UInt64(consensus.electionTicks),
            isPreVoting: consensus.preVote, quietTicks: 2, seed: UInt64.random(in: .min ... .max),
            limits: nodeLimits)
        var limits = Replica.Limits(
            tick: consensus.heartbeatInterval, requestTimeout: configuration.requestTimeout)
        limits.catchUpEntries = UInt64(consensus.snapshotCatchUpEntries)
        limits.spareBytesMax = MemoryBudget.own[.appliedEntries]
        (limits.openBytesMax, limits.backlogBytesMax) = (entryBytes, entryBytes)
        limits.isLeaderFirst = configuration.features.isEnabled(.priorityRequest)
        let replica = Replica.Settings(
            node: node, snapshotCount: UInt64(consensus.snapshotCount), lastSnapshot: lastSnapshot,
            limits: limits, requestID: RequestIDs.id(in:))
        return MemberSettings(
            replica: replica, heartbeatInterval: consensus.heartbeatInterval,
            electionTimeout: consensus.electionTimeout, leaderPriority: configuration.cluster.leaderPriority)
    }

    /// Starts the threads that own the state machine and the database.
    private func startApplying(
        _ settings: MemberSettings, state: StoredState, environment: Environment, fail: FailureEnd
    ) throws -> SharedWorker<ApplyDriver> {
        let pause = configuration.compaction.sleepInterval
        let flusher = OwnershipTransfer(
            Flusher(
                store.keyspace, compactionBatch: configuration.compaction.batchLimit,
                clock: { MonotonicTime.now().nanoseconds }))
        try threads.start("flush") { [links, telemetry, volume] in
            let worker = FlushWorker(
                flusher.take(), backlogs: links.backlogs, demand: links.switchboard.flushDemand,
                slicePause: pause)
            FlushThread(worker, on: volume, links: links, telemetry: telemetry).run()
        }
        let free = (environment.sizeOnDisk - environment.defragmentedSize).bytes
        let threshold = Int64(clamping: configuration.storage.bootstrapDefragThresholdMegabytes)
        if threshold > 0, free >> 20 >= threshold {
            // No call waits for the request id 0.
            links.switchboard.deliver(.defragment(id: 0), to: links.switchboard.flush)
        }
        let machine = StateMachine(
            store, state, boot: links.boot,
            compacted: { [links] revision in links.switchboard.tellLoops(.compacted(through: revision)) })
        let metrics = ApplyMetrics(
            telemetry.metrics, telemetry.applied,
            warningDuration: configuration.diagnostics.warningApplyDuration,
            logger: telemetry.logger, switchboard: links.switchboard)
        let log = StateLog(localID: localID, clusterID: store.membership.clusterID, logger: telemetry.logger)
        let applyLog = ApplyLog(status: links.status, metrics: metrics, log: log, archive: archive)
        let worker = SharedWorker(
            ApplyDriver(
                ApplyWorker(
                    settings, machine: machine, status: links.status, backlogs: links.backlogs,
                    snapshots: SnapshotDirectory(directory.snapshots, disk: SystemDisk(sparesCache: true)),
                    loaded: links.loadedSnapshot),
                switchboard: links.switchboard, observer: applyLog, fail: { fail($0) }))
        try threads.start("apply") { [links] in ApplyDriver.run(worker, links.switchboard, links.backlogs) }
        return worker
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
        links.paging.stop()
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
