import HTTP
import Logging
import Net
import Raft
import Store
import Telemetry
import Wire

/// Another member, or a server that is known only by its requests and may become a member (etcd's "remote").
/// Messages to the latter go by the pipeline alone.
final class Peer {
    let id: MemberID
    let metrics: PeerMetrics
    var urls: URLPicker
    private let context: PeerContext
    private(set) var isMember = false
    private var incoming: [IncomingStream] = []
    private var outgoing: [OutgoingStream] = []
    private lazy var pipeline = Pipeline(self, context)
    /// The reasons, as logged, why the streams from the peer are down.
    private var reasons: [StreamKind: String] = [:]
    private var upStreams: Set<StreamKind> = []
    /// For messages that are dropped.
    private var dropLines = LineBudget(lines: 1, per: .seconds(10))
    private var clock = ClockDifference()

    init(_ address: PeerAddress, _ context: PeerContext) {
        id = address.id
        urls = URLPicker(address.urls)
        self.context = context
        metrics = PeerMetrics(address.id, context)
    }

    /// The peer is a member now, so both streams are dialled. A second call does nothing.
    func open() {
        if isMember { return }
        isMember = true
        metrics.isKnown.set(true)
        context.links.set(nil, of: id)
        incoming = StreamKind.allCases.map { IncomingStream($0, self, context) }
        for stream in incoming { stream.start() }
    }

    /// Replaces the URLs. Streams from a URL that is no longer among them are dialled again.
    func move(to urls: [String]) {
        guard urls != self.urls.urls else { return }
        let used = self.urls.current
        showUnreachable { _ in false }
        self.urls.change(to: urls)
        if self.urls.current != used { for stream in incoming { stream.redial() } }
    }

    /// Ends every connection, because the server is no peer any more.
    func close() {
        for stream in incoming { stream.stop() }
        for stream in outgoing { stream.end() }
        incoming = []
        outgoing = []
        pipeline.close()
        isMember = false
        context.links.deactivate(id)
        context.links.removeProgram(of: id)
        metrics.isActive.set(false)
        metrics.isKnown.set(false)
        showUnreachable { _ in false }
    }

    /// Takes a stream that the peer has dialled, and ends an older one of the same kind.
    func accept(_ kind: StreamKind, of program: PeerProgram, _ responder: WebResponder, _ head: WebResponse) {
        if let place = outgoing.firstIndex(where: { $0.kind == kind }) {
            outgoing.remove(at: place).end()
            context.host?.unreachable(id)  // what the old one still held is lost
        }
        let sentBytes = metrics.sentBytes
        let stream = OutgoingStream(
            kind, settings: context.settings, loop: context.loop,
            sent: { sentBytes.add($0) }, lost: { [weak self] in self?.lost($0) })
        outgoing.append(stream)
        context.met(program, of: id)
        stream.begin(responder, head)
        while kind == .appends, let waiting = pipeline.takeAppend() {
            if !stream.send(waiting) { context.host?.unreachable(id) }
        }
        for stream in incoming { stream.peerAnswers() }
    }

    /// True while the peer's host takes connections that the peer does not answer. Only the streams dial it
    /// then.
    var hangs: Bool { !incoming.isEmpty && incoming.allSatisfy { $0.unansweredCount > urls.urls.count } }

    func closeOutgoing() { for stream in outgoing { stream.cut() } }

    /// A stream from the peer fell silent, and no other URL works. A peer that is cut off gives up its
    /// streams at the same time, but cannot tell us. Proposals that went into them after the cut would be
    /// lost.
    func fellSilent() { if lastHeard == nil { closeOutgoing() } }

    private func lost(_ stream: OutgoingStream) {
        outgoing.removeAll { $0 === stream }
        if isMember, outgoing.isEmpty { context.links.set(nil, of: id) }
        metrics.sentFailures.add()
        context.host?.unreachable(id)
    }

    /// Queues a message for the stream it belongs to, or for the pipeline. Returns false when it was dropped.
    func send(_ message: Message) -> Bool {
        let isQueued = stream(for: message)?.send(message) ?? pipeline.send(message)
        if !isQueued {
            metrics.sentFailures.add()
            reportDrop(of: message)
        }
        return isQueued
    }

    /// An append does not overtake those in the pipeline by the stream of the other messages.
    private func stream(for message: Message) -> OutgoingStream? {
        guard message.isAppend else { return stream(.messages) }
        return stream(.appends) ?? (pipeline.hasAppends ? nil : stream(.messages))
    }

    private func stream(_ kind: StreamKind) -> OutgoingStream? { outgoing.first { $0.kind == kind } }

    /// True when both streams are up in both directions.
    var hasAllStreams: Bool {
        incoming.count == 2 && incoming.allSatisfy { $0.isUp } && outgoing.count == 2
    }

    /// When something was last received by a stream that is up.
    var lastHeard: MonotonicTime? { incoming.compactMap(\.lastRead).max() }

    func sendHeartbeats() { for stream in outgoing { stream.sendHeartbeat() } }

    /// Closes streams that bring nothing or take nothing.
    func checkStreams() {
        for stream in incoming { stream.checkSilence() }
        for stream in outgoing where stream.isStalled { stream.cut() }
    }

    /// Finds out which URLs answer, and measures the time of a round trip to the one in use.
    func probe() {
        guard isMember, !hangs else { return }
        for url in urls.urls { probe(url) }
    }

    private func probe(_ url: String) {
        let start = MonotonicTime.now()
        context.client.request(
            "GET", url: url, path: "/raft/probing", timeout: context.settings.answerTimeout
        ) { [weak self] result in
            guard let self, isMember else { return }
            let answer = (try? result.get()).flatMap { $0.status == 200 ? $0 : nil }
            urls.noteProbe(of: url, wasAnswered: answer != nil)
            showUnreachable(where: urls.isUnreachable)
            guard let answer, url == urls.current else { return }
            let time = MonotonicTime.now() - start
            metrics.roundTripTime.observe(time)
            if let line = clock.look(at: answer.body, roundTrip: time) { report(line, roundTrip: time) }
        }
    }

    private func showUnreachable(where isUnreachable: (String) -> Bool) {
        guard urls.urls.count > 1 else { return }
        for url in urls.urls { context.network.unreachableURLs.with(id.hex, url).set(isUnreachable(url)) }
    }

    private func report(_ verdict: ClockDifference.Verdict, roundTrip: Duration) {
        let metadata: Logger.Metadata = [
            "remote-peer-id": "\(id.hex)", "clock-drift": .stringConvertible(verdict.difference),
            "rtt": .stringConvertible(roundTrip),
        ]
        if verdict.isTooHigh {
            let texts = (verdict.difference.goText, ClockDifference.limit.goText)
            context.logger.warning(
                "the clock difference against peer \(id.hex) is too high [\(texts.0) > \(texts.1)]",
                metadata: metadata)
        } else {
            context.logger.info("the clocks of this member and of a peer agree again", metadata: metadata)
        }
    }

    /// A stream from the peer is up (no reason) or was lost.
    func incomingChanged(_ kind: StreamKind, _ reason: String?) {
        let isUp = incoming.contains { $0.isUp }
        let wasUp = context.links.activeSince(id) != nil
        if isUp { context.links.activate(id, at: context.loop.now) } else { context.links.deactivate(id) }
        metrics.isActive.set(isUp)
        if wasUp, !isUp { metrics.disconnections.add() }
        log(kind, reason)
        if wasUp == isUp { return }
        context.host?.connected(to: Set(context.links.activeMembers.keys))
        if isUp {
            context.logger.info("peer became active", metadata: ["peer-id": "\(id.hex)"])
        } else {
            let error = "failed to read \(id.hex) on \(kind.name) (\(reason ?? "closed"))"
            context.logger.warning(
                "peer became inactive (message send to peer failed)",
                metadata: ["peer-id": "\(id.hex)", "error": "\(error)"])
        }
    }

    private static let lineageAdvice =
        "the two members have the same cluster id, but their data is from different foundings or restores. "
        + "Stop the one with the wrong data, move its --data-dir away, and start it with "
        + "--initial-cluster-state=auto"

    /// Each change is logged once, because a member that is down is dialled ten times a second.
    private func log(_ kind: StreamKind, _ reason: String?) {
        if let reason, reasons[kind] == reason { return }
        let wasUp = upStreams.contains(kind)
        reasons[kind] = reason
        var metadata: Logger.Metadata = [
            "stream-reader-type": "\(kind.name)", "local-member-id": "\(context.identity.member.hex)",
            "remote-peer-id": "\(id.hex)",
        ]
        guard let reason else {
            upStreams.insert(kind)
            return context.logger.info(
                "established TCP streaming connection with remote peer", metadata: metadata)
        }
        upStreams.remove(kind)
        metadata["error"] = "\(reason)"
        if reason == PeerHeaders.lineageMismatch { metadata["advice"] = "\(Self.lineageAdvice)" }
        context.logger.warning(
            wasUp
                ? "lost TCP streaming connection with remote peer"
                : "no TCP streaming connection with remote peer", metadata: metadata)
    }

    private func reportDrop(of message: Message) {
        guard let untold = dropLines.take(at: MonotonicTime.now().nanoseconds) else { return }
        context.logger.warning(
            "dropped internal Raft message since sending buffer is full",
            metadata: [
                "message-type": "\(WireMessage(message).kind.name)",
                "local-member-id": "\(context.identity.member.hex)",
                "remote-peer-id": "\(id.hex)",
                "remote-peer-active": .stringConvertible(context.links.activeSince(id) != nil),
                "untold-messages": .stringConvertible(untold),
            ])
    }
}
