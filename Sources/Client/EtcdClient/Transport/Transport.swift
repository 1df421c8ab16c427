import EtcdAPI
import HTTP
import Logging
import Net
import SwiftProtobuf
import TLS

/// What one client asks of its servers, and when it asks again.
///
/// - A call that found no server, or was refused before it ran, is asked again until its time is over.
/// - One that was lost on its way is asked again where that changes nothing (`Method.isRepeatable`).
/// - One that was refused for its token is asked once more with a new one (`Transport+Token`).
///
/// `Failover` chooses the endpoint.
actor Transport {
    /// How one try ended.
    struct Outcome: Sendable {
        var status: GRPCStatus
        var message: [UInt8] = []
        /// The server may have acted on it.
        var mayHaveRun = false
        /// Why there was no connection, the last time that there was none.
        var connectionFailure: String?
    }

    private let thread: LoopThread
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    let configuration: Configuration
    let endpoints: [Endpoint]
    private var opened: Failover?
    private(set) var isClosed = false
    /// What is under way, for those who give it up.
    private var calls: [Int: UnaryAnswer] = [:]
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
    func failover() throws(EtcdError) -> Failover {
        if isClosed { throw .closed }
        if let opened { return opened }
        var limits = GRPCClientConfiguration.limits
        limits.keepaliveInterval = max(configuration.keepaliveTime, .seconds(10))
        limits.keepaliveTimeout = configuration.keepaliveTimeout
        limits.messageBytesMax = configuration.answerBytesMax
        let (shared, security) = (GRPCClientConfiguration(limits: limits), try security())
        let made = Failover(
            endpoints, checkInterval: limits.keepaliveInterval, loop: loop, logger: configuration.logger
        ) { [connector, loop, configuration] endpoint in
            let channel = Channel(
                [endpoint], connector: connector, loop: loop, configuration: shared, security: security,
                serverName: configuration.tls?.serverName, dialTimeout: configuration.attemptTimeout)
            channel.proxy = configuration.proxy
            channel.requiresLeader = true
            return channel
        }
        made.token = configuration.token
        made.redialsSingleEndpoint = true
        opened = made
        return made
    }

    /// Reads the files of TLS and gets a token, where either is wanted; the first call would.
    func prepare() async throws(EtcdError) {
        _ = try failover()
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
            let identity = try TLSIdentity(
                .client,
                TLSSettings(
                    certificateFile: tls?.certificate, keyFile: tls?.key,
                    peer: tls?.skipsVerification == true ? .anyone : .signed(by: tls?.authorities),
                    protocols: protocols))
            return TLSContext(.client) { [logger = configuration.logger] in
                if case .refused(let error) = identity.renew(atOnce: true) {
                    logger?.warning(
                        "the changed TLS files cannot be used, so the earlier ones stay in use",
                        metadata: ["error": "\(error)"])
                }
                return identity.current
            }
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
            let isRefused = !outcome.mayHaveRun || outcome.status.isConnectionError
            if isLost, isRefused { connectionFailure = outcome.status.message }
            outcome.connectionFailure = connectionFailure
            guard isLost, !outcome.mayHaveRun || method.isRepeatable, !isClosed, !Task.isCancelled else {
                return outcome
            }
            // A port that closes each connection, as one of TLS does to plain text, must not look slow.
            if !outcome.status.message.hasPrefix("etcdserver: "), outcome.status != .endpointLeft {
                connectionFailure = outcome.status.message
                outcome.connectionFailure = connectionFailure
            }
            logRepetition(of: method, after: outcome.status)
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
        return await suspend(number) { continuation in
            let answer = UnaryAnswer(continuation, loop)
            do throws(EtcdError) {
                // Work that was cancelled for the loss of its lock must not write any more.
                if Task.isCancelled { throw .cancelled }
                answer.call = try failover().ask(method, request, answer)
                calls[number] = answer
                if let deadline { answer.abort(at: deadline) }
            } catch {
                answer.abort(GRPCStatus(.cancelled, error.message))
            }
        }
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
        calls[number]?.abort(GRPCStatus(.cancelled, EtcdError.cancelled.message))
        endRest(number)
    }

    nonisolated func logRepetition(of method: Method, after status: GRPCStatus) {
        configuration.logger?.debug(
            "repeating a call to etcd", metadata: ["method": "\(method.name)", "error": "\(status.message)"])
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
    var call: GRPCClientCall?

    init(_ continuation: CheckedContinuation<Transport.Outcome, Never>, _ loop: EventLoop) {
        self.continuation = continuation
        self.loop = loop
    }

    /// Ends the call at that time, wherever it is then.
    func abort(at deadline: MonotonicTime) {
        timer = loop.schedule(at: deadline) { [self] in abort(.deadlineExceeded) }
    }

    /// Does not wait for the stream to close, which takes a server that reads.
    func abort(_ status: GRPCStatus) {
        call?.fail(status)
        end(status, mayHaveRun: call?.mayHaveRun ?? false)
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        message = call.keep(bytes)
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) { end(status, mayHaveRun: call.mayHaveRun) }

    private func end(_ status: GRPCStatus, mayHaveRun: Bool) {
        if let timer { loop.cancel(timer) }
        timer = nil
        continuation.take()?.resume(
            returning: Transport.Outcome(status: status, message: message, mayHaveRun: mayHaveRun))
    }
}

extension GRPCStatus {
    /// Whether the connection failed before the server had greeted. gRPC tells that only by the text.
    fileprivate var isConnectionError: Bool { message.hasPrefix("connection error: ") }
}
