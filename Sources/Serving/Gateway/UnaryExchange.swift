import EtcdAPI
import HTTP
import Net
import Wire

/// One request that is answered by one message.
final class UnaryExchange: GRPCReplyReader, WebClientObserver {
    /// A larger answer is turned into JSON as the client takes it.
    private static let wholeBytesMax = 256 * 1024
    /// Go's server sends a longer text as a chunk. Perl's AnyEvent::HTTP gathers a chunk, but hands a body
    /// with Content-Length to its caller read by read.
    private static let unchunkedBytesMax = 2048

    private let gateway: Gateway
    private let question: Question
    /// Until the request is answered.
    private var responder: WebResponder?
    private var call: GRPCCall?
    private var timer: Timer?

    init(_ gateway: Gateway, _ question: Question, _ responder: WebResponder) {
        self.gateway = gateway
        self.question = question
        self.responder = responder
    }

    /// Asks; what stands behind the first JSON value means nothing, and no value is an empty message.
    func begin(_ body: [UInt8]) {
        let type = question.route.request
        guard body.count > Gateway.loopBytesMax else { return ask(Self.message(body, type)) }
        guard let call = openedCall() else { return }
        gateway.calls.offload(for: call, holding: body.count, { Self.message(body, type) }, then: ask)
    }

    private func ask(_ message: Result<[UInt8], MalformedJSON>) {
        switch message {
        case .failure(let error):
            refuse(GRPCStatus(.invalidArgument, error.text))
            if let call { over(call) }
        case .success(let message):
            guard let call = call ?? openedCall() else { return }
            // The span ends with the call.
            unsafe call.deliver(message.span.bytes)
            call.endInput()
        }
    }

    /// Nil if the call is refused at once.
    private func openedCall() -> GRPCCall? {
        responder?.observe(self)
        let call = gateway.calls.open(
            route: question.route.route, metadata: question.metadata, peer: question.peer,
            commonName: question.commonName, responder: responder, reader: self)
        if responder == nil { return nil }
        self.call = call
        if let timeout = question.timeout {
            timer = gateway.loop.schedule(at: .now() + timeout) { call.expire() }
        }
        return call
    }

    private static func message(_ body: [UInt8], _ type: Schema.Message) -> Result<[UInt8], MalformedJSON> {
        Result { () throws(MalformedJSON) in
            var scanner = JSONScanner()
            var end = 0
            if try !scanner.scan(body, from: &end), try !scanner.end() { return [] }
            return try RequestReader.read(body, at: 0, as: type)
        }
    }

    func spoke(_ call: GRPCCall) {
        guard let outcome = call.outcome else { return }
        if outcome == .ok { answer(call.popReply(), of: call) } else { refuse(outcome) }
        over(call)
    }

    private func answer(_ reply: GRPCReply?, of call: GRPCCall) {
        let type = question.route.response
        switch reply {
        case .bytes(let message) where message.count > Self.wholeBytesMax:
            answer(.source(HeldMessage(message)), of: call)
        case .bytes(let message):
            do throws(WireError) {
                let json = try ResponseWriter.json(message, as: type)
                var response = WebResponse(status: 200, headers: WebResponse.answerHeaders, body: json)
                response.isOneChunk = json.count > Self.unchunkedBytesMax
                responder.take()?.respond(response)
            } catch { refuse(.unreadableAnswer) }
        case .source(let source):
            guard let responder = responder.take() else { return source.released() }
            LargeAnswer(source, type, gateway.loop, of: call).begin(responder)
        case .part, nil: refuse(.unreadableAnswer)
        }
    }

    private func refuse(_ status: GRPCStatus) { responder.take()?.respond(.refusal(status)) }

    private func over(_ call: GRPCCall) {
        self.call = nil
        if let timer = timer.take() { gateway.loop.cancel(timer) }
        call.letGo()
    }

    /// Whoever has asked for a lock may be dead. All else is answered soon, and perhaps heard.
    func clientFellSilent() {
        guard question.route.waitsForOthers, let call else { return }
        refuse(.clientGone)
        over(call)
    }

    func clientLeft() {
        responder = nil
        if let call { over(call) }
    }
}
