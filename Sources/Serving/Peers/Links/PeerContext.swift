import HTTP
import Logging
import Net
import Raft
import Store
import TLS
import Telemetry

/// What all parts of one transport share. It is used on the transport's loop only.
final class PeerContext {
    let loop: EventLoop
    let identity: PeerIdentity
    let settings: PeerSettings
    let dialer: PeerDialer
    let client: PeerClient
    let links = PeerLinks()
    let network: NetworkMetrics
    let logger: Logger
    private(set) weak var host: (any PeerHost)?
    /// Members that were removed from the cluster. Their requests are refused.
    var removed: Set<MemberID> = []
    /// Members that told us that we are removed.
    private var removers: Set<MemberID> = []
    private var hasToldOfEtcd = false

    init(
        loop: EventLoop, identity: PeerIdentity, settings: PeerSettings, budget: ConnectionBudget,
        security: TLSIdentity?, network: NetworkMetrics, host: any PeerHost, logger: Logger
    ) {
        self.loop = loop
        self.identity = identity
        self.settings = settings
        dialer = PeerDialer(
            loop: loop, connector: Connector(loop: loop, budget: budget, from: settings.localAddress),
            security: security)
        client = PeerClient(loop: loop, dialer: dialer)
        self.network = network
        self.host = host
        self.logger = logger
    }

    /// Passes a message of a stream to the owner, unless it is for another member or comes from a removed
    /// one.
    func deliver(_ message: Message) {
        guard message.to == identity.member, !removed.contains(message.from) else {
            logger.warning(
                "dropped a message that is not for this member or from a removed one",
                metadata: ["from": "\(message.from.hex)", "to": "\(message.to.hex)"])
            return
        }
        if case .snapshot = message.payload { return }  // a snapshot comes with its file
        host?.received(message)
    }

    /// Notes what a member runs. The first etcd is logged.
    func met(_ program: PeerProgram, of id: MemberID) {
        links.set(program, of: id)
        guard program.isEtcd, !hasToldOfEtcd else { return }
        hasToldOfEtcd = true
        logger.info(
            "another member runs etcd",
            metadata: ["remote-peer-id": "\(id.hex)", "remote-peer-version": "\(program.version.text)"])
    }

    /// `id` says that this member was removed.
    func removed(by id: MemberID) {
        if removers.insert(id).inserted { host?.removed(by: id) }
    }

    /// The owner is not called any more.
    func forgetHost() { host = nil }
}

/// The counters of one peer, looked up once.
struct PeerMetrics {
    let sentBytes: Counter
    let receivedBytes: Counter
    let sentFailures: Counter
    let receivedFailures: Counter
    let roundTripTime: Histogram
    let isActive: Gauge
    let isKnown: Gauge
    let disconnections: Counter

    init(_ id: MemberID, _ context: PeerContext) {
        let (network, local, remote) = (context.network, context.identity.member.hex, id.hex)
        sentBytes = network.peerSentBytes.with(remote)
        receivedBytes = network.peerReceivedBytes.with(remote)
        sentFailures = network.peerSentFailures.with(remote)
        receivedFailures = network.peerReceivedFailures.with(remote)
        roundTripTime = network.roundTripTime.with(remote)
        isActive = network.activePeers.with(local, remote)
        isKnown = network.knownPeers.with(local, remote)
        disconnections = network.disconnectedPeers.with(local, remote)
    }
}
