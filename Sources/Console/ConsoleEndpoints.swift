import DaemonConfiguration
import HTTP
import Net
import Services
import Store

/// Serves `/ui/` on one event loop, and keeps pages of other origins from the endpoints behind it.
package final class ConsoleEndpoints: WebApplication {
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

    private let others: any WebApplication
    private let origins: OriginPolicy
    private let doctor: DoctorPage

    /// `others` gets the requests for all other paths.
    package init(
        before others: any WebApplication, _ configuration: ServerConfiguration, auth: AuthStore,
        loop: EventLoop
    ) {
        self.others = others
        origins = OriginPolicy(configuration)
        doctor = DoctorPage(configuration, auth: auth, loop: loop)
    }

    package func handle(_ request: WebRequest, _ responder: WebResponder) {
        if let refusal = origins.refusal(ofOrigin: request) { return responder.respond(refusal) }
        guard request.path == "/ui" || request.path.hasPrefix(Self.root) else {
            return others.handle(request, responder)
        }
        responder.headers = Self.protections
        if let refusal = origins.refusal(ofHost: request) { return responder.respond(refusal) }
        switch (request.method, request.path) {
        case ("POST", "/ui/doctor"): doctor.handle(request, responder)
        case (_, "/ui/doctor"): responder.respond(.onlyAllows("POST"))
        case ("GET", _), ("HEAD", _): responder.respond(Self.file(at: request.path))
        default: responder.respond(.onlyAllows("GET, HEAD"))
        }
    }

    package func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        origins.refusal(ofOrigin: head) == nil ? others.bodyReceiver(head, responder) : nil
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

extension WebResponse {
    fileprivate static func onlyAllows(_ methods: String) -> WebResponse {
        .error(405, "Method Not Allowed", [WebHeader("Allow", methods)])
    }
}
