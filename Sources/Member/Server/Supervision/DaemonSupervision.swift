import Backend
import DaemonConfiguration
import HTTP
import Journal
import Logging
import MVCC
import Net
import Peers
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import Supervision
import Telemetry

/// Gives the `SupervisorDriver` the peer port, the files and the process. Belongs to the peers thread.
///
/// Each change passes the checks of `member add`, `member remove` or `member promote`, whatever
/// --strict-reconfig-check says.
final class DaemonSupervision: SupervisorHost {
    /// What the start of a member hands to its supervisor.
    struct Start: Sendable {
        let disk: DiskFacts
        let isBootstrapped: Bool
        let proof: BootstrapProof?
        let rootPassword: RootPassword?
        let healing: HealingThread?
        /// Is called once, when clients may be served. It must not block.
        let serve: @Sendable () -> Void
    }

    private(set) lazy var driver = SupervisorDriver(
        settings, links, host: self, proof: start.proof, rootPassword: start.rootPassword)
    private var settings: Supervisor.Settings
    private let start: Start
    private let links: MemberLinks
    private let port: PeerPort
    private let fatal: FatalError
    private let questions: QuestionClient
    private let caller: [WebHeader]
    private var waits: WaitReporter
    private var hasOpenedPorts = false
    /// The reason for which each learner was not promoted, as it was logged.
    private var refusals: [MemberID: String] = [:]

    init(
        _ start: Start, _ configuration: ServerConfiguration, _ links: MemberLinks, _ port: PeerPort,
        _ telemetry: MemberTelemetry
    ) {
        (self.start, self.links, self.port, fatal) = (start, links, port, telemetry.fatal)
        caller = PeerReport.headers(
            ofCaller: NamedPeer(configuration).urls, cluster: links.store.membership.clusterID)
        questions = QuestionClient(configuration, links.store, links.engine, port, links.logger)
        waits = WaitReporter(
            links, telemetry.registry, followsFile: !configuration.cluster.membersFile.isEmpty)
        settings = Supervisor.Settings(configuration)
        (settings.revisionSamples, settings.isBootstrapped) = (
            start.disk.revisionSamples, start.isBootstrapped
        )
    }

    /// Ticks for as long as the loop runs.
    func tick() {
        let pause = driver.tick()
        // Clients wait in the backlog during a start. After a while they are better refused, and go
        // elsewhere.
        if driver.supervisor.waits[.healing] != nil, !exchange(&hasOpenedPorts, with: true) {
            links.switchboard.tellLoops(.serve)
        }
        waits.report(driver.supervisor)
        let (health, keyspace) = (links.status.health, links.store.keyspace)
        keyspace.needed.setSpaceShort(!start.disk.space.hasRoom)
        keyspace.environment.cache.isDiskStalled = health.isWALStalled
        // A loop has touched an evicted page before the hang was known. The others ask before they read now.
        if health.isLoopBlocked { keyspace.environment.cache.markCold() }
        port.loop.schedule(after: pause) { [weak self] in self?.tick() }
    }

    func complete(_ state: inout MemberState) {
        (state.list, state.space) = (start.disk.list, start.disk.space)
        (state.connected, state.programs) = (Set(links.engine.activePeers.keys), links.engine.peerPrograms)
        state.timeOfDay = Int64(WallTime.seconds())
    }

    func drawID(for action: Supervisor.Action) -> UInt64 { port.queries.drawID() }
    func ask(_ question: Question, done: @escaping (Question.Response?) -> Void) {
        questions.ask(question, done)
    }
    func save(_ samples: RevisionSamples) { start.disk.save(samples) }
    func serve() { start.serve() }
    func discardState(reason: String) { start.healing?.found(.state(reason: reason)) }
    func refuseStart(_ text: String) { fatal(text) }

    func probe(
        _ urls: [String], asksVersions: Bool, confirmsLeader: Bool,
        done: @escaping ([String: PeerReport]) -> Void
    ) {
        port.client.reports(
            of: urls, confirmsLeader ? .confirmation : .plain, caller: caller, withVersions: asksVersions
        ) { done($0) }
    }

    func propose(_ change: MembershipChange, id: UInt64, done: @escaping (String?) -> Void) {
        if case .promote(let member) = change {
            return promote(member) { [weak self] in done(self?.promoted(member, $0)) }
        }
        let rules = MembershipRules(isStrict: true, learnersMax: .max)
        port.queries.handle(.change(MembershipRequest(id: id, change: change, rules: rules))) {
            [self] answer in
            if case .failed(let failure) = answer { return done(GRPCStatus(leader: failure).message) }
            links.logger.info(
                start.disk.list?.checksum == nil
                    ? "changed the members to replace one that has lost its data"
                    : "changed the members as --members-file says",
                metadata: ["member": "\(change.member.hex)"])
            done(nil)
        }
    }

    private func promote(_ id: MemberID, done: @escaping (LeaderAnswer) -> Void) {
        let (membership, now) = (links.store.membership, links.now)
        let heard = port.transport.lastHeard.filter { now - $0.value < links.settings.electionTimeout }
        let refusal = MembershipGuard(
            members: membership.members, local: membership.localID,
            rules: MembershipRules(isStrict: true, learnersMax: 0),
            active: links.soundPeers.filter { heard[$0.key] != nil }, now: now
        ).refusalOfPromoting(id, progress: links.engine.progress)
        if let refusal { done(.failed(refusal)) } else { port.queries.handle(.promote(id), done) }
    }

    /// Returns the refusal, and logs each once, because the promotion is tried again every second.
    private func promoted(_ id: MemberID, _ answer: LeaderAnswer) -> String? {
        var fields: Logger.Metadata = [
            "member": "\(id.hex)", "name": "\(links.store.membership.member(id)?.name ?? "")",
        ]
        if case .failed(let failure) = answer {
            let reason = GRPCStatus(leader: failure).message
            fields["reason"] = "\(reason)"
            if refusals.updateValue(reason, forKey: id) != reason {
                links.logger.info("a member that was added as a learner is no voter yet", metadata: fields)
            }
        } else {
            refusals[id] = nil
            links.logger.info(
                "a member that was added as a learner keeps up and is a voter now", metadata: fields)
        }
        return refusals[id]
    }
}
