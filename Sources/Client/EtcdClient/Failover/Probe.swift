import EtcdAPI
import HTTP
import Net
import SwiftProtobuf

/// One call that changes nothing, and shows whether a member serves.
final class Probe: GRPCResponseHandler {
    enum Kind {
        /// A linearizable MemberList needs a majority and a member that applies entries, but no permission.
        case linearizableRead
        /// This needs only a leader. It is for a client without a user, whose reads would fill the audit log.
        case healthCheck
    }

    /// From worst to best.
    enum Verdict: Comparable {
        case unreachable
        /// The member is a learner, heals or stops.
        case refuses
        case silent
        /// The member still serves status and serializable reads, and an election may be about to end.
        case lacksLeader
        case serves

        init(_ status: GRPCStatus, wasSent: Bool) {
            self =
                switch status.code {
                case _ where !wasSent: .unreachable
                case _ where status.isLeaderless || status.isSentOn: .lacksLeader
                case _ where status.isTimeout: .silent
                case _ where status.isFromLearner: .refuses
                case .unavailable: status.message.hasPrefix("etcdserver: ") ? .refuses : .unreachable
                default: .serves
                }
        }
    }

    private let loop: EventLoop
    private var done: ((Verdict, GRPCStatus) -> Void)?
    private var call: GRPCClientCall?
    private var timer: Timer?

    /// Calls `done` once, unless it is cancelled.
    init(
        _ kind: Kind, _ channel: Channel, within time: Duration, loop: EventLoop,
        done: @escaping (Verdict, GRPCStatus) -> Void
    ) {
        self.loop = loop
        self.done = done
        let (method, request): (Method, [UInt8]) =
            switch kind {
            case .linearizableRead: (.memberList, encoded(MemberListRequest.with { $0.linearizable = true }))
            case .healthCheck: (.healthCheck, [])
            }
        let call = channel.ask(method, request, metadata: [Channel.requireLeader], self)
        self.call = call
        timer = loop.schedule(after: time) { [self] in ended(call, .deadlineExceeded) }
    }

    func cancel() {
        done = nil
        if let timer = timer.take() { loop.cancel(timer) }
        call.take()?.cancel()
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {}

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        guard let done else { return }
        cancel()
        // The verdict may end and begin calls, which must not happen inside their connection's callback.
        timer = loop.schedule(after: .zero) { done(Verdict(status, wasSent: call.wasSent), status) }
    }
}
