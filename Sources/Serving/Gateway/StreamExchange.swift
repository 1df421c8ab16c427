import DequeModule
import EtcdAPI
import HTTP
import Net
import Scheduling
import Wire

/// One request that is answered by lines, `{"result":{…}}` for each message; its body is a sequence of JSON
/// values.
///
///     waiting ──first value, or the body's end──▶ calling ──first message──▶ answering ──call over──▶ over
///        └──malformed──▶ over                        └──call failed: its status──▶ over
///
/// What the client does not take stays in the call's queue, where the services see it.
final class StreamExchange: GRPCReplyReader, WebBodyReceiver, AnswerSource, WebClientObserver {
    /// Larger messages are written as the client takes them.
    private static let wholeBytesMax = 64 * 1024
    /// gRPC's prefix is a flag and the size of the message.
    private static let prefixBytes = 5
    /// The messages that another thread reads at a time, and the services then get in one pass.
    private static let batchMax = 512

    private let gateway: Gateway
    private let question: Question
    /// Until the answer begins.
    private var responder: WebResponder?
    private var stream: WebStream?
    private var call: GRPCCall?
    private var timer: Timer?
    /// Why the answer ends before its call does.
    private var refusal: GRPCStatus?
    private(set) var isFinished = false
    /// The message that is being written, if it is large.
    private var large: LineWriter?
    private var largeMemory: Reservation?
    private var framing = LineWriter.Framing.plain
    /// An element for each queued message that comes in parts.
    private var textSizes: Deque<Int?> = []

    /// Nil while another thread reads it.
    private var values: ValueReader?
    /// What has come meanwhile.
    private var later: [UInt8] = []
    private var isPaused = false
    private var isBodyWhole = false
    private var hasValue = false

    var share: Share? { call?.account?.share }
    var mayEndAnywhere: Bool { false }

    init(_ gateway: Gateway, _ question: Question, _ responder: WebResponder) {
        self.gateway = gateway
        self.question = question
        self.responder = responder
        values = ValueReader(of: question.route.request)
    }

    private var isOver: Bool { responder == nil && stream == nil || refusal != nil }

    // The request.

    var heldBytes: Int { values?.heldBytes ?? later.count }

    func received(_ piece: [UInt8]) {
        if isOver { return }
        if later.isEmpty { later = piece } else { later += piece }
        readValues()
        pauseOrResume()
    }

    func ended() {
        isBodyWhole = true
        readValues()
        pauseOrResume()
    }

    func backlogEnded() { pauseOrResume() }

    /// Holds the client back while another thread reads its values, or its messages wait for the service.
    private func pauseOrResume() {
        let pauses = !isBodyWhole && !isOver && (values == nil || call?.hasBacklog == true)
        guard pauses != isPaused else { return }
        isPaused = pauses
        if pauses {
            responder?.pauseBody() ?? stream?.pauseBody()
        } else {
            responder?.resumeBody() ?? stream?.resumeBody()
        }
    }

    /// Does nothing while another thread reads. It is called again when that one has ended.
    private func readValues() {
        guard !isOver, var reader = values.take() else { return }
        reader.append(later)
        later = []
        let isWhole = isBodyWhole
        guard reader.heldBytes > Gateway.loopBytesMax else {
            let batch = reader.read(isWhole: isWhole)
            values = reader
            return deliver(batch, isWhole: isWhole)
        }
        guard let call = openedCall() else { return }
        gateway.calls.offload(for: call, holding: reader.heldBytes, refused: refuse) { [reader] in
            var reader = reader
            let batch = reader.read(atMost: Self.batchMax, isWhole: isWhole)
            return (reader, batch)
        } then: { [self] reader, batch in
            values = reader
            deliver(batch, isWhole: isWhole)
            if !batch.isLast || !later.isEmpty || isWhole != isBodyWhole { readValues() }
            pauseOrResume()
        }
    }

    private func deliver(_ batch: ValueReader.Batch, isWhole: Bool) {
        for message in batch.messages where !isOver { deliver(message) }
        if isOver { return }
        if let failure = batch.failure { return refuse(GRPCStatus(.invalidArgument, failure.text)) }
        guard batch.isLast else { return }
        if heldBytes > gateway.limits.webBodyBytesMax { return refuse(.requestTooLarge) }
        guard isWhole else { return }
        // No value is an empty message where there has to be one.
        if question.route.method.kind == .serverStream, !hasValue { deliver([]) }
        openedCall()?.endInput()
    }

    private func deliver(_ message: [UInt8]) {
        hasValue = true
        // The span ends with the call.
        unsafe openedCall()?.deliver(message.span.bytes)
    }

    func cancelled() { clientLeft() }

    private func openedCall() -> GRPCCall? {
        if call != nil || isOver { return call }
        let call = gateway.calls.open(
            route: question.route.route, metadata: question.metadata, peer: question.peer,
            commonName: question.commonName, responder: responder, reader: self)
        self.call = call
        if let timeout = question.timeout, call.outcome == nil {
            timer = gateway.loop.schedule(at: .now() + timeout) { call.expire() }
        }
        if call.outcome != nil || !call.isRead { spoke(call) }
        return call
    }

    /// The client sent what is no request.
    private func refuse(_ status: GRPCStatus) {
        if let responder = responder.take() {
            responder.respond(.refusal(status))
            return over()
        }
        refusal = status
        stream?.requestFlush()
    }

    // The answer.

    func spoke(_ call: GRPCCall) {
        if let stream { return stream.requestFlush() }
        guard self.call != nil else { return }  // still being opened
        if !call.isRead {
            guard let responder = responder.take() else { return }
            // Without this header nginx holds the lines back until its buffer is full.
            let unbuffered = WebHeader("X-Accel-Buffering", "no")
            let head = WebResponse(status: 200, headers: WebResponse.answerHeaders + [unbuffered])
            stream = responder.stream(head, self)
        } else if let outcome = call.outcome {
            let response = WebResponse(
                status: outcome.httpStatus, headers: WebResponse.answerHeaders,
                body: outcome == .ok ? [] : outcome.jsonLine)
            responder.take()?.respond(response)
            over()
        }
    }

    func textSize(ofElements bytes: [UInt8]) -> Int {
        let size = LineWriter.textSize(ofEvents: bytes, in: question.route.response)
        if size == nil { refusal = .unreadableAnswer }
        return size ?? 0
    }

    func expectParts(textSize: Int?) { textSizes.append(textSize) }

    func produceLines(into output: inout [UInt8], limit: Int) -> Int? {
        framing = .sized
        produce(into: &output, limit: limit)
        return large?.bytesLeft
    }

    func produceChunks(into output: inout [UInt8], limit: Int) -> Bool {
        framing = .chunk
        produce(into: &output, limit: limit)
        return true
    }

    func produce(into output: inout [UInt8], limit: Int) {
        guard let call, !isFinished else { return }
        while output.count < limit {
            switch large?.write(into: &output, limit: limit) {
            case .wrote:
                guard large?.isFinished == true else { continue }
                large = nil
                largeMemory = nil
            case .measured: return stream?.requestFlush() ?? ()
            case .needsMore, nil:
                guard refusal == nil, large?.missing != 0, let reply = call.popReply() else {
                    return finish(call, &output)
                }
                append(reply, of: call, to: &output)
            }
        }
    }

    /// Ends the answer if nothing more can come.
    private func finish(_ call: GRPCCall, _ output: inout [UInt8]) {
        if large?.missing == 0 { refusal = .unreadableAnswer }
        guard let status = refusal ?? (call.isRead ? call.outcome : nil) else { return }
        // Half of a message cannot be taken back.
        if large?.bytesLeft != nil { return stream?.close() ?? () }
        if large?.hasBegun == true { append(line: [UInt8(ascii: "\n")], to: &output) }
        if status != .ok { append(line: status.jsonLine, to: &output) }
        isFinished = true
    }

    private func append(line: [UInt8], to output: inout [UInt8]) {
        if framing == .chunk { output.appendChunk(line) } else { output += line }
    }

    private func append(_ reply: GRPCReply, of call: GRPCCall, to output: inout [UInt8]) {
        switch reply {
        case .bytes(let message) where message.count > Self.wholeBytesMax:
            beginLarge(message, size: message.count, textSize: nil)
        case .bytes(let message):
            do throws(WireError) {
                append(line: try ResponseWriter.line(message, as: question.route.response), to: &output)
            } catch { refusal = .unreadableAnswer }
        case .source(let source):
            append(.bytes(source.read(upTo: source.size)), of: call, to: &output)
            source.released()
        case .part(let part) where large == nil:
            let size = part.prefix(Self.prefixBytes).reduce(0) { $0 << 8 | Int($1) }
            let head = Array(part.dropFirst(Self.prefixBytes))
            let textSize = textSizes.removeFirst().flatMap { events in
                LineWriter.textSize(ofHead: head, in: question.route.response).map { $0 + events }
            }
            beginLarge(head, size: size, textSize: textSize)
        case .part(let part):
            large?.add(part)
            if large?.holdsMessage == false { largeMemory?.resize(to: part.count) }
        }
    }

    private func beginLarge(_ bytes: [UInt8], size: Int, textSize: Int?) {
        large = LineWriter(question.route.response, size: size, textSize: textSize, framing)
        large?.add(bytes)
        guard let share else { return }
        largeMemory = Reservation(large?.holdsMessage == true ? size : bytes.count, of: .answers, for: share)
    }

    func closed() { over() }

    // The client.

    func clientFellSilent() {
        responder.take()?.respond(.refusal(.clientGone))
        over()
    }

    func clientLeft() {
        responder = nil
        over()
    }

    private func over() {
        (stream, large) = (nil, nil)
        largeMemory = nil
        if let timer = timer.take() { gateway.loop.cancel(timer) }
        call.take()?.letGo()
    }
}
