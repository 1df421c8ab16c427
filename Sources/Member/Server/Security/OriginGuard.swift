import HTTP
import Logging
import Net
import Telemetry

/// Keeps the requests that the `OriginPolicy` refuses from the endpoints behind it, on one event loop.
///
/// It logs them, because a browser does not show the answer to a refused preflight request.
final class OriginGuard: WebApplication {
    private let others: any WebApplication
    private let policy: OriginPolicy
    private let logger: Logger
    private var lines = LineBudget(lines: 6, per: .seconds(60))

    init(before others: any WebApplication, _ policy: OriginPolicy, logger: Logger) {
        (self.others, self.policy, self.logger) = (others, policy, logger)
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        guard let refusal = policy.refusal(of: request) else { return others.handle(request, responder) }
        let (status, reason, remedy) = policy.explanation(of: refusal)
        responder.respond(.error(status, "\(reason)\n\(remedy)"))
        guard let untold = lines.take(at: MonotonicTime.now().nanoseconds) else { return }
        var fields: Logger.Metadata = [
            "remote-addr": "\(request.peer)", "reason": "\(reason)", "next": "\(remedy.prefix(500))",
        ]
        if untold > 0 { fields["untold-lines"] = .stringConvertible(untold) }
        logger.warning("refused an HTTP request for its origin or host name", metadata: fields)
    }

    func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        policy.refusal(of: head) == nil ? others.bodyReceiver(head, responder) : nil
    }
}
