import CPlatform
import Invariants
import Net

/// The server side of one HTTP/1.1 connection. It turns received bytes into requests and writes the answers,
/// and uses no socket and no clock.
///
///     reading ──whole request──▶ answering ──respond──▶ reading (keep-alive) or ending
///        │                          └──stream──▶ streaming ──finish──▶ reading or ending
///        ├──head, and the application takes the body──▶ receiving ──body ended──▶ answering
///        │                          ├──stream──▶ streaming, while the body goes on
///        │                          └──respond before that──▶ ending
///        └──broken or too large: error response──▶ ending
///
/// A request whose body is passed to a receiver may take as long as the application allows. Pipelined
/// requests wait in the buffer and are answered one after the other. If more than one request of the largest
/// size waits, the connection is closed, because no client pipelines that much.
final class HTTP1Session: WebCarrier {
    /// The size of the unwritten answers beyond which no further request is read.
    private static let outputBytesMax = 256 * 1024

    /// The size of the output buffer that a stream keeps between two writes.
    private static let streamCapacityKept = 64 * 1024
    /// The size of a chunk's length: eight digits and a line end. It is fixed, so that the length can be
    /// filled in afterwards.
    private static let chunkHeadBytes = 10
    /// With so many further bytes of a request, its client gets the time for a request again.
    private static let progressBytes = 16 * 1024

    private enum State {
        case reading
        case receiving(any WebBodyReceiver)
        case answering
        case streaming(Streaming)
        case ending
    }

    /// An answer whose body a source produces piece by piece.
    private struct Streaming {
        let source: any WebStreamSource
        let framing: Framing
        /// Receives the rest of the request's body.
        var receiver: (any WebBodyReceiver)?
    }

    private enum Framing {
        case chunks
        /// The body ends when the connection is closed.
        case plain
        /// Both directions carry another protocol, such as WebSocket.
        case upgraded
    }

    private let limits: HTTPLimits
    private let application: any WebApplication
    private let peer: SocketAddress
    private(set) var host: (any SessionHost)?
    private var parser: HTTP1Parser
    private var state = State.reading
    /// The form of the next answer, which depends on the request.
    private var form = HTTP1AnswerForm(HTTP1Head())
    package var observer: (any WebClientObserver)?
    private var output: [UInt8] = []
    private var outputStart = 0
    private var inserts = BodyInserts()
    private var isDraining = false
    private var hasInputEnded = false
    /// Why this side ends the connection, if it does.
    private(set) var endReason: EndReason?
    /// The time at which the present request must be complete, or at which an idle connection is closed.
    private var readDeadline: MonotonicTime
    /// The bytes that have come since `restartReadTime`.
    private var recentBytes = 0

    init(limits: HTTPLimits, application: any WebApplication, peer: SocketAddress, host: any SessionHost) {
        self.limits = limits
        self.application = application
        self.peer = peer
        self.host = host
        parser = HTTP1Parser(limits)
        readDeadline = host.now + limits.handshakeTimeout
    }

    var isReading: Bool { if case .reading = state { true } else { false } }

    /// The object that receives the body of the present request.
    private var receiver: (any WebBodyReceiver)? {
        switch state {
        case .receiving(let receiver): receiver
        case .streaming(let streaming): streaming.receiver
        case .reading, .answering, .ending: nil
        }
    }

    /// True while a request or its body is being read.
    private var takesInput: Bool { isReading || receiver != nil }

    var unfinishedBody: UnfinishedBodies {
        if let receiver { return UnfinishedBodies(heldBytes: receiver.heldBytes) }
        return isReading ? parser.unfinishedBody : UnfinishedBodies()
    }

    /// Gives the client the whole time for its request again.
    func restartReadTime() {
        guard let host else { return }
        recentBytes = 0
        readDeadline = host.now + limits.handshakeTimeout
        host.wake(at: readDeadline)
    }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        guard let host else { return }
        switch state {
        case .streaming(let streaming) where streaming.framing == .upgraded:
            return unsafe streaming.receiver?.received(Array(bytes)) ?? ()
        case .ending: return
        case .reading, .receiving, .answering, .streaming: break
        }
        recentBytes += bytes.count
        if parser.isEmpty || recentBytes >= Self.progressBytes, isReading { restartReadTime() }
        unsafe parser.append(bytes)
        if parser.isOverfull {
            endReason = .clientTooBusy
            return host.close()
        }
        if takesInput { advance() }
    }

    private func advance() {
        while takesInput, output.count - outputStart < Self.outputBytesMax {
            switch parser.next() {
            case .needsMore: return
            case .expectsContinue: write(Array("HTTP/1.1 100 Continue\r\n\r\n".utf8))
            case .head(let head): announceBody(head)
            case .piece(let piece): receiver?.received(piece)
            case .request(let head, let body): take(head, body)
            case .refused(let refusal): refuse(refusal)
            }
        }
    }

    private func announceBody(_ head: HTTP1Head) {
        form = HTTP1AnswerForm(head)
        let request = request(head, [])
        guard let receiver = application.bodyReceiver(request, WebResponder(self)) else {
            return parser.limitBody(to: application.bodyBytesMax(request))
        }
        guard isReading else { return }  // the application has answered already, so the body is not read
        parser.streamBody()
        state = .receiving(receiver)
    }

    private func take(_ head: HTTP1Head, _ body: [UInt8]) {
        switch state {
        case .receiving(let receiver):
            state = .answering
            receiver.ended()
        case .streaming(var streaming):
            let receiver = streaming.receiver.take()
            state = .streaming(streaming)
            receiver?.ended()
        case .reading, .answering, .ending:
            state = .answering
            form = HTTP1AnswerForm(head)
            application.handle(request(head, body), WebResponder(self))
        }
    }

    private func request(_ head: HTTP1Head, _ body: [UInt8]) -> WebRequest {
        WebRequest(
            method: head.method, path: head.path, query: head.query, headers: head.headers, body: body,
            peer: peer, peerCommonName: host?.peerCommonName, isSecure: host?.isSecure == true)
    }

    func respond(_ response: WebResponse) {
        guard host != nil else { return }
        let isBodyTaken: Bool
        switch state {
        case .answering: isBodyTaken = true
        case .reading, .receiving: isBodyTaken = false
        case .streaming, .ending: return
        }
        let continues = isBodyTaken && mayContinue
        write(HTTP1Response.encode(response, form, keepsAlive: continues))
        if continues { readNext() } else { end() }
    }

    /// True if the connection stays open after the answer.
    private var mayContinue: Bool { form.keepsAlive && !isDraining && !hasInputEnded }

    private func readNext() {
        guard let host else { return }
        state = .reading
        readDeadline = host.now + (parser.isEmpty ? limits.idleTimeout : limits.handshakeTimeout)
        host.wake(at: readDeadline)
        // The next pipelined request is read at the next flush. It must not be read here, because this is
        // called from within the answer to the one before it.
    }

    private func refuse(_ refusal: HTTP1Refusal) {
        endReason = .malformed
        if case .headersTooLarge = refusal { host?.report(.headers) }
        if case .streaming(let streaming) = state, streaming.framing != .upgraded {
            host?.close()  // the answer has begun already, so no error can be sent
            return
        }
        write(HTTP1Response.encode(refusal))
        end()
    }

    private func end() {
        endReason = endReason ?? .answered
        state = .ending
        host?.resumeReading()
        host?.closeWhenFlushed()
    }

    func stream(_ head: WebResponse, _ source: any WebStreamSource) {
        guard host != nil else { return source.closed() }
        switch state {
        case .answering: begin(source, form.isVersion11 ? .chunks : .plain, nil)
        case .receiving(let receiver): begin(source, form.isVersion11 ? .chunks : .plain, receiver)
        case .reading, .streaming, .ending: return source.closed()
        }
        write(HTTP1Response.encodeHead(ofStream: head, form))
    }

    func upgrade(
        _ head: WebResponse, _ source: any WebStreamSource, _ receiver: any WebBodyReceiver
    ) -> Bool {
        guard host != nil, case .answering = state else { return false }
        begin(source, .upgraded, receiver)
        write(HTTP1Response.encodeHead(ofUpgrade: head))
        let early = parser.takeRest()
        if !early.isEmpty { receiver.received(early) }
        return true
    }

    private func begin(
        _ source: any WebStreamSource, _ framing: Framing, _ receiver: (any WebBodyReceiver)?
    ) { state = .streaming(Streaming(source: source, framing: framing, receiver: receiver)) }

    func requestFlush() { host?.requestFlush() }

    func finishStream() {
        guard case .streaming(let streaming) = state else { return }
        if streaming.framing == .chunks { write(Array("0\r\n\r\n".utf8)) }
        let isBodyTaken = streaming.receiver == nil
        if streaming.framing == .chunks, isBodyTaken, mayContinue { readNext() } else { end() }
        streaming.source.closed()
    }

    func cut() { host?.close() }

    func keepWaiting() {
        switch state {
        case .receiving, .answering: write(Array("HTTP/1.1 102 Processing\r\n\r\n".utf8))
        case .reading, .streaming, .ending: break
        }
    }

    func pauseBody() {
        if receiver != nil { host?.pauseReading() }
    }

    func resumeBody() { host?.resumeReading() }

    private func write(_ bytes: [UInt8]) {
        output += bytes
        host?.requestFlush()
    }

    func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        if takesInput { advance() }
        if case .streaming(let streaming) = state { append(streaming, room: buffer.count) }
        let count = unsafe inserts.write(output, from: &outputStart, into: buffer)
        if outputStart == output.count {
            forgetOutput()
        } else if outputStart > output.count / 2, inserts.byteCount == 0 {
            // The output of a client that always has requests under way is never empty.
            output.removeFirst(exchange(&outputStart, with: 0))
        }
        return count
    }

    private func forgetOutput() {
        outputStart = 0
        if case .streaming = state, output.capacity <= Self.streamCapacityKept {
            output.removeAll(keepingCapacity: true)
        } else {
            output = []  // an idle connection must not hold memory
        }
    }

    /// Appends the next bytes of the source, as one chunk if the answer is chunked.
    private func append(_ streaming: Streaming, room: Int) {
        guard inserts.byteCount == 0, output.count - outputStart + Self.chunkHeadBytes < room else { return }
        if outputStart > 0 {
            output.removeFirst(outputStart)  // a large piece of the last flush was written only in part
            outputStart = 0
        }
        if streaming.framing == .chunks {
            appendChunk(streaming.source, room)
        } else {
            streaming.source.produce(into: &output, limit: room)
        }
        if streaming.source.isFinished { finishStream() }
    }

    private func appendChunk(_ source: any WebStreamSource, _ room: Int) {
        if source.produceChunks(into: &output, limit: room) { return }
        let start = output.count
        output.append(contentsOf: "00000000\r\n".utf8)
        source.produce(into: &output, inserts: &inserts, limit: room)
        let size = output.count + inserts.byteCount - start - Self.chunkHeadBytes
        invariant(size >= 0, "The source of a body removed bytes of the output that were not its own.")
        if size == 0 { return output.removeLast(Self.chunkHeadBytes) }
        for digit in 0..<8 {
            let nibble = UInt8(truncatingIfNeeded: size >> (4 * (7 - digit))) & 15
            output[start + digit] = nibble < 10 ? 0x30 + nibble : 0x57 + nibble
        }
        output.append(contentsOf: "\r\n".utf8)
    }

    /// Called when the client will send no more. A request that was received completely is still answered.
    func inputEnded() {
        hasInputEnded = true
        switch state {
        case .reading: host?.closeWhenFlushed()
        case .receiving, .streaming: host?.close()  // the body is incomplete, or the client no longer reads
        case .answering: observer?.clientFellSilent()
        case .ending: break
        }
    }

    func drain() {
        isDraining = true
        endReason = .stopping
        switch state {
        case .reading: host?.closeWhenFlushed()
        case .streaming(let streaming): if streaming.source.mayEndAnywhere { finishStream() }
        case .receiving, .answering, .ending: break
        }
    }

    func tick() {
        guard isReading, let host else { return }
        if host.now < readDeadline { return host.wake(at: readDeadline) }
        if !parser.isEmpty { return refuse(.timeout) }
        endReason = .idle
        host.closeWhenFlushed()
    }

    func closed() {
        host = nil
        let ended = state
        state = .ending
        switch ended {
        case .receiving(let receiver): receiver.cancelled()
        case .streaming(let streaming):
            streaming.receiver?.cancelled()
            streaming.source.closed()
        case .reading, .answering, .ending: break
        }
        observer.take()?.clientLeft()
    }
}
