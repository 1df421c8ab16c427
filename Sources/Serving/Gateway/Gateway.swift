import EtcdAPI
import HTTP
import Net

/// The JSON gateway of one event loop: a POST below `/v3/` becomes a call of the gRPC services of that loop,
/// and its answer JSON.
package final class Gateway: WebApplication {
    /// What a request is turned away with because of whom its client's certificate names.
    private static let certificateRefusal =
        "CommonName of client sending a request against gateway will be ignored and not used as expected\n"

    /// More JSON takes more than a millisecond or two, and is read by another thread.
    static let loopBytesMax = 64 * 1024

    let calls: GRPCInnerCalls
    let loop: EventLoop
    let limits: HTTPLimits
    private let routes: GatewayRoutes
    private let usesCertificates: () -> Bool

    /// - Parameters:
    ///   - calls: of the loop's services.
    ///   - usesCertificates: users are known by their certificates now; the gateway speaks for none of them.
    package init(
        calls: GRPCInnerCalls, configuration: HTTPConfiguration, loop: EventLoop,
        usesCertificates: @escaping () -> Bool
    ) {
        self.calls = calls
        self.loop = loop
        self.usesCertificates = usesCertificates
        limits = configuration.limits
        routes = GatewayRoutes(configuration.routes)
    }

    package func handle(_ request: WebRequest, _ responder: WebResponder) {
        if WebSocket.isUpgrade(request) {
            return WebSocket.accept(request, responder, for: self, messageBytesMax: limits.webBodyBytesMax)
        }
        guard let question = question(request, responder) else { return }
        if question.route.method.kind == .unary {
            UnaryExchange(self, question, responder).begin(request.body)
        } else {
            let exchange = StreamExchange(self, question, responder)
            responder.observe(exchange)
            exchange.received(request.body)
            exchange.ended()
        }
    }

    /// Takes the body of a call in both directions as it comes, where its length is not known.
    package func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        if let length = head.header("Content-Length") {
            if Int(length) ?? .max > limits.webBodyBytesMax { responder.respond(.refusal(.requestTooLarge)) }
            return nil
        }
        guard head.method == "POST", routes.find(head.path)?.method.kind == .bidirectional,
            let question = question(head, responder)
        else { return nil }
        return StreamExchange(self, question, responder)
    }

    /// What the head of a request asks for; nil when it is answered already.
    private func question(_ request: WebRequest, _ responder: WebResponder) -> Question? {
        func refuse(_ response: WebResponse) -> Question? {
            responder.respond(response)
            return nil
        }
        guard let route = routes.find(request.path) else {
            return refuse(.refusal(GRPCStatus(.notFound, "Not Found")))
        }
        guard request.method == "POST" else {
            return refuse(.refusal(GRPCStatus(.unimplemented, "Method Not Allowed")))
        }
        if request.peerCommonName?.isEmpty == false, usesCertificates() {
            return refuse(
                WebResponse(
                    status: 400, headers: [WebHeader("Content-Type", "text/plain; charset=utf-8")],
                    body: Array(Self.certificateRefusal.utf8)))
        }
        var question = Question(route: route, peer: request.peer, commonName: request.peerCommonName)
        for header in request.headers {
            guard question.take(header) else {
                let text = "invalid grpc-timeout: \(header.value)"
                return refuse(.refusal(GRPCStatus(.invalidArgument, text)))
            }
        }
        return question
    }
}

/// The head of a request as a call sees it.
struct Question {
    let route: GatewayRoutes.Route
    let peer: SocketAddress
    /// The name in the client's certificate. It is for the audit log, and names no user.
    let commonName: [UInt8]?
    private(set) var metadata: [(key: String, value: [UInt8])] = [("grpcgateway-accept", [])]
    private(set) var timeout: Duration?

    init(route: GatewayRoutes.Route, peer: SocketAddress, commonName: [UInt8]?) {
        self.route = route
        self.peer = peer
        self.commonName = commonName
    }

    /// Keeps what a header says to the services; false for a timeout that is none.
    mutating func take(_ header: WebHeader) -> Bool {
        let prefix = "grpc-metadata-"
        switch header.name.utf8.count {
        case 13 where header.isNamed("authorization"):
            metadata.append(("authorization", Array(header.value.utf8)))
        case 12 where header.isNamed("grpc-timeout"):
            timeout = GRPCTimeout.parse(header.value)
            return timeout != nil
        case (prefix.utf8.count + 1)... where (header.name.utf8.first ?? 0) | 0x20 == UInt8(ascii: "g"):
            let name = header.name.lowercased()
            if name.hasPrefix(prefix) {
                metadata.append((String(name.dropFirst(prefix.count)), Array(header.value.utf8)))
            }
        default: break
        }
        return true
    }
}

extension WebResponse {
    private static let jsonHeader = WebHeader("Content-Type", "application/json")
    /// What etcd's gateway says of every call that was answered.
    static let answerHeaders = [jsonHeader, WebHeader("Grpc-Metadata-Content-Type", "application/grpc")]

    /// A call that failed, or never was one.
    static func refusal(_ status: GRPCStatus) -> WebResponse {
        WebResponse(status: status.httpStatus, headers: [jsonHeader], body: status.json)
    }
}

extension GRPCStatus {
    static let requestTooLarge = GRPCStatus(.invalidArgument, "etcdserver: request is too large")
    static let clientGone = GRPCStatus(.cancelled, "context canceled")
    /// A message of our own services that cannot be read.
    static let unreadableAnswer = GRPCStatus(.internal, "the answer cannot be read")
}
