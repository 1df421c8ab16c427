import HTTP
import Net
import Raft
import Store
import Telemetry

/// A stream by which this member receives from another one. This member dials it, and dials it again whenever
/// it is lost.
///
///     waiting ──redialPause──▶ dialling ──connected──▶ asking ──200──▶ streaming
///        ▲                        │ failed               │ refused         │ lost, or silent for too long
///        └────────────────────────┴──────────────────────┴─────────────────┘
///
/// and from anywhere to `stopped`, which also a 410 leads to: this member is no longer one. The URL that
/// failed is left for the peer's next.
///
/// A member that hangs finds every connection that was made meanwhile when it goes on. So the pause grows
/// while connections are taken and not answered. A port that refuses them is dialled at the usual pace.
final class IncomingStream: HTTPExchange {
    private enum State {
        case stopped
        case waiting(Timer)
        case dialling(PeerDial)
        case asking(HTTPClientConnection)
        case streaming(HTTPClientConnection)
    }

    private enum Decoder {
        case appends(AppendStreamDecoder)
        case messages(MessageStreamDecoder)
    }

    let kind: StreamKind
    private unowned let peer: Peer
    private let context: PeerContext
    private var state = State.stopped
    private var decoder: Decoder
    private var batch: [Message] = []
    private var url = ""
    /// The beginning of the text with which the other member refused the stream.
    private var refusal: (status: Int, text: [UInt8])?
    /// The history of the other member, until that of this one is settled.
    private var toldHistory: History?

    /// The connections in a row that were taken and not answered.
    private(set) var unansweredCount = 0
    /// After the stream fell silent, the number of the peer's URLs that have not failed yet. Otherwise nil.
    private var urlsLeftAfterSilence: Int?

    private static let refusalBytesKept = 200

    init(_ kind: StreamKind, _ peer: Peer, _ context: PeerContext) {
        self.kind = kind
        self.peer = peer
        self.context = context
        decoder = Self.decoder(kind, peer, context)
    }

    private static func decoder(_ kind: StreamKind, _ peer: Peer, _ context: PeerContext) -> Decoder {
        let limit = context.settings.messageBytesMax
        switch kind {
        case .appends:
            return .appends(
                AppendStreamDecoder(from: peer.id, to: context.identity.member, messageBytesMax: limit))
        case .messages: return .messages(MessageStreamDecoder(messageBytesMax: limit))
        }
    }

    /// True when something was read within the last `patience`.
    var isUp: Bool { if case .streaming = state { true } else { false } }

    /// Nil while it is not up.
    var lastRead: MonotonicTime? {
        if case .streaming(let connection) = state { connection.lastRead } else { nil }
    }

    func start() { if case .stopped = state { dial() } }

    func stop() {
        let ended = state
        state = .stopped
        switch ended {
        case .stopped: break
        case .waiting(let timer): context.loop.cancel(timer)
        case .dialling(let attempt): attempt.cancel()
        case .asking(let connection), .streaming(let connection): connection.close()
        }
    }

    /// Closes the present connection and dials the present URL of the peer.
    func redial() {
        if case .stopped = state { return }
        stop()
        dial()
    }

    /// Ends a pause that has grown, because the peer has shown that it runs.
    func peerAnswers() {
        if unansweredCount == 0 { return }
        unansweredCount = 0
        if case .waiting = state { redial() }
    }

    /// Closes the stream when it has been silent for too long.
    func checkSilence() {
        switch state {
        case .asking(let connection), .streaming(let connection):
            guard context.loop.now - connection.lastRead >= patience else { return }
            if isUp { urlsLeftAfterSilence = peer.urls.urls.count }
            lose("read timeout", isUnanswered: !isUp)
        case .stopped, .waiting, .dialling: break
        }
    }

    private var patience: Duration {
        let settings = context.settings
        // Only the first byte has to wait for a round trip.
        guard isUp else { return settings.readTimeout + settings.latencyAllowance }
        return settings.readTimeout + (peer.urls.urls.count > 1 ? .zero : settings.proposalGrace)
    }

    private func dial() {
        guard let url = peer.urls.current, let target = PeerURL(url) else {
            return wait(peer.urls.current.map { "unsupported peer URL \($0)" } ?? "no peer URL")
        }
        self.url = url
        refusal = nil
        let attempt = context.dialer.connect(target, timeout: context.settings.dialTimeout) {
            [weak self] result in
            guard let self else {
                if case .success(let connection) = result { connection.close() }
                return
            }
            switch result {
            case .success(let connection): ask(HTTPClientConnection(connection), target)
            case .failure(let error):
                guard case .dialling(let attempt) = state else { return lose("\(error)") }
                lose("\(error)", isUnanswered: error == .timeout && attempt.hasConnected)
            }
        }
        state = .dialling(attempt)
    }

    private func ask(_ connection: HTTPClientConnection, _ target: PeerURL) {
        guard connection.isIdle else { return lose("connection lost") }
        state = .asking(connection)
        decoder = Self.decoder(kind, peer, context)
        let identity = context.identity
        let request = HTTP1Request(
            method: "GET", target: "\(kind.path)/\(identity.member.hex)", host: target.authority,
            headers: PeerHeaders.ofRequest(identity) + [WebHeader(PeerHeaders.to, peer.id.hex)])
        connection.send(request, self)
    }

    func began(_ head: HTTP1ResponseHead) {
        guard case .asking(let connection) = state else { return }
        unansweredCount = 0
        urlsLeftAfterSilence = nil
        guard head.status == 200 else {
            refusal = (head.status, [])
            if head.status == 410 { context.removed(by: peer.id) }
            return
        }
        state = .streaming(connection)
        toldHistory = History { name in head.headers.first { $0.isNamed(name) }?.value }
        context.host?.met(peer.id, etcd: PeerHeaders.etcdVersion(head.headers))
        peer.incomingChanged(kind, nil)
    }

    func received(_ bytes: borrowing RawSpan) {
        guard isUp else {
            if let count = refusal?.text.count, count < Self.refusalBytesKept {
                // Safe: the buffer does not leave the closure; append copies it.
                unsafe bytes.withUnsafeBytes { unsafe refusal?.text.append(contentsOf: $0) }
            }
            return
        }
        if let told = toldHistory, let own = context.identity.history() {
            if own.contradicts(told) {
                peer.closeOutgoing()
                return lose(PeerHeaders.lineageMismatch)
            }
            if own.isSettled { toldHistory = nil }
        }
        peer.metrics.receivedBytes.add(bytes.byteCount)
        do throws(StreamError) {
            try decode(bytes)
        } catch {
            peer.metrics.receivedFailures.add()
            deliver()
            return lose("malformed stream: \(error)")
        }
        deliver()
    }

    private func decode(_ bytes: borrowing RawSpan) throws(StreamError) {
        switch decoder {
        case .appends(var decoder):
            self.decoder = Self.none
            try decoder.receive(bytes, into: &batch)
            self.decoder = .appends(decoder)
        case .messages(var decoder):
            self.decoder = Self.none
            try decoder.receive(bytes, into: &batch)
            self.decoder = .messages(decoder)
        }
    }

    /// Takes the place of a decoder that is in use, so that its buffer is not shared and copied.
    private static var none: Decoder { .messages(MessageStreamDecoder(messageBytesMax: 0)) }

    private func deliver() {
        if batch.isEmpty { return }
        var messages: [Message] = []
        swap(&messages, &batch)
        for message in messages { context.deliver(message) }
        messages.removeAll(keepingCapacity: true)
        if batch.isEmpty { swap(&messages, &batch) }
    }

    func ended() { lose(refusalText ?? "EOF") }

    func failed(_ error: HTTPClientError) { lose(refusalText ?? "\(PeerRequestError(error))") }

    private var refusalText: String? {
        guard let refusal else { return nil }
        let text = String(decoding: refusal.text.prefix { $0 >= 0x20 && $0 < 0x7f }, as: UTF8.self)
        // Scripts look for `"error":"cluster ID mismatch"` in the log.
        return refusal.status == 412 && !text.isEmpty ? text : "status \(refusal.status) \(text)"
    }

    /// Closes the connection, and dials again after the pause.
    private func lose(_ reason: String, isUnanswered: Bool = false) {
        if case .stopped = state { return }
        unansweredCount = isUnanswered ? unansweredCount + 1 : 0
        let wasUp = isUp
        peer.urls.leave(url)
        stop()
        if refusal?.status != 410 { wait(reason) }
        peer.incomingChanged(kind, reason)
        if wasUp { context.host?.unreachable(peer.id) }
        urlsLeftAfterSilence? -= 1
        if urlsLeftAfterSilence == 0 {
            urlsLeftAfterSilence = nil
            peer.fellSilent()
        }
    }

    private func wait(_ reason: String) {
        let grown = context.settings.redialPause * (1 << (2 * min(unansweredCount, 8)))
        let pause = unansweredCount == 0 ? grown : min(grown, context.settings.redialPauseMax)
        state = .waiting(context.loop.schedule(after: pause) { [weak self] in self?.dial() })
    }
}
