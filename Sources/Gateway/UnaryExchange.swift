import HTTP
import Net
import Wire

/// One request that is answered by one message.
final class UnaryExchange: GRPCReplyReader, WebClientObserver {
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
        let message: [UInt8]
        do throws(MalformedJSON) {
            message = try Self.message(body, question.route.request)
        } catch {
            return refuse(GRPCStatus(.invalidArgument, error.text))
        }
        responder?.observe(self)
        let call = gateway.calls.open(
            route: question.route.route, metadata: question.metadata, peer: question.peer, reader: self)
        if responder == nil { return }  // refused at once
        self.call = call
        // The span ends with the call.
        unsafe call.deliver(message.span.bytes)
        call.endInput()
        if let timeout = question.timeout, responder != nil {
            timer = gateway.loop.schedule(at: .now() + timeout) { call.expire() }
        }
    }

    private static func message(
        _ body: [UInt8], _ type: Schema.Message
    ) throws(MalformedJSON) -> [UInt8] {
        var scanner = JSONScanner()
        var end = 0
        if try !scanner.scan(body, from: &end), try !scanner.end() { return [] }
        return try RequestReader.read(body, at: 0, as: type)
    }

    func spoke(_ call: GRPCCall) {
        guard let outcome = call.outcome else { return }
        if outcome == .ok { answer(call.popReply()) } else { refuse(outcome) }
        over(call)
    }

    private func answer(_ reply: GRPCReply?) {
        let type = question.route.response
        switch reply {
        case .bytes(let message):
            do throws(WireError) {
                let json = try ResponseWriter.json(message, as: type)
                let response = WebResponse(status: 200, headers: WebResponse.answerHeaders, body: json)
                responder.take()?.respond(response)
            } catch { refuse(.unreadableAnswer) }
        case .source(let source):
            guard let responder = responder.take() else { return source.released() }
            LargeAnswer(source, type, gateway.loop).begin(responder)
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
