import Backend
import CPlatform
import Console
import DaemonConfiguration
import EtcdAPI
import Gateway
import HTTP
import Journal
import Logging
import MVCC
import Net
import Pacing
import Profiling
import Recovery
import RunningMember
import Scheduling
import Services
import Store
import Telemetry

/// Starts the event loops of a member. Everything that a loop owns is created on its thread.
struct LoopSetup: Sendable {
    private let configuration: ServerConfiguration
    private let store: MemberStore
    private let links: MemberLinks
    private let telemetry: MemberTelemetry
    private let security: MemberSecurity
    private let sockets: Sockets
    private let budget: ConnectionBudget
    private let log: CallLog
    private let limitLog: LimitLog
    private let spool: SpoolFiles
    private let pages: PageRequests
    private let lastBackup: LastBackup
    private let revisionAges = RevisionAges()

    init(_ member: Member, budget: ConnectionBudget) {
        (configuration, store, links, telemetry) = (
            member.configuration, member.store, member.links, member.telemetry
        )
        (security, sockets, pages, self.budget) = (
            member.security, member.sockets, member.paging.requests, budget
        )
        // Event loops read these files, and have to find them in the page cache.
        spool = SpoolFiles(
            in: links.volume.directory.snapshots, on: SystemDisk(pacer: links.backlogs.pacer),
            status: links.status,
            logger: links.logger)
        limitLog = LimitLog(telemetry.logger)
        lastBackup = LastBackup(links.volume, telemetry.metrics.member.lastBackup)
        let diagnostics = configuration.diagnostics
        log = CallLog(
            thresholds: CallLog.Thresholds(
                request: diagnostics.warningUnaryRequestDuration, apply: diagnostics.warningApplyDuration),
            logger: telemetry.logger)
    }

    /// Runs the event loop `index` on this thread. It opens the ports for metrics at once, so that probes
    /// are answered while the member waits for its cluster, and the client ports when `.serve` arrives.
    func runLoop(_ index: Int) {
        do throws(NetError) {
            let loop = try EventLoop(doorbell: links.switchboard.loopBells[index])
            let services = makeServices(index)
            let listeners = LoopListeners()
            let health = LoopHealth(
                links: links, probe: services.probe, calls: telemetry.calls,
                loop: loop)
            try listeners.serve(
                server(loop, services, grpc: nil, web: endpoints(.metrics, health), budget.forProbes),
                sockets.metrics,
                Acceptors(loop, security.web?.identity, "client", telemetry.logger))
            let thread = LoopThread(
                loop: loop, driver: LoopDriver(services, index: index, link: links.engine),
                grace: configuration.requestTimeout, listeners: listeners,
                open: { open(loop, services, listeners, health) })
            thread.run()
        } catch {
            telemetry.fatal(
                "event loop \(index) could not be started, and without it the member cannot serve "
                    + "clients: \(error). Remove the cause and start the member again")
        }
    }

    private func makeServices(_ index: Int) -> LoopServices {
        var limits = ServicesLimits()
        limits.requestBytesMax = Int(configuration.limits.requestBytes)
        limits.txnOperationsMax = Int(configuration.limits.txnOperationsMax)
        limits.quotaBackendBytes = Int64(configuration.storage.quotaBackendBytes)
        limits.electionTimeout = configuration.consensus.electionTimeout
        limits.heartbeatInterval = configuration.consensus.heartbeatInterval
        limits.progressInterval = configuration.diagnostics.watchProgressNotifyInterval
        limits.membershipRules = configuration.membershipRules
        limits.leaseCheckpoints = configuration.features.isEnabled(.leaseCheckpoint)
        limits.knowsUsersByCertificate = configuration.security.client.clientCertificateAuth
        limits.bcryptCost = Int(configuration.security.bcryptCost)
        let loopCount = links.switchboard.loops.count
        let budget = configuration.inflightBytes(in: .own)
        limits.reads.sortedPairsMax = budget / SortRoom.budgetBytesPerPair
        limits.serving.budgetBytes = budget / loopCount
        if configuration.storage.isCompressing || store.keyspace.environment.hasCompressedValues {
            // A loop expands one value at a time, and no request keeps one while it waits.
            limits.serving.budgetBytes -= min(ValueCompression.bufferSizeMax, budget / loopCount / 2)
        }
        limits.serving.waitingBytesMax = MemoryBudget.own[.clientExcess]
        limits.serving.watchConnectionBytesMax = MemoryBudget.own[.clientExcess] / 8
        limits.serving.proposalsMax /= loopCount
        var context = links.servicesContext(limits, metrics: telemetry.calls)
        if configuration.web.extensiveMetrics {
            let timed = telemetry.metrics.grpc.methods.map(\.handling)
            context.observeHandling = { timed[$0.rawValue]?.observe($1) }
        }

        context.spoolSpace = spool
        context.log = log
        (context.failedHandshakes, context.revisionAges) = (telemetry.metrics.handshakes, revisionAges)
        context.backedUp = { [lastBackup] in lastBackup.note() }
        context.bootClock = { .nanoseconds(platform_boot_ns()) }
        context.audit = telemetry.audit
        if let tracer = telemetry.tracer { context.trace = { tracer.trace($0) } }
        let cache = DatabaseCache(
            store.keyspace, pages, clock: { MonotonicTime.now().nanoseconds },
            wake: { [bell = links.switchboard.loopBells[index]] in bell.ring() })
        return LoopServices(context: context, index: index, reader: store.keyspace.makeReader(cache: cache))
    }

    private var httpLimits: HTTPLimits {
        let given = configuration.limits
        var limits = HTTPLimits()
        limits.messageBytesMax = Int(given.requestBytes) + 512 * 1024
        limits.concurrentStreamsMax = given.concurrentStreams
        limits.keepaliveMinTime = given.keepAliveMinTime
        limits.keepaliveInterval = given.keepAliveInterval
        limits.keepaliveTimeout = given.keepAliveTimeout
        limits.slowAnswerTime = configuration.diagnostics.warningUnaryRequestDuration
        limits.unsentBytesMax = MemoryBudget.own[.clientExcess]
        limits.partialBytesMax = max(MemoryBudget.own[.clientExcess], limits.messageBytesMax)
        // A message is larger as JSON: base64 makes four bytes of three, and names and escapes are added.
        limits.webBodyBytesMax = max(limits.webBodyBytesMax, 2 * limits.messageBytesMax)
        return limits
    }

    private var http: HTTPConfiguration {
        HTTPConfiguration(
            limits: httpLimits, routes: GRPCRoutes(LoopServices.paths),
            metadataKeys: LoopServices.metadataKeys + (telemetry.tracer == nil ? [] : Tracer.metadataKeys))
    }

    private func server(
        _ loop: EventLoop, _ services: LoopServices, grpc: LoopServices?, web: (any WebApplication)?,
        _ budget: ConnectionBudget
    ) -> HTTPServer {
        let server = HTTPServer(loop: loop, configuration: http, grpc: grpc, web: web, budget: budget)
        server.offersHTTP2 = true
        server.clients = services.clients
        server.whenEnded = connectionEnded
        server.whenLimited = { [limitLog] limit, who in
            limitLog.write(limit: limit.rawValue, limit.explanation, who: who, at: loop.now.nanoseconds)
        }
        return server
    }

    private func open(
        _ loop: EventLoop, _ services: LoopServices, _ listeners: LoopListeners, _ health: LoopHealth
    ) {
        services.followFault()
        guard !exchange(&health.isServing, with: true) else { return }
        do throws(NetError) {
            let access = AccessControl(origins: configuration.web.allowedOrigins)
            let gateway = makeGateway(loop, services, http)
            let profiles = configuration.web.profilingEnabled ? ProfilePages(loop) : nil
            let pages = forBrowsers(endpoints(.client(access), health, gateway, profiles), loop)
            // --listen-client-http-urls takes plain HTTP away from the client port.
            let (logger, failed) = (telemetry.logger, telemetry.metrics.handshakes)
            let client = Acceptors(loop, security.client?.identity, "client", logger, counting: failed)
            let web = Acceptors(loop, security.web?.identity, "client", logger, counting: failed)
            let main = server(loop, services, grpc: services, web: sockets.web.isEmpty ? pages : nil, budget)
            try listeners.serve(main, sockets.client, client)
            try listeners.serve(
                server(loop, services, grpc: nil, web: pages, budget.forPages), sockets.web, web)
        } catch {
            telemetry.fatal(
                "the member cannot accept connections of clients: \(error). Correct its certificates or "
                    + "its --listen-client-urls, and start it again")
        }
    }

    private func connectionEnded(_ peer: SocketAddress, _ reason: EndReason, _ failure: String?) {
        telemetry.metrics.requests.ends.with("connection", reason.rawValue).add()
        guard telemetry.logger.logLevel <= .debug else { return }
        var metadata: Logger.Metadata = ["remote": "\(peer)", "reason": "\(reason.rawValue)"]
        if let failure { metadata["error"] = "\(failure)" }
        telemetry.logger.debug("connection ended", metadata: metadata)
    }

    /// --enable-grpc-gateway
    private func makeGateway(
        _ loop: EventLoop, _ services: LoopServices, _ http: HTTPConfiguration
    ) -> Gateway? {
        guard configuration.web.gatewayEnabled else { return nil }
        let knowsCertificates = configuration.security.client.clientCertificateAuth
        return Gateway(
            calls: GRPCInnerCalls(configuration: http, application: services),
            configuration: http, loop: loop,
            usesCertificates: { [auth = store.auth] in knowsCertificates && auth.isEnabled })
    }

    /// Puts the rules for browsers before the pages, with the console if there is --enable-ui.
    private func forBrowsers(_ pages: WebEndpoints, _ loop: EventLoop) -> any WebApplication {
        let behind: any WebApplication =
            configuration.web.consoleEnabled
            ? MemberConsole(before: pages, configuration, auth: store.auth, loop: loop) : pages
        return OriginGuard(before: behind, OriginPolicy(configuration), logger: telemetry.logger)
    }

    private func endpoints(
        _ listener: WebEndpoints.Listener, _ health: LoopHealth, _ gateway: Gateway? = nil,
        _ profiles: ProfilePages? = nil
    ) -> WebEndpoints {
        WebEndpoints(
            listener, source: health, registry: telemetry.registry, metrics: telemetry.metrics,
            arguments: CommandLine.arguments, logger: telemetry.logger, gateway: gateway,
            profiles: profiles)
    }
}

extension ServerConfiguration {
    /// The memory for requests and answers in flight.
    func inflightBytes(in group: ControlGroup) -> Int {
        let usual = MemoryBudget(limit: group.memoryBytes)[.calls]
        let wanted = limits.inflightBytes == 0 ? usual : Int(clamping: limits.inflightBytes)
        return min(max(wanted, 1 << 20), 1 << 40)
    }

    /// The rules for the changes of the membership that this member is asked for.
    var membershipRules: MembershipRules {
        MembershipRules(isStrict: cluster.strictReconfigCheck, learnersMax: cluster.learnersMax)
    }
}
