import EtcdAPI
import HTTP

/// Counts the calls of one period that have had no response. Those that their caller has given up still
/// count, so a silent member is noticed however short the timeouts are.
final class Tally {
    fileprivate(set) var count = 0
}

/// The handler of a stream that may stay open at an endpoint which the `Failover` leaves.
package protocol StayingHandler: GRPCResponseHandler {
    /// Returns false if the call is to end like any other.
    func stays(_ call: GRPCClientCall) -> Bool
}

/// Stands between a call and its handler, and tells the `Failover` how the call fares.
final class RoutedCall: GRPCResponseHandler {
    let method: Method
    let metadata: Channel.Metadata
    /// Nil once the handler has heard of the end.
    var call: GRPCClientCall?
    /// Nil while the call is held, and after its endpoint was left.
    var channel: Channel?
    /// Whether a member without a leader was asked to refuse this write.
    var requiresLeader = false
    private let failover: Failover
    private let handler: any GRPCResponseHandler
    private var tally: Tally?
    private var hasResponse = false

    init(
        _ failover: Failover, _ method: Method, _ metadata: Channel.Metadata,
        _ handler: any GRPCResponseHandler
    ) {
        self.failover = failover
        self.method = method
        self.metadata = metadata
        self.handler = handler
    }

    func awaitResponse(in tally: Tally) {
        tally.count += 1
        self.tally = tally
    }

    /// Ends the call if its caller can make it again elsewhere.
    func leaveEndpoint() {
        channel = nil
        guard let call, call.isOpen, method.isRepeatable || method == .observe || !call.wasSent else {
            return
        }
        if (handler as? any StayingHandler)?.stays(call) == true { return }
        call.fail(.endpointLeft)
        // The stream closes only when its reset is written, and a frozen member may not read.
        ended(call, .endpointLeft)
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        if self.call == nil { return }
        if !hasResponse {
            hasResponse = true
            tally.take()?.count -= 1
            failover.responded(self)
        }
        handler.message(call, bytes)
    }

    func drained(_ call: GRPCClientCall) { if self.call != nil { handler.drained(call) } }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        guard self.call.take() != nil else { return }
        if status.code != .cancelled, !status.isTimeout { tally.take()?.count -= 1 }
        if status.isSentOn || requiresLeader && status.isLeaderless { call.wasRefused = true }
        failover.ended(self, status)
        handler.ended(call, status)
    }
}

/// Only their texts tell these apart.
extension GRPCStatus {
    static let endpointLeft = GRPCStatus(.unavailable, "the client has left an endpoint that does not serve")

    /// The member has not proposed the call, and wants it made elsewhere. Source: etcd client/v3/retry.go.
    var isSentOn: Bool { code == .unavailable && message == "there is no connection available" }
    package var isLeaderless: Bool { message == "etcdserver: no leader" }
    var isFromLearner: Bool { message == "etcdserver: rpc not supported for learner" }

    var isTimeout: Bool {
        code == .deadlineExceeded || message == Self.deadlineExceeded.message
            || message.hasPrefix(Self.requestTimedOut.message)
    }
}
