import HTTP
import Net
import TLS
import Wire

/// One gRPC call to the client port of another etcd, on a connection and an event loop of its own. It is for
/// a member that starts, before any of its threads run.
package final class BlockingCall: GRPCResponseHandler {
    private var answer: [UInt8] = []
    private var status: GRPCStatus?

    package static func canDial(_ url: String) -> Bool { PeerURL(url) != nil }

    /// Returns the answer. A server that cannot be reached is `unavailable`.
    package static func make(
        _ path: String, at url: String, _ request: [UInt8], token: String?, security: TLSIdentity?,
        timeout: Duration
    ) throws(GRPCStatus) -> [UInt8] {
        guard let target = PeerURL(url) else {
            throw GRPCStatus(.invalidArgument, "\(PeerRequestError.badURL(url))")
        }
        let loop: EventLoop
        do { loop = try EventLoop(doorbell: try Doorbell()) } catch {
            throw GRPCStatus(.unavailable, "\(error)")
        }
        let headers = GRPCRequestHeaders(
            path: path, scheme: target.isSecure ? "https" : "http", authority: target.authority,
            metadata: token.map { [(name: "token", value: $0)] } ?? [])
        let outcome = BlockingCall()
        let call = GRPCClientCall(headers, deadline: MonotonicTime.now() + timeout, outcome)
        call.send(request)
        call.halfClose()
        let connector = Connector(loop: loop, budget: ConnectionBudget(limit: 4))
        var connection: GRPCClientConnection?
        _ = PeerDialer(loop: loop, connector: connector, security: security).connect(target, timeout: timeout)
        {
            result in
            switch result {
            case .success(let socket):
                let made = GRPCClientConnection(
                    socket, GRPCClientConfiguration(limits: HTTPLimits()), whenClosed: {})
                connection = made
                if !made.begin(call) { call.fail(GRPCStatus(.unavailable, "the connection was closed")) }
            case .failure(let error): call.fail(GRPCStatus(.unavailable, "\(error)"))
            }
        }
        while outcome.status == nil { loop.runPass() }
        connection?.close()
        if let status = outcome.status, status.code != .ok { throw status }
        return outcome.answer
    }

    package func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) { answer = bytes.copied() }

    package func ended(_ call: GRPCClientCall, _ status: GRPCStatus) { self.status = status }
}
