import COpenSSL
import HTTP
import Scheduling
import Wire

/// Lets a WebSocket speak to a web application as if it had sent a POST (RFC 6455): each message is a piece
/// of the request's body, each line of the answer a message. The cookie `token` or the subprotocol
/// `Bearer, TOKEN` stands for the Authorization header, which browsers cannot set.
/// Source: tmc/grpc-websocket-proxy, what etcd uses.
final class WebSocket: WebCarrier, WebStreamSource, WebBodyReceiver {
    private let request: WebRequest
    private let application: any WebApplication
    private var frames: WebSocketFrames.Reader
    /// The connection, from the upgrade to its end.
    private var connection: WebStream?

    // Towards the application.
    var observer: (any WebClientObserver)?
    private var receiver: (any WebBodyReceiver)?
    private var source: (any WebStreamSource)?
    private var isAsked = false
    private var isAnswered = false

    /// Frames to be written, of which the connection has got the first `writtenBytes`.
    private var output: [UInt8] = []
    private var writtenBytes = 0
    /// Beyond so many of them only the last ping is answered (RFC 6455 section 5.5.3).
    private static let unreadBytesMax = 1 << 20
    private var lastPing: [UInt8]?
    /// A line is one frame, as in etcd, because simple clients do not join frames. The answer of a unary
    /// call is not measured. Beyond this size it leaves in fragments (RFC 6455 section 5.4).
    private static let frameBytesMax = 8 << 20
    /// The part of the answer's present line that is in no frame yet.
    private var line: [UInt8] = []
    private var isFragmented = false
    /// What the last frame of `output` lacks. No other frame can be sent meanwhile.
    private var frameBytesLeft = 0
    /// The memory of `line` and `output`, for an answer that comes in pieces.
    private var memory: Reservation?
    private var isOver = false
    var isFinished: Bool { isOver && output.isEmpty }
    var mayEndAnywhere: Bool { false }

    static func isUpgrade(_ request: WebRequest) -> Bool {
        request.lists("websocket", in: "upgrade")
            && (request.method == "GET" || request.lists("upgrade", in: "connection"))
    }

    /// Answers the request that asks for a WebSocket.
    static func accept(
        _ request: WebRequest, _ responder: WebResponder, for application: any WebApplication,
        messageBytesMax: Int
    ) {
        let key = request.header("Sec-WebSocket-Key") ?? ""
        var head = WebResponse(
            status: 101,
            headers: [
                WebHeader("Upgrade", "websocket"), WebHeader("Connection", "Upgrade"),
                WebHeader("Sec-WebSocket-Accept", acceptance(of: key)),
            ])
        if request.header("Sec-WebSocket-Protocol")?.hasPrefix("Bearer") == true {
            head.headers.append(WebHeader("Sec-WebSocket-Protocol", "Bearer"))
        }
        let socket = WebSocket(request, application, messageBytesMax)
        guard request.method == "GET", !key.isEmpty, request.lists("13", in: "sec-websocket-version"),
            let connection = responder.upgrade(head, socket, socket)
        else {
            let headers = [
                WebHeader("Content-Type", "text/plain; charset=utf-8"),
                WebHeader("Sec-WebSocket-Version", "13"),
            ]
            let (status, text) = request.method == "GET" ? (400, "Bad Request") : (405, "Method Not Allowed")
            return responder.respond(
                WebResponse(status: status, headers: headers, body: Array("\(text)\n".utf8)))
        }
        socket.begin(connection)
    }

    /// RFC 6455 section 4.2.2.
    private static func acceptance(of key: String) -> String {
        let text = Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)
        var digest = [UInt8](repeating: 0, count: 20)
        // A SHA-1 is 20 bytes, what the array holds.
        _ = unsafe SHA1(text, text.count, &digest)
        return Base64.text(digest)
    }

    private init(_ request: WebRequest, _ application: any WebApplication, _ messageBytesMax: Int) {
        self.application = application
        frames = WebSocketFrames.Reader(messageBytesMax: messageBytesMax)
        var inner = request
        inner.method = "POST"
        let dropped = ["upgrade", "connection", "content-length", "transfer-encoding"]
        inner.headers.removeAll { header in
            dropped.contains(header.name.lowercased()) || header.name.lowercased().hasPrefix("sec-websocket-")
        }
        if let token = Self.token(of: request) {
            inner.headers.removeAll { $0.isNamed("authorization") }
            inner.headers.append(WebHeader("Authorization", "Bearer \(token)"))
        }
        self.request = inner
    }

    /// The token in the cookie, or else in the subprotocols.
    private static func token(of request: WebRequest) -> Substring? {
        if let cookie = request.items(in: "cookie", separator: ";").first(where: { $0.hasPrefix("token=") }) {
            let value = cookie.dropFirst("token=".count)
            return value.hasPrefix("\"") && value.hasSuffix("\"") ? value.dropFirst().dropLast() : value
        }
        return request.items(in: "sec-websocket-protocol").drop { $0 != "Bearer" }.dropFirst().first
    }

    private func begin(_ connection: WebStream) {
        self.connection = connection
        receiver = application.bodyReceiver(request, WebResponder(self))
        readMessages()
    }

    // From the client.

    var heldBytes: Int { frames.heldBytes + (receiver?.heldBytes ?? 0) }

    func received(_ piece: [UInt8]) {
        frames.append(piece)
        if connection != nil { readMessages() }
    }

    private func readMessages() {
        do throws(WebSocketFrames.Ending) {
            while !isOver, let message = try frames.next() { handle(message) }
        } catch {
            if frameBytesLeft == 0 { WebSocketFrames.appendClose(error, to: &output) }
            leave()
        }
        connection?.requestFlush()
    }

    private func handle(_ message: WebSocketFrames.Message) {
        switch message.opcode {
        case .text, .binary, .more:
            if let receiver { return receiver.received(message.payload) }
            // The first message is the whole request of a call that takes one. Others mean nothing.
            if isAsked || isAnswered { return }
            isAsked = true
            var request = request
            request.body = message.payload
            application.handle(request, WebResponder(self))
        case .ping where output.count >= Self.unreadBytesMax || frameBytesLeft > 0: lastPing = message.payload
        case .ping: WebSocketFrames.append(.pong, message.payload, to: &output)
        case .pong: break
        case .close:
            if frameBytesLeft == 0 { WebSocketFrames.appendClose(answering: message.payload, to: &output) }
            leave()
        }
    }

    func ended() {}

    func cancelled() { leave() }

    /// The client is gone, or is told so.
    private func leave() {
        isOver = true
        isAnswered = true
        let (receiver, source, observer) = (receiver.take(), source.take(), observer.take())
        receiver?.cancelled()
        source?.closed()
        observer?.clientLeft()
    }

    // From the application.

    func respond(_ response: WebResponse) {
        if isAnswered { return }
        isAnswered = true
        receiver = nil
        appendLines(response.body + [UInt8(ascii: "\n")])
        finishStream()
    }

    func stream(_ head: WebResponse, _ source: any WebStreamSource) {
        if isAnswered { return source.closed() }
        isAnswered = true
        self.source = source
        if let share = (source as? any AnswerSource)?.share {
            memory = Reservation(0, of: .answers, for: share)
        }
        connection?.requestFlush()
    }

    var host: (any SessionHost)? { connection?.host }

    func requestFlush() { connection?.requestFlush() }

    func finishStream() {
        if isOver { return }
        appendFrame(isLast: true)
        if frameBytesLeft == 0 { WebSocketFrames.appendClose(.normal, to: &output) }
        leave()
        connection?.requestFlush()
    }

    func pauseBody() { connection?.pauseBody() }

    func resumeBody() { connection?.resumeBody() }

    func cut() { connection?.close() }

    /// `lineBytesLeft` is what the last line lacks, with its line feed.
    private func appendLines(_ bytes: [UInt8], lineBytesLeft: Int? = nil) {
        var rest = bytes.dropFirst(frameBytesLeft)
        output += bytes.prefix(frameBytesLeft)
        frameBytesLeft -= bytes.count - rest.count
        answerLastPing()
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            line += rest[..<end]
            appendFrame(isLast: true)
            rest = rest[(end + 1)...]
        }
        line += rest
        if let lineBytesLeft, !line.isEmpty {
            frameBytesLeft = lineBytesLeft - 1
            WebSocketFrames.appendHead(.text, size: line.count + frameBytesLeft, to: &output)
            output += exchange(&line, with: [])
        }
        if isFragmented ? !line.isEmpty : !mayHoldLine { appendFrame(isLast: false) }
    }

    private func answerLastPing() {
        guard frameBytesLeft == 0, !isOver, let ping = lastPing.take() else { return }
        WebSocketFrames.append(.pong, ping, to: &output)
    }

    /// While memory is short, fragments begin earlier.
    private var mayHoldLine: Bool {
        guard let share = (source as? any AnswerSource)?.share else {
            return line.count <= Self.frameBytesMax
        }
        if line.count <= share.scheduler.limits.wholeAnswerBytes { return true }
        return line.count <= Self.frameBytesMax && share.hasRoom(forAnswer: 0)
    }

    private func appendFrame(isLast: Bool) {
        guard isFragmented || !line.isEmpty else { return }
        WebSocketFrames.append(isFragmented ? .more : .text, line, isLast: isLast, to: &output)
        (line, isFragmented) = ([], !isLast)
    }

    // To the client.

    func produce(into output: inout [UInt8], limit: Int) {
        if let source, self.output.count < limit {
            var piece: [UInt8] = []
            var lineBytesLeft: Int?
            if let answer = source as? any AnswerSource {
                lineBytesLeft = answer.produceLines(into: &piece, limit: limit)
            } else {
                source.produce(into: &piece, limit: limit)
            }
            appendLines(piece, lineBytesLeft: lineBytesLeft)
            if source.isFinished { finishStream() }
            // A connection that gets no output does not ask again by itself.
            if !piece.isEmpty, self.output.isEmpty { requestFlush() }
        }
        answerLastPing()
        let piece = self.output[writtenBytes...].prefix(limit)
        output += piece
        writtenBytes = piece.endIndex
        if writtenBytes == self.output.count {
            // The source was not asked in this call.
            if writtenBytes >= limit { requestFlush() }
            (self.output, writtenBytes) = ([], 0)
        }
        memory?.resize(to: line.count + self.output.count)
    }

    func closed() {
        connection = nil
        memory = nil
        leave()
    }
}

extension WebRequest {
    /// The items of all headers of a name, without the blanks around them.
    fileprivate func items(in name: String, separator: Character = ",") -> [Substring] {
        headers.filter { $0.isNamed(name) }.flatMap { $0.value.split(separator: separator) }
            .map { $0.drop(while: \.isWhitespace).prefix { !$0.isWhitespace } }
    }

    fileprivate func lists(_ token: String, in name: String) -> Bool {
        items(in: name).contains { $0.lowercased() == token }
    }
}
