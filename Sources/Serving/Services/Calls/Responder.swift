import EtcdAPI
import HTTP
import Net
import Raft
import Replication

/// Sends the answers of one event loop and ends its calls.
///
/// Every call ends here, so that it is counted, timed, logged and audited exactly once.
final class Responder {
    /// The largest message that gRPC lets a server send.
    static let messageBytesMax = 2_147_483_647

    let context: ServicesContext
    var responses: ResponseWriter
    var counters = CallCounters()
    let clients: ClientLedger
    /// The open calls that the audit log will report, by their ids. It is empty without such a log.
    var audited: [UInt64: AuditedRequest] = [:]
    /// The expired leases that the audit log will report, by their ids.
    var expiring: [Int64: AuditedRequest] = [:]
    private(set) var lastCall = EndedCall()
    var answering = AnswerTimes()

    init(_ context: ServicesContext) {
        self.context = context
        clients = ClientLedger(limits: context.limits.serving, now: context.clock())
        responses = ResponseWriter(clusterID: context.clusterID, memberID: context.member.rawValue)
    }

    /// Makes the headers of the following answers carry the present term.
    func refreshTerm() { responses.term = context.engine.status.term }

    /// Counts a request message of `size` bytes.
    func countReceived(_ method: Method, size: Int) {
        counters.received[method.rawValue] += 1
        counters.receivedBytes += UInt64(size)
    }

    /// Sends the answer of a unary call and ends it with OK.
    func respond(_ call: GRPCCall, _ method: Method, _ message: [UInt8]) {
        guard call.isOpen else { return }
        guard message.count <= Self.messageBytesMax else {
            return finish(call, method, .answerTooLarge(message.count))
        }
        if context.audit != nil { endAudit(call, .ok, answer: message) }
        send(call, method, message)
        finish(call, method, .ok)
    }

    /// The same for an answer that is made while the client reads it.
    func respond(_ call: GRPCCall, _ method: Method, from source: any MessageSource) {
        counters.sent[method.rawValue] += 1
        counters.sentBytes += UInt64(source.size)
        call.send(source)
        finish(call, method, .ok)
    }

    /// Sends one message of a stream.
    func send(_ call: GRPCCall, _ method: Method, _ message: consuming [UInt8]) {
        countSent(method, size: message.count)
        call.send(message)
    }

    /// Counts an answer message of `size` bytes.
    @inline(__always) func countSent(_ method: Method, size: Int) {
        counters.sent[method.rawValue] += 1
        counters.sentBytes += UInt64(size)
    }

    /// Ends a call. Does nothing if it has ended already by cancellation or by its deadline.
    func finish(
        _ call: GRPCCall, _ method: Method, _ status: GRPCStatus, because reason: EndReason? = nil
    ) {
        guard call.isOpen else { return }
        count(call, method, status.code)
        if status.code != .ok {
            note(call, method, status, reason ?? EndReason(status))
            if context.audit != nil { endAudit(call, status, answer: []) }
        }
        call.finish(status)
    }

    /// Counts a call that the client or its deadline has ended.
    func cancelled(_ call: GRPCCall, _ method: Method) {
        let isLate = call.deadline.map { $0 <= context.clock() } ?? false
        let code: GRPCCode = isLate ? .deadlineExceeded : .cancelled
        count(call, method, code)
        if context.audit != nil {
            endAudit(call, GRPCStatus(code, "the change may still be made"), answer: [])
        }
        note(call, method, GRPCStatus(code), isLate ? .deadlinePassed : call.endReason ?? .cancelledByClient)
    }

    /// A read that was answered just now: tells the log if it took long.
    func noteRead(
        _ call: GRPCCall, _ method: Method, _ prefix: String, _ request: @autoclosure () -> String,
        _ response: @autoclosure () -> String
    ) {
        guard let log = context.log, lastCall.time > log.thresholds.apply else { return }
        log.reportSlow(
            call, read: prefix, request(), response: response(), took: lastCall.time,
            CallStage.all(of: call, method, sent: nil))
    }

    private func count(_ call: GRPCCall, _ method: Method, _ code: GRPCCode) {
        counters.handled[method.rawValue * CallCounters.codes + Int(code.rawValue)] += 1
        let ended = context.clock()
        call.account?.charge(until: ended)
        let time = ended - call.began
        lastCall = EndedCall(ended: ended, time: time, code: code)
        counters.durations.ended(
            method, isSuccess: code == .ok, nanoseconds: ended.nanoseconds - call.began.nanoseconds)
        context.observeHandling?(method, time)
        noteTimes(call, method)
    }
}
