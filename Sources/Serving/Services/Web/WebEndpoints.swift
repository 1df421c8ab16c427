import HTTP
import Logging
import Telemetry
import Wire

/// The pages for people, probes and Prometheus: one instance per event loop and kind of listener.
///
/// | path | listener |
/// |---|---|
/// | /health, /livez, /readyz, /metrics | all |
/// | /version, /debug/vars | client |
///
/// `/v3/…`, `/v3beta/…` and `/v3alpha/…` on a client listener go to the JSON gateway, if there is one;
/// everything else is 404.
package final class WebEndpoints: WebApplication {
    /// Which listener the pages are for.
    package enum Listener: Sendable {
        case client(AccessControl)
        /// `--listen-metrics-urls`: health and metrics only, open to every host.
        case metrics
    }

    private let listener: Listener
    private let source: any HealthSource
    private let registry: MetricsRegistry
    private let metrics: ServerMetrics
    private let arguments: [String]
    private let gateway: (any WebApplication)?
    private let profiles: (any WebApplication)?
    private let health: HealthPage
    private let checks: CheckPages

    /// - Parameters:
    ///   - source: kept; it lives on the same loop.
    ///   - arguments: the process's command line, for /debug/vars.
    ///   - gateway: nil with --enable-grpc-gateway=false.
    ///   - profiles: what is below /debug/pprof with --enable-pprof.
    package init(
        _ listener: Listener, source: any HealthSource, registry: MetricsRegistry, metrics: ServerMetrics,
        arguments: [String], logger: Logger, gateway: (any WebApplication)? = nil,
        profiles: (any WebApplication)? = nil
    ) {
        self.listener = listener
        self.source = source
        self.registry = registry
        self.metrics = metrics
        self.arguments = arguments
        self.gateway = gateway
        self.profiles = profiles
        let complain = { (page: String, reason: String) in
            logger.warning("\(page) error", metadata: ["reason": .string(reason)])
        }
        health = HealthPage(source: source, metrics: metrics.requests, complain: complain)
        checks = CheckPages(source: source, metrics: metrics.requests, complain: complain)
    }

    package func handle(_ request: WebRequest, _ responder: WebResponder) {
        guard case .client(let access) = listener else { return route(request, responder.respond) }
        if let response = access.intercept(request) { return responder.respond(response) }
        responder.headers = access.headers(for: request)
        if let gateway = gateway(for: request) { return gateway.handle(request, responder) }
        route(request, responder.respond)
    }

    package func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        guard case .client(let access) = listener, let gateway = gateway(for: head),
            access.intercept(head) == nil
        else { return nil }
        responder.headers = access.headers(for: head)
        return gateway.bodyReceiver(head, responder)
    }

    private func gateway(for request: WebRequest) -> (any WebApplication)? {
        if request.path.hasPrefix("/debug/pprof") { return profiles }
        guard request.path.hasPrefix("/v3") else { return nil }
        return ["/v3/", "/v3beta/", "/v3alpha/"].contains(where: request.path.hasPrefix) ? gateway : nil
    }

    private func route(_ request: WebRequest, _ respond: @escaping (WebResponse) -> Void) {
        if let (page, list) = CheckPages.find(request.path) {
            return checks.answer(page, list, request, respond)
        }
        switch (request.path, listener) {
        case ("/health", _): health.answer(request, respond)
        case ("/metrics", _):
            if WebQuery(request.query).has("describe") { return respond(.text(registry.descriptions())) }
            source.refreshCounters { [self] in respond(scrape()) }
        case ("/version", .client): respond(request.method == "GET" ? .json(source.versions) : .onlyGet)
        case ("/debug/vars", .client): respond(variables())
        case (let path, .client) where path.hasPrefix("/debug/pprof"):
            respond(
                .error(404, "Started with --enable-pprof the server has a profile of its processors here."))
        case ("/ui", .client), ("/ui/", .client):
            respond(.error(404, "Started with --enable-ui the server has its console here."))
        default: respond(.notFound)
        }
    }

    private func scrape() -> WebResponse {
        metrics.web.scrapesInFlight.set(1)
        let text = registry.text()
        metrics.web.scrapesInFlight.set(0)
        metrics.web.scrapes.with("200").add()
        return .text(text, type: MetricsRegistry.contentType)
    }

    /// What Go's expvar shows, as far as this process has it.
    private func variables() -> WebResponse {
        var line = JSONWriter()
        line.array(nil, Secrets.hidden(inArguments: arguments)) { $0.text(nil, $1) }
        let body = """
            {
            "cmdline": \(line.string),
            "file_descriptor_limit": \(ProcessMetrics.descriptorLimit),
            "memstats": {},
            "raft.status": \(source.raftStatus)
            }

            """
        return .text(body, type: "application/json; charset=utf-8")
    }
}
