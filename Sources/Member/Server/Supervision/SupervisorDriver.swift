import Backend
import DaemonConfiguration
import Drivers
import EtcdAPI
import HTTP
import Journal
import Logging
import MVCC
import MemberCore
import Net
import Peers
import Raft
import Replication
import Services
import Store
import Telemetry

/// Gives the `Supervisor` the time and the member's state, and carries its actions out. Belongs to the peers
/// thread.
///
/// Each change passes the checks of `member add`, `member remove` or `member promote`, whatever
/// --strict-reconfig-check says.
final class SupervisorDriver {
    /// What the start of a member hands to its supervisor.
    struct Start: Sendable {
        let disk: DiskFacts
        let progress: HealingProgress
        let isBootstrapped: Bool
        let proof: BootstrapProof?
        let rootPassword: RootPassword?
        /// Set if the member heals with a state from before, which it may have to discard.
        let keptState: Healing?
        /// Is called once, when clients may be served. It must not block.
        let serve: @Sendable () -> Void
    }

    let requests: OwnRequests
    private var supervisor: Supervisor
    private let start: Start
    private let store: MemberStore
    private let links: MemberLinks
    private let port: PeerPort
    private let telemetry: MemberTelemetry
    private let questions: QuestionClient
    private let electionTimeout: Duration
    private let caller: [WebHeader]
    private var waits: WaitReporter
    /// The id under which the flush thread responds to a defragmentation.
    private var defragmentation: UInt64?
    /// The reason for which each learner was not promoted, as it was logged.
    private var refusals: [MemberID: String] = [:]

    init(
        _ start: Start, _ configuration: ServerConfiguration, _ store: MemberStore, _ links: MemberLinks,
        _ port: PeerPort, _ telemetry: MemberTelemetry
    ) {
        (self.start, self.store, self.links, self.port, self.telemetry) = (
            start, store, links, port, telemetry
        )
        electionTimeout = configuration.consensus.electionTimeout
        caller = PeerReport.headers(
            ofCaller: NamedPeer(configuration).urls, cluster: store.membership.clusterID)
        requests = OwnRequests(
            store, links, port, timeout: configuration.requestTimeout, rootPassword: start.rootPassword)
        questions = QuestionClient(configuration, store, links.engine, port, telemetry.logger)
        waits = WaitReporter(
            telemetry, start.progress, followsFile: !configuration.cluster.membersFile.isEmpty)
        var settings = Supervisor.Settings(
            configuration, isHealing: start.progress.isUnderWay, hasKeptState: start.keptState != nil)
        (settings.revisionSamples, settings.isBootstrapped) = (
            start.disk.revisionSamples, start.isBootstrapped
        )
        supervisor = Supervisor(settings, logger: telemetry.logger, at: .now())
    }

    private var state: MemberState {
        var state = MemberState(store, links.status)
        (state.list, state.space) = (start.disk.list, start.disk.space)
        (state.connected, state.programs) = (Set(links.engine.activePeers.keys), links.engine.peerPrograms)
        return state
    }

    private func keepLoopsOffTheDisk() {
        let (health, cache) = (links.status.health, store.keyspace.environment.cache)
        cache.isDiskStalled = health.isWALStalled
        // A loop has touched an evicted page before the hang was known. The others ask before they read now.
        if health.isLoopBlocked { cache.markCold() }
    }

    /// Ticks for as long as the loop runs.
    func tick() {
        let replaced = supervisor.toReplace
        handle(.tick)
        if supervisor.waits[.healing] != nil { start.progress.openPorts() }
        waits.report(supervisor.waits, advice: supervisor.advice)
        waits.report(absent: supervisor.absentPeers)
        store.keyspace.needed.setSpaceShort(!start.disk.space.hasRoom)
        keepLoopsOffTheDisk()
        if supervisor.toReplace != replaced {
            let metric = telemetry.metrics.member.toReplace
            metric.removeAll()
            for (id, reason) in supervisor.toReplace { metric.with(id.hex, reason.rawValue).set(1) }
        }
        port.loop.schedule(after: supervisor.pause(at: .now())) { [weak self] in self?.tick() }
    }

    func handle(_ input: Supervisor.Input) {
        var actions: [Supervisor.Action] = []
        supervisor.handle(input, state, at: .now(), into: &actions)
        links.status.set(.mistakenBootstrap, supervisor.isMistakenBootstrap)
        links.status.set(.diverged, supervisor.hasDiverged)
        for action in actions { perform(action) }
    }

    /// Has to be called when a maintenance operation that this thread has requested is finished.
    func performed(_ id: UInt64, _ result: MaintenanceResult) {
        guard id == defragmentation else { return }
        let succeeded = if case .defragmented = result { true } else { false }
        handle(.defragmented(succeeded: succeeded))
    }

    /// What this member responds to a probe.
    func report(for question: PeerReport.Question) -> PeerReport.Running {
        if question == .confirmation { handle(.asked) }
        var report = supervisor.report(state, at: .now())
        report.proof = start.proof
        report.hasRemovedAsker = store.membership.removedIDs.contains {
            question == .removal(of: LogMetadata(memberID: $0, clusterID: report.clusterID))
        }
        return report
    }

    private func perform(_ action: Supervisor.Action) {
        switch action {
        case .probe(let urls, let asksVersions, let confirmsLeader):
            let question: PeerReport.Question = confirmsLeader ? .confirmation : .plain
            port.client.reports(of: urls, question, caller: caller, withVersions: asksVersions) {
                [weak self] in
                self?.handle(.reports($0))
            }
        case .change(.promote(let id)): promote(id)
        case .change(let change): propose(change)
        case .request(let request):
            requests.propose(request) { [weak self] in self?.handle(.requested(succeeded: $0)) }
        case .ask(let question):
            questions.ask(question) { [weak self] in self?.handle(.responded(question, $0)) }
        case .defragment:
            let id = port.queries.drawID()
            defragmentation = id
            links.engine.perform(id, .defragment)
        case .save(let samples): start.disk.save(samples)
        case .handOver(let heirs): links.engine.handOver(among: heirs)
        case .askForLeadership: links.engine.transferLeadership(to: store.membership.localID)
        case .arm(let alarm): port.queries.propose(.alarm, alarm.activation)
        case .disarm(let alarm): port.queries.propose(.alarm, alarm.deactivation)
        case .serve: start.serve()
        case .trustState: links.status.isStateUnproved = false
        case .discardState(let reason): start.keptState?.found(.state(reason: reason))
        case .stop: links.status.stop = .granted
        case .refuseStart(let text): telemetry.fatal(text)
        }
    }

    private func propose(_ change: MembershipChange) {
        let rules = MembershipRules(isStrict: true, learnersMax: .max)
        let request = MembershipRequest(id: port.queries.drawID(), change: change, rules: rules)
        port.queries.handle(.change(request)) { [self] answer in
            if case .failed(let failure) = answer {
                return handle(.changed(refusal: GRPCStatus(leader: failure).message))
            }
            telemetry.logger.info(
                start.disk.list?.checksum == nil
                    ? "changed the members to replace one that has lost its data"
                    : "changed the members as --members-file says",
                metadata: ["member": "\(change.member.hex)"])
            handle(.changed(refusal: nil))
        }
    }

    private func promote(_ id: MemberID) {
        let (membership, engine, now) = (store.membership, links.engine, MonotonicTime.now())
        let heard = port.transport.lastHeard.filter { now - $0.value < electionTimeout }
        let refusal = MembershipGuard(
            members: membership.members, local: membership.localID,
            rules: MembershipRules(isStrict: true, learnersMax: 0),
            active: links.soundPeers.filter { heard[$0.key] != nil }, now: now
        ).refusalOfPromoting(id, progress: engine.progress)
        if let refusal { return promoted(id, .failed(refusal)) }
        port.queries.handle(.promote(id)) { [weak self] answer in self?.promoted(id, answer) }
    }

    /// Logs each refusal once, because the promotion is tried again every second.
    private func promoted(_ id: MemberID, _ answer: LeaderAnswer) {
        var fields: Logger.Metadata = [
            "member": "\(id.hex)", "name": "\(store.membership.member(id)?.name ?? "")",
        ]
        if case .failed(let failure) = answer {
            let reason = GRPCStatus(leader: failure).message
            fields["reason"] = "\(reason)"
            if refusals.updateValue(reason, forKey: id) != reason {
                telemetry.logger.info(
                    "a member that was added as a learner is no voter yet", metadata: fields)
            }
        } else {
            refusals[id] = nil
            telemetry.logger.info(
                "a member that was added as a learner keeps up and is a voter now", metadata: fields)
        }
        handle(.changed(refusal: refusals[id]))
    }
}
