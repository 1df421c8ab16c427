import DaemonConfiguration
import HTTP
import Journal
import Logging
import Net
import Pacing
import Peers
import Raft
import Recovery
import RunningMember
import Services
import Store
import Supervision
import Synchronization
import Telemetry

/// The event loop of the peer port: it carries Raft's messages between this member and the others, and
/// answers the requests that members make of each other. It never waits for a disk, so that heartbeats go on
/// while one is slow.
final class PeersThread {
    private let store: MemberStore
    private let links: MemberLinks
    private let ending: Ending
    private let loop: EventLoop
    private let transport: PeerTransport
    private let mail: PeerMail
    private let queries: LeaderQueryHandler
    private let requests: LeaderClient
    private let pages: ActionPages
    private let supervisor: DaemonSupervision
    private var earlyElection: EarlyElection
    /// The other members as they are known before the log names them: those of a new cluster, or of one that
    /// this member joins.
    private let founders: [PeerAddress]
    /// See `Boot.forcedOut`.
    private let forcedOut: Set<MemberID>
    private var batch: [PeersInput] = []
    private var answers: [LoopInput] = []

    private static let tickInterval: Duration = .milliseconds(250)

    /// `founders` are the other members that `Booter` has found.
    init(
        configuration: ServerConfiguration, telemetry: MemberTelemetry, security: MemberSecurity,
        supervision: DaemonSupervision.Start, links: MemberLinks, ending: Ending,
        sockets: [Sockets.Port], founders: [PeerAddress], forcedOut: Set<MemberID>, budget: ConnectionBudget
    ) throws {
        let store = links.store
        self.store = store
        self.links = links
        self.ending = ending
        (self.founders, self.forcedOut) = (founders, forcedOut)
        loop = try EventLoop(doorbell: links.switchboard.peersBell)
        queries = LeaderQueryHandler(
            configuration: configuration, store: store, links: links, metrics: telemetry.metrics, loop: loop)
        pages = ActionPages(store: store, engine: links.engine, queries: queries)
        mail = PeerMail(loop: loop, switchboard: links.switchboard, guests: links.guests, ending: ending)
        transport = PeerTransport(
            loop: loop,
            identity: PeerIdentity(
                member: store.membership.localID, cluster: store.membership.clusterID, version: Version.etcd,
                minimumVersion: Version.minimumCluster,
                peerURLs: configuration.cluster.advertisePeerURLs.map(\.description),
                toldVersion: { store.membership.toldVersion.text },
                history: { links.status.toldHistory(of: store.membership) }),
            settings: PeerSettings(configuration),
            snapshots: SnapshotDirectory(
                links.volume.directory.snapshots,
                disk: MeasuringDisk(
                    snapshots: telemetry.metrics.snapshots, areReceived: true, over: links.volume.disk)),
            loaded: links.loadedSnapshot, pages: pages, budget: budget,
            security: security.calling?.identity,
            metrics: telemetry.metrics.network,
            host: mail, logger: telemetry.logger)
        requests = LeaderClient(
            membership: store.membership, links: links, requestTimeout: configuration.requestTimeout,
            logger: telemetry.logger, loop: loop, transport: transport, queries: queries)
        let port = PeerPort(loop: loop, transport: transport, queries: queries, pages: pages)
        supervisor = DaemonSupervision(supervision, configuration, links, port, telemetry)
        mail.supervisor = supervisor.driver
        pages.report = { [unowned supervisor] in supervisor.driver.report(for: $0) }
        queries.membership.transport = transport
        pages.vouchers = PromotionVouchers(
            membership: store.membership, client: transport.client, requests: requests)
        earlyElection = EarlyElection(
            configuration.consensus, status: links.status, switchboard: links.switchboard,
            links: transport.links, now: loop.now)
        links.engine.connect(transport.links)
        try serve(sockets, configuration, security, telemetry.logger)
    }

    private func serve(
        _ sockets: [Sockets.Port], _ configuration: ServerConfiguration, _ security: MemberSecurity,
        _ logger: Logger
    ) throws {
        let acceptors = Acceptors(forPeers: loop, configuration, security, logger)
        transport.whenGreetedByTLS(acceptors.greetedByTLS)
        for port in sockets { try transport.serve(port.socket, carry: acceptors.carry(port)) }
    }

    /// Runs until `stop` arrives.
    func run() {
        loop.onWake { [unowned self] in takeInboxes() }
        loop.lend(by: links.switchboard.peersLoan) { [unowned self] in sendLeft() }
        loop.atEndOfPass { [unowned self] in
            mail.endOfPass()
            sendLeft()
            requests.endOfPass()
            queries.endOfPass()
            earlyElection.look(at: loop.now)
        }
        connectMembers()
        supervisor.tick()
        tick()
        loop.run()
    }

    private func tick() {
        earlyElection.look(at: loop.now)
        loop.schedule(after: Self.tickInterval) { [unowned self] in tick() }
    }

    private func takeInboxes() {
        links.switchboard.peers.drain(into: &batch)
        for input in batch { take(input) }
        batch.removeAll(keepingCapacity: true)
        links.switchboard.peersAnswers.drain(into: &answers)
        for input in answers { take(input) }
        answers.removeAll(keepingCapacity: true)
    }

    /// Sends the messages of turns that guests have made. This may run on the thread of a guest.
    private func sendLeft() {
        links.switchboard.peers.drainLeft(into: &batch)
        for input in batch { take(input) }
        batch.removeAll(keepingCapacity: true)
    }

    private func take(_ input: PeersInput) {
        switch input {
        case .send(let messages): transport.send(messages)
        case .sendSnapshot(let message, let path): transport.sendSnapshot(message, path: path)
        case .membershipChanged: connectMembers()
        case .askLeader(let id, let request): requests.ask(id, request)
        case .stop:
            transport.close()
            loop.stop()
        }
    }

    private func take(_ input: LoopInput) {
        supervisor.driver.take(input)
        switch input {
        case .applied(let batch):
            for reply in batch.replies { queries.replied(reply) }
            queries.readable(batch.readable)
        case .answered(.readsDropped(let tokens)): queries.giveUp(tokens)
        case .answered(.dropped(let tags, _)): queries.dropped(tags)
        case .answered(.performed(let id, let result)): pages.performed(id, result)
        case .answered(.worked(let id, _)): pages.jobs.finished(id)
        default: break
        }
    }

    /// Connects with the members that the log names, and with founders that it does not name yet. A member
    /// that joins learns of the others entry by entry, over connections that would otherwise be closed.
    private func connectMembers() {
        let membership = store.membership
        let removed = forcedOut.union(membership.removedIDs)
        var peers = membership.members.map { PeerAddress(id: $0.id, urls: $0.peerURLs) }
        for founder in founders where !removed.contains(founder.id) {
            if !peers.contains(where: { $0.id == founder.id }) { peers.append(founder) }
        }
        peers.removeAll { $0.id == membership.localID || removed.contains($0.id) }
        transport.setPeers(peers, removed: removed)
        if removed.contains(membership.localID) { ending.removed(after: loop) }
    }
}

/// The parts of the peers thread by which the supervisor's driver reaches this member and the others.
struct PeerPort {
    let loop: EventLoop
    let transport: PeerTransport
    let queries: LeaderQueryHandler
    let pages: ActionPages

    var client: PeerClient { transport.client }
}

extension PeerSettings {
    fileprivate init(_ configuration: ServerConfiguration) {
        self.init(electionTimeout: configuration.consensus.electionTimeout)
        readTimeout = configuration.consensus.readTimeout
        // Raft sends one window of entries, and another when it takes that for lost.
        streamBytesMax = 4 * MemoryBudget.own[.entries]
        latencyAllowance = configuration.latencyAllowance
        writeTimeout = configuration.consensus.writeTimeout
        if configuration.features.isEnabled(.setMemberLocalAddr) {
            let addresses = configuration.cluster.advertisePeerURLs.lazy.compactMap { url in
                SocketAddress(literal: url.host)
            }
            localAddress = addresses.first { !$0.isLoopback }
        }
    }
}
