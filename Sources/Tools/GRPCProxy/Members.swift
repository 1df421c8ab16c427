import EtcdAPI
import EtcdClient
import HTTP
import Logging
import Net
import SwiftProtobuf
import TLS
import Wire

/// The members of the cluster, as the proxy asks them: over one connection, to one of them at a time.
final class Members {
    let loop: EventLoop
    let cancellations: Cancellations
    private let connector: Connector
    private let failover: Failover
    private let pageSecurity: TLSContext?
    private let logger: Logger

    /// How long one attempt to connect may take.
    private static let dialTimeout: Duration = .seconds(5)

    /// What one call is made with.
    private typealias Fields = [(name: String, value: String)]

    /// Reads the files of TLS, where any endpoint wants it.
    init(
        _ endpoints: [Endpoint], _ options: ProxyOptions, loop: EventLoop, budget: ConnectionBudget,
        _ logger: Logger
    ) throws(ProxyFailure) {
        self.loop = loop
        self.logger = logger
        cancellations = Cancellations(loop)
        connector = Connector(loop: loop, budget: budget)
        let isSecure = options.speaksTLSToMembers(endpoints)
        pageSecurity = isSecure ? try options.upstreamSecurity(protocols: ["http/1.1"], logger) : nil
        var limits = GRPCClientConfiguration.limits
        limits.messageBytesMax = options.receivedBytesMax
        limits.partialBytesMax = max(limits.partialBytesMax, limits.messageBytesMax)
        // The proxy holds a window for each of its clients that does not read.
        limits.streamWindowFactorMax = 1
        limits.keepaliveInterval = options.dialKeepaliveTime
        limits.keepaliveTimeout = options.dialKeepaliveTimeout
        limits.pingsWithoutCalls = options.pingsWithoutCalls
        let configuration = GRPCClientConfiguration(limits: limits)
        let security = isSecure ? try options.upstreamSecurity(protocols: ["h2"], logger) : nil
        // Proxies of one cluster spread over its members.
        failover = Failover(
            endpoints, first: Int.random(in: endpoints.indices), checkInterval: .seconds(1), loop: loop,
            logger: logger
        ) { [connector] endpoint in
            Channel(
                [endpoint], connector: connector, loop: loop, configuration: configuration,
                security: security,
                dialTimeout: Self.dialTimeout)
        }
        synchronize(every: options.synchronizationInterval)
    }

    /// Asks with one message.
    func ask(
        _ method: Method, _ request: [UInt8], as caller: Caller, _ handler: any GRPCResponseHandler
    ) -> GRPCClientCall {
        failover.ask(method, request, metadata: caller.metadata, handler)
    }

    /// Begins a call whose messages follow.
    func open(_ method: Method, as caller: Caller, _ handler: any GRPCResponseHandler) -> GRPCClientCall {
        failover.open(method, metadata: caller.metadata, handler)
    }

    /// Asks for the proxy itself, and calls `done` once, with the last message of the answer.
    func ask(
        _ method: Method, _ request: [UInt8], as caller: Caller = .proxy, within time: Duration,
        _ done: @escaping (Result<[UInt8], GRPCStatus>) -> Void
    ) {
        let call = ask(method, request, as: caller, OwnQuestion(done))
        loop.schedule(after: time) { call.fail(.deadlineExceeded) }
    }

    /// A page of the member in use.
    func page(_ path: String, _ done: @escaping (Result<WebPage, EtcdError>) -> Void) {
        PageFetch(failover.endpoint, path, done).begin(
            connector, loop, failover.endpoint.security == .plain ? nil : pageSecurity, nil, Self.dialTimeout)
    }

    // The list of members.

    private func synchronize(every interval: Duration) {
        if interval <= .zero { return }
        loop.schedule(after: interval) { [self] in
            ask(.memberList, [], within: Self.dialTimeout) { [self] answer in
                if case .success(let bytes) = answer { lead(to: bytes) }
                synchronize(every: interval)
            }
        }
    }

    /// Reads the client URLs of a MemberListResponse; a member that has not started has none.
    private func lead(to answer: [UInt8]) {
        guard let list = try? MemberListResponse(serializedBytes: answer) else { return }
        let endpoints = list.members.flatMap(\.clientUrls).compactMap { try? Endpoint($0) }
        // What cannot be spoken with is no endpoint: it was not thought of when the proxy was started.
        let usable = endpoints.filter { $0.security != .secure || pageSecurity != nil }
        if usable.isEmpty { return logger.warning("the members have no address that the proxy could use") }
        failover.use(usable)
    }
}

/// Hears the answer to a question of the proxy itself.
private final class OwnQuestion: GRPCResponseHandler {
    private let done: (Result<[UInt8], GRPCStatus>) -> Void
    private var answer: [UInt8] = []

    init(_ done: @escaping (Result<[UInt8], GRPCStatus>) -> Void) { self.done = done }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) { answer = bytes.copied() }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        done(status.code == .ok ? .success(answer) : .failure(status))
    }
}
