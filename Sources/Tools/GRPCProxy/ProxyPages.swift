import EtcdAPI
import EtcdClient
import HTTP
import Net
import Profiling
import Telemetry
import Wire

/// The pages of a proxy. Source: etcd server/proxy/grpcproxy/health.go, metrics.go.
///
/// | path | says |
/// |---|---|
/// | /health | whether the cluster answers a read |
/// | /metrics | what the member in use says there |
/// | /proxy/health | whether it also takes a watch |
/// | /proxy/metrics | what the proxy counts |
final class ProxyPages: WebApplication {
    private let members: Members
    private let metrics: ProxyMetrics
    /// --enable-pprof
    private let profiles: ProfilePages?

    init(_ members: Members, _ metrics: ProxyMetrics, _ profiles: ProfilePages?) {
        self.members = members
        self.metrics = metrics
        self.profiles = profiles
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        guard request.method == "GET" else {
            return responder.respond(.text(405, "Method Not Allowed\n", [WebHeader("Allow", "GET")]))
        }
        if let profiles, request.path.hasPrefix("/debug/pprof") { return profiles.handle(request, responder) }
        switch request.path {
        case "/health": checkRead { responder.respond(.health($0)) }
        case "/proxy/health":
            checkRead { [self] problem in
                if problem != nil { return responder.respond(.health(problem)) }
                WatchCheck.begin(members) { responder.respond(.health($0)) }
            }
        case "/metrics":
            members.page("/metrics") { result in
                guard case .success(let page) = result, page.status == 200 else {
                    return responder.respond(.text(500, "Internal server error\n"))
                }
                responder.respond(.metrics(page.body))
            }
        case "/proxy/metrics": responder.respond(.metrics(Array(metrics.text().utf8)))
        default: responder.respond(.text(404, "404 page not found\n"))
        }
    }

    /// Reads a key; who may not read it was answered, too.
    private func checkRead(_ done: @escaping (String?) -> Void) {
        members.ask(.range, [0x0a, 1, UInt8(ascii: "a")], within: .seconds(1)) { answer in
            guard case .failure(let status) = answer, status.code != .permissionDenied else {
                return done(nil)
            }
            done("GET ERROR:\(status.message)")
        }
    }
}

/// Asks for a watch, to see whether one is given.
private final class WatchCheck: GRPCResponseHandler {
    private var done: ((String?) -> Void)?

    private init(_ done: @escaping (String?) -> Void) { self.done = done }

    static func begin(_ members: Members, _ done: @escaping (String?) -> Void) {
        let check = WatchCheck(done)
        let call = members.open(.watch, as: .proxy, check)
        call.send([0x0a, 3, 0x0a, 1, UInt8(ascii: "a")])  // create_request { key: "a" }
        members.loop.schedule(after: .seconds(3)) { call.cancel() }
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        done.take()?(nil)
        call.cancel()
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) { done.take()?("WATCH TIMEOUT") }
}

extension WebResponse {
    fileprivate static func text(_ status: Int, _ text: String, _ headers: [WebHeader] = []) -> WebResponse {
        let type = WebHeader("Content-Type", "text/plain; charset=utf-8")
        return WebResponse(status: status, headers: headers + [type], body: Array(text.utf8))
    }

    fileprivate static func metrics(_ page: [UInt8]) -> WebResponse {
        WebResponse(
            status: 200, headers: [WebHeader("Content-Type", MetricsRegistry.contentType)], body: page)
    }

    /// Nil: all is well.
    fileprivate static func health(_ problem: String?) -> WebResponse {
        let body = JSONWriter.object { json in
            json.text("health", String(problem == nil))
            json.text("reason", problem ?? "")
        }.string
        return problem == nil ? .text(200, body) : .text(503, body + "\n")
    }
}
