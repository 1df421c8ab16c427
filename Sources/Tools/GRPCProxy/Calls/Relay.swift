import EtcdAPI
import EtcdClient
import HTTP
import Net
import Telemetry
import Wire

/// One request of a client and its answer, which may be many messages (a snapshot, an election that is
/// observed).
///
///     awaiting ──message──▶ asking ──answer──▶ answering ──▶ over
///                           ▲    │
///                           └────┘ after a pause, where asking twice does what asking once does
///
/// A client that reads slowly holds its member back, not the proxy's memory.
final class Relay: GRPCHandler, GRPCResponseHandler {
    /// Bytes that wait for the client beyond which its member is held back.
    private static let waitingMax = 1024 * 1024
    /// How long a request without a deadline is repeated at members that refuse it. While none is reached
    /// it waits without a limit, as at etcd's proxy.
    private static let patience: Duration = .seconds(5)
    private static let pauseMax: Duration = .seconds(1)

    private unowned let calls: ProxyCalls
    private let call: GRPCCall
    private let method: Method
    private let caller: Caller
    private var request: [UInt8]?
    private var asked: GRPCClientCall?
    private var pause: Duration = .milliseconds(25)
    private var hasAnswer = false
    /// For a Range: what its answer is remembered by.
    private var question: ReadCache.Question?
    private var isSerializable = false

    init(_ calls: ProxyCalls, _ call: GRPCCall, _ method: Method) {
        self.calls = calls
        self.call = call
        self.method = method
        caller = Caller(call)
    }

    // From the client.

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        if request != nil { return }  // there is one, whatever else is sent
        calls.metrics.received(method)
        do {
            var request = bytes.copied()
            // Some members of etcd would read beyond the key of a Range, and so beyond the namespace.
            if let schema = RequestSchema(method) { request = try schema.plain(request) }
            if let namespace = calls.namespace {
                // The span ends with the call.
                request = unsafe try namespace.entering(method.shapes.request, request.span.bytes)
            }
            self.request = request
            // Other calls may wait for as long as a lock is held.
            if method.service == .kv { calls.hold(request.count, for: call) }
            if method == .range, try answerFromCache(request) { return }
            if method == .memberList, let directory = calls.directory {
                return directory.list { [self] answer in finish(with: answer) }
            }
        } catch let fault as RequestSchema.Fault {
            return calls.finish(call, method, GRPCStatus(fault))
        } catch {
            return calls.finish(call, method, .malformedRequest)
        }
        ask()
    }

    func halfClosed(_ call: GRPCCall) {
        if request == nil { calls.finish(call, method, GRPCStatus(.unknown, "EOF")) }
    }

    func cancelled(_ call: GRPCCall) {
        calls.cancelled(call, method)
        if let asked { calls.members.cancellations.cancel(request: asked) }
    }

    func drained(_ call: GRPCCall) { asked?.resumeInput() }

    /// Splits off whether a read may be answered by any member; true when it was answered here.
    private func answerFromCache(_ request: [UInt8]) throws(WireError) -> Bool {
        let isSerializableField = 7
        var linearizable: [UInt8] = []
        var cursor = WireCursor()
        var start = 0
        // The span lives no longer than this call.
        let bytes = unsafe request.span.bytes
        while let field = try cursor.next(in: bytes) {
            if field.number == isSerializableField {
                isSerializable = field.value != .varint(0)
            } else {
                linearizable.appendSpan(bytes.extracting(start..<cursor.offset))
            }
            start = cursor.offset
        }
        let question = ReadCache.Question(caller: caller, request: linearizable)
        self.question = question
        guard isSerializable else { return false }
        guard let answer = calls.cachedAnswer(to: question) else {
            calls.metrics.cacheMisses.add(1)
            return false
        }
        calls.metrics.cacheHits.add(1)
        finish(with: answer)
        return true
    }

    /// The proxy knows the answer itself.
    private func finish(with answer: [UInt8]) {
        guard call.isOpen else { return }
        calls.send(call, method, answer)
        calls.finish(call, method, .ok)
    }

    private func ask() {
        guard call.isOpen, let request else { return }
        guard request.count <= calls.requestBytesMax else {
            let text =
                "trying to send message larger than max (\(request.count) vs. \(calls.requestBytesMax))"
            return calls.finish(call, method, GRPCStatus(.resourceExhausted, text))
        }
        call.mayTakeEffect = method.outlastsCall
        asked = nil  // the call may end before it is returned
        asked = calls.members.ask(method, request, as: caller, self)
    }

    // From the member.

    func message(_ asked: GRPCClientCall, _ bytes: borrowing RawSpan) {
        guard call.isOpen else { return }
        let header = AnswerHeader(ofAnswer: bytes)
        if let question, calls.ordersReads, isSerializable, header.revision < calls.header.revision {
            // This member is behind what the proxy has answered already: the leader is not.
            isSerializable = false
            request = question.request
            return ask()
        }
        hasAnswer = true
        calls.heard(header)
        let answer: [UInt8]
        do {
            answer = try calls.namespace?.leaving(method.shapes.answer, bytes) ?? asked.keep(bytes)
        } catch {
            asked.cancel()
            return calls.finish(
                call, method, GRPCStatus(.internal, "the answer of the member cannot be read"))
        }
        if let question {
            calls.keep(answer, to: question, revision: header.revision)
        }
        calls.send(call, method, answer)
        if call.queuedBytes > Self.waitingMax { asked.pauseInput() }
    }

    func ended(_ asked: GRPCClientCall, _ status: GRPCStatus) {
        guard asked === self.asked || self.asked == nil, call.isOpen else { return }
        if mayAskAgain(asked, status) {
            calls.members.loop.schedule(after: pause) { [self] in ask() }
            pause = min(pause * 2, Self.pauseMax)
        } else if call.mayTakeEffect, asked.mayHaveRun, status.invitesRepetition, !status.isEtcdLeaderless {
            calls.finish(call, method, .requestTimedOut)
        } else {
            calls.finish(call, method, status)
        }
    }

    private func mayAskAgain(_ asked: GRPCClientCall, _ status: GRPCStatus) -> Bool {
        // The write has found no leader, and is in no log. A change of members may be dropped for good.
        if status.isProposalDropped, !hasAnswer { return method.service != .cluster }
        guard status.code == .unavailable, !hasAnswer, !asked.mayHaveRun || method.isRepeatable else {
            return false
        }
        // The deadline of a call that has one ends it without us.
        return call.deadline != nil || !asked.wasSent || calls.members.loop.now - call.began < Self.patience
    }
}

extension GRPCStatus {
    fileprivate var isProposalDropped: Bool { code == .unknown && message == "raft proposal dropped" }

    /// The proxy sends no deadline, so only a member of etcd says this of a write, which has found no leader
    /// there (server/etcdserver/v3_server.go). etcd's proxy passes it on, and Go's client repeats the write.
    fileprivate var isEtcdLeaderless: Bool { self == .deadlineExceeded }

    /// As a member says it.
    static let malformedRequest = GRPCStatus(RequestSchema.Fault.malformed)

    fileprivate init(_ fault: RequestSchema.Fault) {
        let isTooDeep = if case .tooDeep = fault { true } else { false }
        self.init(isTooDeep ? .invalidArgument : .internal, fault.text)
    }
}
