import EtcdAPI
import Gateway
import HTTP
import Net
import Undo
import Wire

/// Serves `/ui/` on one event loop, of a member or of `etcdctl ui`.
package final class ConsolePages {
    /// What the page reads from `/ui/about` when it starts.
    package struct Settings: Sendable {
        let isReadOnly: Bool
        let times: RevisionTimes
        /// Nil on a member, where the page logs in. Otherwise the user of etcdctl, or empty if it is unknown.
        let localUser: String?

        package init(isReadOnly: Bool, times: RevisionTimes, localUser: String? = nil) {
            self.isReadOnly = isReadOnly
            self.times = times
            self.localUser = localUser
        }
    }

    /// Further jobs on this event loop are refused with 429.
    private static let jobsMax = 8
    private static let root = "/ui/"

    /// The page loads only its own files, connects only to its member, cannot turn a text into markup, and
    /// cannot be framed, embedded or reached through `window.opener`. There are no headers of CORS.
    private static let protections = [
        WebHeader(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                + "require-trusted-types-for 'script'; trusted-types 'none'"),
        WebHeader("X-Frame-Options", "DENY"),
        WebHeader("X-Content-Type-Options", "nosniff"),
        WebHeader("Cross-Origin-Opener-Policy", "same-origin"),
        WebHeader("Cross-Origin-Resource-Policy", "same-origin"),
        WebHeader("Referrer-Policy", "same-origin"),
        WebHeader("Cache-Control", "no-store"),
    ]

    private static let mediaTypes: [Substring: String] = [
        "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
    ]

    private let settings: Settings
    private let jobs: LoopTasks<WebResponse>

    package init(_ settings: Settings, loop: EventLoop) {
        self.settings = settings
        jobs = LoopTasks(loop, capacity: Self.jobsMax)
    }

    package static func serves(_ path: String) -> Bool { path == "/ui" || path.hasPrefix(root) }

    /// Judges the call that the gateway makes of a path, which has many spellings. Renewing a lease keeps its
    /// keys, so it counts as a change.
    static func mayChange(at path: String) -> Bool {
        guard let method = Gateway.method(at: path) else { return Job(rawValue: path)?.writes == true }
        return method.isAudited && method != .authenticate || method == .leaseKeepAlive
    }

    /// The answer of a read-only console to a request that could change something, or nil.
    package func refusal(ofChange request: WebRequest) -> WebResponse? {
        guard settings.isReadOnly, Self.mayChange(at: request.path) else { return nil }
        return .error(403, "This console is read-only.")
    }

    /// `access` is asked for jobs only, and returns nil if the request lacks a login.
    package func handle(_ request: WebRequest, _ responder: WebResponder, access: () -> ClusterAccess?) {
        responder.headers = Self.protections
        guard let job = Job(rawValue: request.path) else {
            guard request.onlyFetches else { return responder.respond(.onlyAllows("GET, HEAD")) }
            return responder.respond(request.path == "/ui/about" ? about : Self.file(at: request.path))
        }
        guard request.method == "POST" else { return responder.respond(.onlyAllows("POST")) }
        guard let access = access() else {
            return responder.respond(.error(401, "etcdserver: invalid auth token"))
        }
        if let refusal = refusal(ofChange: request) { return responder.respond(refusal) }
        answer(responder) { [settings] in await job.answer(request, access, settings.times) }
    }

    /// Answers with what `work` returns on another thread.
    func answer(_ responder: WebResponder, by work: @escaping @Sendable () async -> WebResponse) {
        if jobs.start(work, then: responder.respond) != nil { return }
        responder.respond(.error(429, "etcdserver: too many requests"))
    }

    private var about: WebResponse {
        let json = JSONWriter.object { json in
            json.flag("isReadOnly", settings.isReadOnly)
            json.flag("hasTimes", !settings.times.isEmpty)
            json.flag("isLocal", settings.localUser != nil)
            json.text("user", settings.localUser ?? "")
        }
        return .json(json.string)
    }

    private static func file(at path: String) -> WebResponse {
        // The location is relative, so that it also holds below the path of a reverse proxy.
        if path == "/ui" { return WebResponse(status: 302, headers: [WebHeader("Location", "ui/")]) }
        let name = path == root ? "index.html" : String(path.dropFirst(root.count))
        guard let text = pageTexts[name], let type = mediaTypes[name.split(separator: ".").last ?? ""] else {
            return .notFound
        }
        return .text(text, type: "\(type); charset=utf-8")
    }
}

extension WebRequest {
    package var onlyFetches: Bool { method == "GET" || method == "HEAD" }
}

extension WebResponse {
    fileprivate static func onlyAllows(_ methods: String) -> WebResponse {
        .error(405, "Method Not Allowed", [WebHeader("Allow", methods)])
    }
}
