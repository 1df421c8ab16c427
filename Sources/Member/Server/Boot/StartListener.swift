import DaemonConfiguration
import HTTP
import Logging
import Net
import Recovery
import Synchronization
import Telemetry

/// Serves the peer and metrics ports during a start with --initial-cluster-state=auto, on a thread of its
/// own. It tells the other members that this one waits, and a supervisor that the process is alive.
final class StartListener: WebApplication, Sendable {
    /// Nil unless the member waits for a cluster.
    let report = Mutex<PeerReport.Waiting?>(nil)
    /// Has the running members that have sent a request.
    let calls = Mutex(PeerReports())
    private let threads = MemberThreads()
    private let bell: Doorbell
    private let isClosed = Atomic(false)

    init(
        _ sockets: Sockets, _ configuration: ServerConfiguration, _ security: MemberSecurity, log: DaemonLog
    ) throws {
        bell = try Doorbell()
        try threads.start("start-listener") { [self] in
            do { try serve(sockets, configuration, security, log.logger) } catch {
                log.fatal("the peer port cannot be served: \(error)")
            }
        }
    }

    /// Leaves the ports to the member. They stay bound.
    func close() {
        isClosed.store(true, ordering: .releasing)
        bell.ring()
        threads.join("start-listener")
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        if request.path == "/livez" { return responder.respond(.text(200, "ok")) }
        if let (cluster, urls) = PeerReport.caller(of: request) {
            calls.withLock { $0.noteCall(ofCluster: cluster, from: urls, at: .now()) }
        }
        let headers = report.withLock { $0 }.map { PeerReport.waiting($0).headers } ?? []
        responder.respond(.text(503, "the member is starting", headers: headers))
    }

    private func serve(
        _ sockets: Sockets, _ configuration: ServerConfiguration, _ security: MemberSecurity, _ logger: Logger
    ) throws {
        let loop = try EventLoop(doorbell: bell)
        var limits = HTTPLimits()
        limits.idleTimeout = configuration.consensus.readTimeout
        let server = HTTPServer(
            loop: loop, configuration: HTTPConfiguration(limits: limits, routes: GRPCRoutes([])), grpc: nil,
            web: self, budget: try Daemon.connectionBudget())
        server.offersHTTP2 = true
        let listeners = LoopListeners()
        try listeners.serve(server, sockets.peer, Acceptors(forPeers: loop, configuration, security, logger))
        try listeners.serve(
            server, sockets.metrics, Acceptors(loop, security.web?.identity, "client", logger))
        while !isClosed.load(ordering: .acquiring) { loop.runPass() }
        server.close()
    }
}
