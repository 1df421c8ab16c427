import HTTP
import Invariants
import Journal
import Logging
import Net
import Raft
import Store
import TLS
import Telemetry
import Transfer

/// Raft's messages and snapshots between this member and the others, over HTTP/1.1 (docs/protocol/peers.md).
///
/// One per member, on an event loop that does nothing slow: heartbeats go through it. Every call comes on
/// the thread that has that loop (`LoopLoan`); only `links` may be read from others.
///
///     to a member     appends on the stream it dialled for them, the rest on its other stream; without
///                     streams one POST per message
///     from a member   the two streams this one dials, and POSTs
///     a snapshot      a POST whose body a thread reads from the file; received by a thread into a file
///
/// Messages can be lost: those that cannot be queued, and those that were being sent when a connection broke.
/// The owner is told by `PeerHost.unreachable`.
package final class PeerTransport {
    /// Which members are heard; readable from any thread.
    package var links: PeerLinks { context.links }
    /// When each member that is heard was heard last.
    package var lastHeard: [MemberID: MonotonicTime] {
        Dictionary(
            uniqueKeysWithValues: peers.all.compactMap { peer in peer.lastHeard.map { (peer.id, $0) } })
    }
    /// For requests to the helper pages of other members, on the same loop.
    package var client: PeerClient { context.client }

    private let context: PeerContext
    let peers: PeerTable
    private let sender: SnapshotSender
    private let receiver: SnapshotReceiver
    private let server: HTTPServer
    private var isClosed = false
    /// The checks are regular, so a long time since then shows that this member was paused.
    private var lastCheck: MonotonicTime
    /// Nil except just after a long pause.
    private var heldProposals: [Message]?

    /// `pages` answers every path that is not below /raft. Accepted and dialled connections draw on
    /// `budget`. `host` is held weakly. Received snapshots go to `snapshots`, their databases to `loaded`.
    /// `security` is what this member shows to others, and expects of them, at https URLs.
    package init(
        loop: EventLoop, identity: PeerIdentity, settings: PeerSettings, snapshots: SnapshotDirectory,
        loaded: LoadedSnapshot = LoadedSnapshot(), pages: any WebApplication, budget: ConnectionBudget,
        security: TLSIdentity? = nil,
        metrics: NetworkMetrics, host: any PeerHost,
        logger: Logger
    ) {
        context = PeerContext(
            loop: loop, identity: identity, settings: settings, budget: budget, security: security,
            network: metrics, host: host,
            logger: logger)
        context.client.latencyAllowance = settings.latencyAllowance
        lastCheck = loop.now
        let events = TransferEvents(loop: loop)
        peers = PeerTable(context)
        sender = SnapshotSender(context, events, disk: snapshots.disk)
        receiver = SnapshotReceiver(context, events, snapshots, loaded)
        var limits = HTTPLimits()
        limits.webBodyBytesMax = settings.envelopeBytesMax
        limits.idleTimeout = settings.readTimeout + settings.latencyAllowance
        server = HTTPServer(
            loop: loop, configuration: HTTPConfiguration(limits: limits, routes: GRPCRoutes([])), grpc: nil,
            web: RaftPages(context, peers: peers, snapshots: receiver, others: pages), budget: budget)
        repeatEvery(settings.readTimeout / 3) { [peers] in for peer in peers.all { peer.sendHeartbeats() } }
        repeatEvery(settings.readTimeout / 10) { [unowned self] in check() }
        repeatEvery(settings.probeInterval) { [peers] in for peer in peers.all { peer.probe() } }
    }

    /// Accepts peers from a socket until `close`.
    package func serve(
        _ socket: ListeningSocket, carry: ((Connection) -> Void)? = nil
    ) throws(NetError) { try server.serve(socket, carry: carry) }

    /// Called when a client begins with TLS at a port without it.
    package func whenGreetedByTLS(_ tell: @escaping (SocketAddress) -> Void) {
        server.whenGreetedByTLS = tell
    }

    /// Opens and closes connections so that the peers are `addresses`, without this member's own. Requests of
    /// `removed` members are refused from now on, with a status that tells them so.
    package func setPeers(_ addresses: [PeerAddress], removed: Set<MemberID>) {
        invariant(!isClosed, "The peers were changed after the transport was closed.")
        context.removed = removed
        for id in peers.reconcile(addresses) { sender.giveUp(on: id) }
    }

    /// Sends messages, none of them a `.snapshot`. What cannot be queued is dropped and its addressee
    /// reported unreachable, once per call. Messages to members that are not known are dropped.
    package func send(_ messages: [Message]) {
        holdProposalsIfPaused()
        var dropped: Set<MemberID> = []
        for (place, message) in messages.enumerated() {
            if case .snapshot = message.payload {
                fatalError("A snapshot message was sent without its file, which sendSnapshot needs.")
            }
            if case .proposal = message.payload, heldProposals != nil {
                heldProposals?.append(message)
                continue
            }
            if isSuperseded(message, by: messages[(place + 1)...]) { continue }
            guard let peer = peers[message.to] else { continue }
            if !peer.send(message) { dropped.insert(message.to) }
        }
        for id in dropped { context.host?.unreachable(id) }
    }

    /// An acknowledgement includes the older ones of the same batch.
    private func isSuperseded(_ message: Message, by later: ArraySlice<Message>) -> Bool {
        guard case .appendAccepted(let index) = message.payload else { return false }
        return later.contains { other in
            guard case .appendAccepted(let newer) = other.payload else { return false }
            return other.to == message.to && other.term == message.term && newer >= index
        }
    }

    /// Sends the `.snap` file at `path` with `message`, a `.snapshot` that tells the file's position. A
    /// second one for the same member ends the first. The file is read until `PeerHost.snapshotSent`.
    package func sendSnapshot(_ message: Message, path: String) {
        guard case .snapshot = message.payload else {
            fatalError("A snapshot file was sent with a message that is no snapshot message.")
        }
        sender.send(message, path: path, to: message.to, peers[message.to])
    }

    /// The URL at which a request has the best chance to reach that member. Nil if it is not known to be a
    /// member: the URLs of such a server are only its own word.
    package func preferredURL(of id: MemberID) -> String? {
        peers[id].flatMap { $0.isMember ? $0.urls.preferred : nil }
    }

    /// Closes every connection. The owner is not called any more.
    package func close() {
        if isClosed { return }
        isClosed = true
        context.forgetHost()
        sender.close()
        receiver.close()
        peers.close()
        context.client.close()
        server.close()
    }

    /// True when both streams are up in both directions.
    func hasAllStreams(with id: MemberID) -> Bool { peers[id]?.hasAllStreams == true }

    /// Ends the streams and the snapshots that stand still.
    private func check() {
        holdProposalsIfPaused()
        defer { lastCheck = context.loop.now }
        // This member was paused, and its peers may have been too. Streams that it closed now would lose the
        // proposals that have waited, so the peers get until the next check to be heard.
        if context.loop.now - lastCheck > context.settings.readTimeout / 2 { return }
        for peer in peers.all { peer.checkStreams() }
        sender.checkProgress()
        receiver.checkProgress()
    }

    /// The peers may have closed their streams during a pause of this member, and dialled others in vain.
    /// Raft repeats no proposal, so none is sent until the loop has found out which connections are left.
    private func holdProposalsIfPaused() {
        guard heldProposals == nil, context.loop.now - lastCheck >= context.settings.readTimeout else {
            return
        }
        heldProposals = []
        context.loop.schedule(after: context.settings.holdAfterPause) { [weak self] in
            guard let self, !isClosed, let held = heldProposals.take() else { return }
            send(held)
        }
    }

    private func repeatEvery(_ interval: Duration, _ action: @escaping () -> Void) {
        context.loop.schedule(after: interval) { [weak self] in
            guard let self, !isClosed else { return }
            action()
            repeatEvery(interval, action)
        }
    }
}
