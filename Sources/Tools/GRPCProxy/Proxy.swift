import EtcdClient
import HTTP
import Logging
import Net
import Profiling
import TLS
import Telemetry

/// A proxy at work, all of it on the thread of one event loop.
final class Proxy {
    /// What open calls have to finish when the proxy ends.
    private static let grace: Duration = .seconds(5)
    private static let renewalInterval: Duration = .seconds(1)

    private let loop: EventLoop
    private let logger: Logger
    private let calls: ProxyCalls
    private let directory: ProxyDirectory?
    private let servers: [HTTPServer]
    private let identity: TLSIdentity?

    init(
        _ options: ProxyOptions, _ sockets: ProxySockets, budget: ConnectionBudget, loop: EventLoop,
        _ logger: Logger
    ) throws {
        self.loop = loop
        self.logger = logger
        let members = try Members(sockets.endpoints, options, loop: loop, budget: budget.forPeers, logger)
        directory = options.advertisedAddress.isEmpty ? nil : ProxyDirectory(members, options, logger)
        identity = try options.clientSecurity(host: sockets.host)
        let metrics = ProxyMetrics()
        calls = ProxyCalls(members, options, metrics, directory)
        let pages = ProxyPages(members, metrics, options.servesProfiles ? ProfilePages(loop) : nil)
        let configuration = HTTPConfiguration(
            limits: options.clientLimits, routes: ProxyCalls.routes, metadataKeys: Caller.metadataKeys)
        let limitLog = LimitLog(logger)
        func server(_ grpc: ProxyCalls?) -> HTTPServer {
            let server = HTTPServer(
                loop: loop, configuration: configuration, grpc: grpc, web: pages,
                budget: grpc == nil ? budget.forProbes : budget)
            server.whenLimited = { limit, who in
                limitLog.write(limit: limit.rawValue, limit.explanation, who: who, at: loop.now.nanoseconds)
            }
            return server
        }
        let acceptor = identity.map { identity in
            TLSAcceptor(loop: loop, identity: identity) { refusal in
                if refusal.isSilent { return }
                logger.warning(
                    "rejected connection on client endpoint",
                    metadata: ["remote-addr": "\(refusal.peer)", "error": "\(refusal.error)"])
            }
        }
        let carry = acceptor.map { acceptor in { (connection: Connection) in acceptor.carry(connection) } }
        let main = server(calls)
        try main.serve(sockets.clients, carry: carry)
        guard let socket = sockets.metrics else {
            servers = [main]
            return
        }
        let side = server(nil)
        side.offersHTTP2 = true
        try side.serve(socket, carry: sockets.isMetricsSecure ? carry : nil)
        servers = [main, side]
    }

    /// Serves until `stop` has done its work.
    func run() {
        directory?.begin()
        renewCertificates()
        loop.run()
    }

    /// Takes no more clients, lets those that are there finish, and ends `run`.
    func stop() {
        let end = { [self] in
            var open = servers.count
            for server in servers {
                server.drain(grace: Self.grace) { [self] in
                    open -= 1
                    if open == 0 { loop.stop() }
                }
            }
            calls.endStreams()
        }
        if let directory { directory.end(end) } else { end() }
    }

    /// Looks whether the files have changed: a few system calls a second.
    private func renewCertificates() {
        guard let identity else { return }
        switch identity.renew() {
        case nil: break
        case .renewed: logger.info("certificates were renewed")
        case .refused(let error):
            logger.warning(
                "a certificate has changed and is no good; what it was before stays in use",
                metadata: ["error": "\(error)"])
        }
        loop.schedule(after: Self.renewalInterval) { [self] in renewCertificates() }
    }
}

extension ProxyOptions {
    fileprivate var clientLimits: HTTPLimits {
        var limits = HTTPLimits()
        limits.messageBytesMax = max(sendBytesMax + 512 * 1024, 4 * 1024 * 1024)  // grpc-go takes 4 MiB
        limits.partialBytesMax = max(limits.partialBytesMax, limits.messageBytesMax)
        limits.concurrentStreamsMax = UInt32(maxConcurrentStreams)
        limits.keepaliveMinTime = keepaliveMinTime
        limits.keepaliveInterval = keepaliveInterval
        limits.keepaliveTimeout = keepaliveTimeout
        return limits
    }
}
