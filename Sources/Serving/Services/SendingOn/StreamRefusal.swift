import EtcdAPI
import HTTP

/// Sends a new stream on once its first request has arrived.
///
/// grpc-go repeats a refused stream with the request that it has kept. If that stream is refused before the
/// request is written, the caller gets `io.EOF` in place of a status, and etcd's client gives up its watches.
final class StreamRefusal: GRPCHandler {
    private let responder: Responder
    private let method: Method

    init(_ responder: Responder, _ method: Method) { (self.responder, self.method) = (responder, method) }

    func begin(_ call: GRPCCall) {
        // Such a stream is opened again after any error, and has no request until a renewal is due.
        let isLastingRenewal = method == .leaseKeepAlive && call.deadline == nil
        if isLastingRenewal { responder.sendOn(opened: call, method) } else { call.handler = self }
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) { responder.sendOn(opened: call, method) }
    func halfClosed(_ call: GRPCCall) { responder.sendOn(opened: call, method) }
    func cancelled(_ call: GRPCCall) { responder.cancelled(call, method) }
}
