import Net

/// Plain HTTP behind HTTP/2: over TLS browsers, curl and Prometheus agree on it for /health as for calls.
struct HTTP2Pages {
    let application: any WebApplication
    let peer: SocketAddress
}

extension HTTP2ServerSession {
    /// Takes a request that is no call.
    func openPage(_ streamID: Int32, _ pages: HTTP2Pages, endsStream: Bool) {
        var request = headers.page(from: pages.peer)
        (request.peerCommonName, request.isSecure) = (peerCommonName, host?.isSecure == true)
        var metadata: [UInt8] = []
        let call = GRPCCall(
            session: self, streamID: streamID, request: headers,
            metadata: headers.metadata(sharing: &metadata), deadline: nil)
        let page = HTTP2Page(self, call, request, pages.application)
        call.isPage = true
        call.page = page
        list(call)
        if endsStream { endInput(call) } else { page.announceBody() }
    }
}

/// One plain request, and the way back to its client.
///
///     gathering ──whole──▶ answering ──respond, stream──▶ answered
///     gathering ──the application takes the body, or answers before its end──▶ …
final class HTTP2Page: WebCarrier {
    /// Asked of a source at once.
    private static let pieceBytes = 64 * 1024

    /// The answer's headers, once they are known.
    private(set) var head: [(String, [UInt8])]?
    var observer: (any WebClientObserver)?
    /// Both until the stream is gone.
    private var session: HTTP2ServerSession?
    private var call: GRPCCall?
    private var request: WebRequest
    private let application: any WebApplication
    /// Takes the body as it comes.
    private var receiver: (any WebBodyReceiver)?
    private var source: (any WebStreamSource)?

    init(
        _ session: HTTP2ServerSession, _ call: GRPCCall, _ request: WebRequest,
        _ application: any WebApplication
    ) {
        self.session = session
        self.call = call
        self.request = request
        self.application = application
    }

    var account: ClientAccount? { session?.account }

    // The request.

    /// A body follows the headers.
    func announceBody() { receiver = application.bodyReceiver(request, WebResponder(self)) }

    /// The next bytes of the body.
    func received(_ chunk: UnsafeRawBufferPointer) {
        guard let session, !isAnswered || receiver != nil else { return }
        if let receiver { return unsafe receiver.received(Array(chunk)) }
        unsafe request.body.append(contentsOf: chunk)
        session.partialBytes += chunk.count
        let limits = session.limits
        if request.body.count > limits.webBodyBytesMax || session.partialBytes > limits.partialBytesMax {
            return refuseBody()
        }
        if let call { session.claimMemory(for: call) }
    }

    /// The bytes of the body that are gathered, and the size that it may reach.
    var unfinishedBody: (held: Int, size: Int) {
        let held = request.body.count
        let sizeMax = session?.limits.webBodyBytesMax ?? held
        if let size = request.header("content-length").flatMap({ Int($0) }), size >= held {
            return (held, min(size, sizeMax))
        }
        return (held, held > account?.ledger.unreservedBytesMax ?? sizeMax ? sizeMax : held)
    }

    func refuseBody() {
        forgetBody()
        respond(WebResponse(status: 413, body: Array("413 Request Entity Too Large".utf8)))
    }

    var host: (any SessionHost)? { session?.host }

    func pauseBody() { call?.isInputPaused = true }

    func resumeBody() {
        if let call { session?.resumeInput(of: call) }
    }

    /// The request is whole. While the client has too much unread it waits, and this is called again.
    func inputEnded() {
        if let receiver = receiver.take() { return receiver.ended() }
        guard !isAnswered, let session, let call else { return }
        session.checkRoom(for: call)
        // The body still counts as unfinished, but its reservation must not hold up other clients.
        if call.awaitsRoom { return session.releaseMemory(of: call) }
        let request = request
        forgetBody()
        application.handle(request, WebResponder(self))
    }

    private func forgetBody() {
        session?.partialBytes -= request.body.count
        if let call { session?.releaseMemory(of: call) }
        request.body = []
    }

    /// The stream is gone.
    func ended() {
        forgetBody()
        session = nil
        call = nil
        receiver.take()?.cancelled()
        source.take()?.closed()
        observer.take()?.clientLeft()
    }

    // The answer.

    private var isAnswered: Bool { head != nil }

    func respond(_ response: WebResponse) {
        guard let session, let call, !isAnswered else { return }
        begin(response, [("content-length", Array(String(response.body.count).utf8))])
        if request.method != "HEAD", !response.body.isEmpty {
            call.outbound.append(unframed: response.body)
            session.count(call, bytes: response.body.count)
            session.countUnsent()
        }
        session.complete(call)
    }

    func stream(_ head: WebResponse, _ source: any WebStreamSource) {
        guard let session, let call, !isAnswered else { return source.closed() }
        begin(head, [])
        self.source = source
        session.resume(call)
    }

    private func begin(_ response: WebResponse, _ more: [(String, [UInt8])]) {
        var fields = [(":status", Array(String(response.status).utf8))]
        for header in response.headers { fields.append((header.name.lowercased(), Array(header.value.utf8))) }
        fields += more
        fields.append(("date", Array(HTTP1Response.date().utf8)))
        head = fields
        call?.owesHead = true
    }

    /// Everything said so far is written.
    func refill() {
        guard let session, let call, let source else { return }
        var piece: [UInt8] = []
        source.produce(into: &piece, limit: Self.pieceBytes)
        if !piece.isEmpty {
            let count = piece.count
            call.outbound.append(unframed: piece)
            session.count(call, bytes: count)
        }
        if source.isFinished { finishStream() }
    }

    func requestFlush() {
        if let session, let call { session.resume(call) }
    }

    func finishStream() {
        guard let session, let call, let source = source.take() else { return }
        session.complete(call)
        source.closed()
    }

    func cut() {
        if let session, let call { session.reset(call, .internalError) }
    }
}

extension RequestHeaders {
    /// The request as HTTP/1.1 would have brought it.
    func page(from peer: SocketAddress) -> WebRequest {
        func first(_ name: String) -> String { fields.first { $0.name == name }?.value ?? "" }
        let target = first(":path").split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        var kept = fields.filter { !$0.name.hasPrefix(":") }
        if !kept.contains(where: { $0.name == "host" }) {
            kept.append(WebHeader("host", first(":authority")))
        }
        return WebRequest(
            method: first(":method"), path: String(target.first ?? ""),
            query: target.count > 1 ? String(target[1]) : "", headers: kept, body: [], peer: peer)
    }
}
