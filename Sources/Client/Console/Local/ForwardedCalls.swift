import EtcdAPI
import EtcdClient
import HTTP
import Net
import Wire

/// Passes the calls of the JSON gateway on to a cluster by gRPC, with the credentials of a client.
final class ForwardedCalls: GRPCApplication {
    /// A message, nil at the end of a stream, or why there is none.
    fileprivate typealias Answer = Result<[UInt8]?, GRPCStatus>

    /// Further calls end with code 8. A browser has six connections.
    private static let callsMax = 256

    fileprivate let client: Client
    fileprivate let timeout: Duration?
    fileprivate let tasks: LoopTasks<Answer>

    init(_ client: Client, timeout: Duration?, loop: EventLoop) {
        self.client = client
        self.timeout = timeout
        tasks = LoopTasks(loop, capacity: Self.callsMax)
    }

    func opened(_ call: GRPCCall) {
        guard let method = call.route.flatMap(Method.init) else {
            return call.finish(call.unknownMethodStatus)
        }
        call.handler = ForwardedCall(method, self)
    }
}

/// Collects the requests of one call, and then reads its answers as fast as the browser takes them.
private final class ForwardedCall: GRPCHandler {
    /// They take a time that grows with the database, and end when the page gives them up.
    private static let longMethods: Set<Method> = [.compact, .defragment, .prefixes]
    /// With more unread bytes the next answer is not asked for.
    private static let queuedBytesMax = 1 << 20

    private let method: Method
    private let calls: ForwardedCalls
    private var requests: [[UInt8]] = []
    private var stream: StreamReader?
    private var task: Task<Void, Never>?

    init(_ method: Method, _ calls: ForwardedCalls) {
        self.method = method
        self.calls = calls
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) { requests.append(bytes.copied()) }

    func halfClosed(_ call: GRPCCall) {
        if method.isStream { stream = StreamReader(calls.client, method, requests) }
        read(call)
    }

    func drained(_ call: GRPCCall) { read(call) }

    func cancelled(_ call: GRPCCall) { task?.cancel() }

    private func read(_ call: GRPCCall) {
        guard task == nil, call.isOpen, call.queuedBytes < Self.queuedBytesMax else { return }
        let timeout = Self.longMethods.contains(method) ? nil : calls.timeout
        task = calls.tasks.start { [client = calls.client, method, stream, requests] in
            do throws(EtcdError) {
                if let stream { return .success(try await stream.next()) }
                return .success(try await client.ask(method, encoded: requests.first ?? [], within: timeout))
            } catch {
                return .failure(
                    GRPCStatus(GRPCCode(rawValue: error.code.rawValue) ?? .unknown, error.message))
            }
        } then: { [self] answer in
            pass(answer, to: call)
        }
        if task == nil { call.finish(GRPCStatus(.resourceExhausted, "etcdserver: too many requests")) }
    }

    private func pass(_ answer: ForwardedCalls.Answer, to call: GRPCCall) {
        switch answer {
        case .failure(let status): call.finish(status)
        case .success(let message):
            if let message { call.send(message) }
            if message == nil || !method.isStream { call.finish() }
        }
        task = nil
        read(call)
    }
}
