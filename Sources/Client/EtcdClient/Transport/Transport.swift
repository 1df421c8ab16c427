import EtcdAPI
import HTTP
import Net
import SwiftProtobuf
import TLS

/// What one client asks of its servers, and when it asks again.
///
/// - A call that found no server is asked again until its time is over: nobody has seen it.
/// - One that was lost on its way is asked again where that changes nothing (`Method.isRepeatable`).
/// - One that was refused for its token is asked once more with a new one (`Transport+Token`).
///
/// An endpoint that answers but cannot serve is left for the next.
actor Transport {
    /// How one try ended.
    struct Outcome: Sendable {
        var status: GRPCStatus
        var message: [UInt8] = []
        /// The server may have acted on it.
        var wasSent = false
        /// The connection that it was asked on (`Channel.dialCount`).
        var dial = 0
        /// Why there was no connection, the last time that there was none.
        var connectionFailure: String?
    }

    private let thread: LoopThread
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    let configuration: Configuration
    let endpoints: [Endpoint]
    private var opened: Channel?
    private(set) var isClosed = false
    /// What is under way, for those who give it up.
    var calls: [Int: GRPCClientCall] = [:]
    var streams: [Int: MessageStream] = [:]
    private var rests: [Int: (sleeper: CheckedContinuation<Void, Never>, timer: Timer?)] = [:]
    private var lastNumber = 0
    // See `Transport+Token`.
    var tokenState = TokenState.unknown
    var awaitingToken: Set<Int> = []

    /// Between two tries; each is twice as long as the one before.
    static let pauseMin: Duration = .milliseconds(25)
    static let pauseMax: Duration = .seconds(1)

    init(_ configuration: Configuration) throws(EtcdError) {
        do throws(NetError) {
            thread = try LoopThread.shared()
        } catch {
            throw EtcdError(.unavailable, "\(error)")
        }
        do throws(Endpoint.Problem) {
            endpoints = try Endpoint.list(configuration.endpoints.joined(separator: ","))
        } catch {
            throw EtcdError(.invalidArgument, "\(error)")
        }
        self.configuration = configuration
    }

    var loop: EventLoop { thread.equipment.loop }
    var connector: Connector { thread.equipment.connector }

    /// The way to the servers; made when first asked for, which reads the files of TLS.
    func channel() throws(EtcdError) -> Channel {
        if isClosed { throw .closed }
        if let opened { return opened }
        var limits = GRPCClientConfiguration.limits
        limits.keepaliveInterval = max(configuration.keepaliveTime, .seconds(10))
        limits.keepaliveTimeout = configuration.keepaliveTimeout
        limits.messageBytesMax = configuration.answerBytesMax
        let made = Channel(
            endpoints, connector: connector, loop: loop,
            configuration: GRPCClientConfiguration(limits: limits), security: try security(),
            serverName: configuration.tls?.serverName, dialTimeout: configuration.attemptTimeout)
        made.proxy = configuration.proxy
        made.token = configuration.token
        made.requiresLeader = true
        opened = made
        return made
    }

    /// Reads the files of TLS and gets a token, where either is wanted; the first call would.
    func prepare() async throws(EtcdError) {
        _ = try channel()
        try await prepareToken(configuration.timeout.map { MonotonicTime.now() + $0 })
    }

    /// What TLS is spoken with at the endpoints that want it; nil: none does.
    private func security() throws(EtcdError) -> TLSContext? {
        for endpoint in endpoints { if let context = try security(endpoint) { return context } }
        return nil
    }

    /// The same for one endpoint; `protocols`: what is spoken inside.
    func security(_ endpoint: Endpoint, protocols: [String] = ["h2"]) throws(EtcdError) -> TLSContext? {
        let tls = configuration.tls
        guard endpoint.security == .secure || endpoint.security == .asGiven && tls != nil else { return nil }
        do throws(TLSError) {
            return try TLSContext(
                .client,
                TLSSettings(
                    certificateFile: tls?.certificate, keyFile: tls?.key,
                    peer: tls?.skipsVerification == true ? .anyone : .signed(by: tls?.authorities),
                    protocols: protocols))
        } catch {
            throw EtcdError(.invalidArgument, error.description)
        }
    }

    /// Ends everything that is under way with `EtcdError.Code.cancelled`, and so what is asked later.
    func close() {
        isClosed = true
        opened?.close()
        opened = nil
        for number in rests.keys { endRest(number) }
    }

    /// Asks until it is answered, or until it must not be asked again.
    func persist(_ method: Method, _ request: [UInt8], _ deadline: MonotonicTime?) async -> Outcome {
        var pause = Self.pauseMin
        var connectionFailure: String?
        while true {
            var outcome = await attempt(method, request, deadline)
            let isLost = outcome.status.code == .unavailable
            // With TLS 1.3 a server refuses the client's certificate after the call has been sent.
            let isRefused = !outcome.wasSent || outcome.status.isConnectionError
            if isLost, isRefused { connectionFailure = outcome.status.message }
            outcome.connectionFailure = connectionFailure
            guard isLost, !outcome.wasSent || method.isRepeatable, !isClosed, !Task.isCancelled else {
                return outcome
            }
            // A port that closes each connection, as one of TLS does to plain text, must not look slow.
            if !outcome.status.message.hasPrefix("etcdserver: ") {
                connectionFailure = outcome.status.message
                outcome.connectionFailure = connectionFailure
            }
            if outcome.wasSent { leaveEndpoint(of: outcome.dial) }
            await rest(pause, until: deadline)
            if let deadline, .now() >= deadline {
                outcome.status = .deadlineExceeded
                return outcome
            }
            pause = min(pause * 2, Self.pauseMax)
        }
    }

    /// The call itself, once.
    private func attempt(_ method: Method, _ request: [UInt8], _ deadline: MonotonicTime?) async -> Outcome {
        let number = nextNumber()
        defer { calls[number] = nil }
        var dial = 0
        var outcome: Outcome = await suspend(number) { continuation in
            let answer = UnaryAnswer(continuation, loop)
            do throws(EtcdError) {
                // Work that was cancelled for the loss of its lock must not write any more.
                if Task.isCancelled { throw .cancelled }
                let channel = try channel()
                let call = channel.ask(method, request, answer)
                dial = channel.dialCount
                guard call.isOpen else { return }
                calls[number] = call
                if let deadline { answer.end(call, at: deadline) }
            } catch {
                answer.end(GRPCStatus(.cancelled, error.message), wasSent: false)
            }
        }
        outcome.dial = dial
        return outcome
    }

    /// Waits for the call or rest that `begin` files under `number`, and ends it if the task is cancelled.
    /// Other jobs of this actor may run before `begin`.
    ///
    /// Swift resumes a task on its preferred executor, and only then returns it to its actor. By default
    /// that is the shared pool, where a busy program would hold up the renewals of its own leases.
    private func suspend<Value: Sendable>(
        _ number: Int, begin: (CheckedContinuation<Value, Never>) -> Void
    ) async -> Value {
        await withTaskExecutorPreference(thread) {
            await withTaskCancellationHandler {
                await withCheckedContinuation(isolation: self, begin)
            } onCancel: {
                Task { await cancel(number) }
            }
        }
    }

    private func cancel(_ number: Int) {
        calls[number]?.cancel()
        endRest(number)
    }

    /// The endpoint of that connection cannot serve: the next has its turn, unless it has it already.
    func leaveEndpoint(of dial: Int) {
        if let opened, opened.dialCount == dial { opened.leaveEndpoint() }
    }

    func nextNumber() -> Int {
        lastNumber += 1
        return lastNumber
    }

    /// Returns after `pause`, at the deadline where that is sooner, or when the task is cancelled.
    func rest(_ pause: Duration, until deadline: MonotonicTime? = nil) async {
        let end = min(MonotonicTime.now() + pause, deadline ?? MonotonicTime(nanoseconds: .max))
        await rest(number: nextNumber(), until: end)
    }

    /// The same for a rest that `endRest` may cut short. `isOver` says whether that came before it began.
    func rest(number: Int, until end: MonotonicTime?, unless isOver: () -> Bool = { false }) async {
        await suspend(number) { (continuation: CheckedContinuation<Void, Never>) in
            if Task.isCancelled || isOver() { return continuation.resume() }
            var timer: Timer?
            if let end { timer = loop.schedule(at: end) { [self] in endRest(number) } }
            rests[number] = (continuation, timer)
        }
    }

    func endRest(_ number: Int) {
        guard let rest = rests.removeValue(forKey: number) else { return }
        if let timer = rest.timer { loop.cancel(timer) }
        rest.sleeper.resume()
    }
}

/// Hears the one message of a call, and its end.
private final class UnaryAnswer: GRPCResponseHandler {
    private var continuation: CheckedContinuation<Transport.Outcome, Never>?
    private let loop: EventLoop
    private var timer: Timer?
    private var message: [UInt8] = []

    init(_ continuation: CheckedContinuation<Transport.Outcome, Never>, _ loop: EventLoop) {
        self.continuation = continuation
        self.loop = loop
    }

    /// Ends the call at that time, wherever it is then.
    func end(_ call: GRPCClientCall, at deadline: MonotonicTime) {
        timer = loop.schedule(at: deadline) { call.fail(.deadlineExceeded) }
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        // The buffer does not leave the closure; Array copies it.
        message = unsafe bytes.withUnsafeBytes { unsafe Array($0) }
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) { end(status, wasSent: call.wasSent) }

    func end(_ status: GRPCStatus, wasSent: Bool) {
        if let timer { loop.cancel(timer) }
        timer = nil
        continuation.take()?.resume(
            returning: Transport.Outcome(status: status, message: message, wasSent: wasSent))
    }
}

extension GRPCStatus {
    /// Whether the connection failed before the server had greeted. gRPC tells that only by the text.
    fileprivate var isConnectionError: Bool { message.hasPrefix("connection error: ") }
}
