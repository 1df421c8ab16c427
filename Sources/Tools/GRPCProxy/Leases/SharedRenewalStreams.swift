import EtcdAPI
import EtcdClient
import HTTP
import Net
import Wire

/// Renews leases for all clients: one stream to the cluster for each caller, and one renewal for all who
/// ask for the same lease while it is under way.
final class SharedRenewalStreams {
    private let members: Members
    private var streams: [Caller: SharedRenewals] = [:]

    init(_ members: Members) { self.members = members }

    func renew(_ lease: Int64, for client: ClientRenewals) {
        let stream: SharedRenewals
        if let open = streams[client.caller] {
            stream = open
        } else {
            stream = SharedRenewals(self, client.caller)
            streams[client.caller] = stream
            stream.call = members.open(.leaseKeepAlive, as: client.caller, stream)
        }
        stream.renew(lease, for: client)
    }

    /// Asks again after a pause, for those of the clients that are still there.
    fileprivate func retry(_ waiting: [Int64: [ClientRenewals]]) {
        members.loop.schedule(after: Self.retryPause) { [self] in
            for (lease, clients) in waiting {
                for client in clients where client.isOpen { renew(lease, for: client) }
            }
        }
    }

    /// A caller has no more clients that wait. With tokens there is a stream for each login, so the one that
    /// has been idle longest goes when there are too many.
    fileprivate func rest(_ stream: SharedRenewals) {
        stream.idleSince = members.loop.now
        guard streams.count > Self.idleMax else { return }
        let idle = streams.values.lazy.compactMap { each in each.idleSince.map { (stream: each, since: $0) } }
        guard
            let oldest = idle.filter({ $0.stream.caller != .proxy }).min(by: { $0.since < $1.since })?.stream
        else { return }
        forget(oldest)
        if let call = oldest.call { members.cancellations.cancel(stream: call) }
    }

    private static let idleMax = 64
    private static let retryPause = Duration.milliseconds(100)

    fileprivate func forget(_ stream: SharedRenewals) {
        if streams[stream.caller] === stream { streams[stream.caller] = nil }
    }
}

/// One stream of renewals to a member.
private final class SharedRenewals: GRPCResponseHandler {
    private unowned let streams: SharedRenewalStreams
    let caller: Caller
    var call: GRPCClientCall?
    /// Nil while a client waits.
    var idleSince: MonotonicTime?
    /// Who waits for the answer about a lease, one place for each request.
    private var waiting: [Int64: [ClientRenewals]] = [:]

    init(_ streams: SharedRenewalStreams, _ caller: Caller) {
        self.streams = streams
        self.caller = caller
    }

    func renew(_ lease: Int64, for client: ClientRenewals) {
        idleSince = nil
        waiting[lease, default: []].append(client)
        guard waiting[lease]?.count == 1 else { return }
        var request: [UInt8] = []
        request.appendField(1, lease)
        call?.send(request)
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        guard let answer = try? Fields(decoding: bytes) else { return call.cancel() }
        for client in waiting.removeValue(forKey: answer.number(2)) ?? [] { client.answer(bytes.copied()) }
        if waiting.isEmpty { streams.rest(self) }
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        streams.forget(self)
        let unanswered = exchange(&waiting, with: [:])
        if isOutlasted(status) { return streams.retry(unanswered) }
        for client in unanswered.values.joined() { client.end(status) }
    }

    /// As with etcd's proxy, a renewal waits through an outage unless its client requires a leader.
    private func isOutlasted(_ status: GRPCStatus) -> Bool {
        status.isLeaderless ? !caller.requiresLeader : [.ok, .unavailable].contains(status.code)
    }
}

/// The renewals that one client asks for on one stream.
final class ClientRenewals: GRPCHandler {
    /// Requests without an answer; further ones wait.
    private static let pendingMax = 4096

    private unowned let calls: ProxyCalls
    private let call: GRPCCall
    let caller: Caller
    private var pending = 0
    private var isHalfClosed = false

    init(_ calls: ProxyCalls, _ call: GRPCCall) {
        self.calls = calls
        self.call = call
        caller = Caller(call)
        call.begin()
    }

    var isOpen: Bool { call.isOpen }

    func acceptsMessage(_ call: GRPCCall) -> Bool { pending < Self.pendingMax && !call.hasTooMuchUnread() }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        calls.metrics.received(.leaseKeepAlive)
        guard let request = try? Fields(decoding: bytes) else { return end(.malformedRequest) }
        pending += 1
        calls.renewals.renew(request.number(1), for: self)
    }

    func halfClosed(_ call: GRPCCall) {
        isHalfClosed = true
        if pending == 0 { end(.ok) }
    }

    func cancelled(_ call: GRPCCall) { calls.cancelled(call, .leaseKeepAlive) }

    func answer(_ message: [UInt8]) {
        guard call.isOpen else { return }
        pending -= 1
        calls.send(call, .leaseKeepAlive, message)
        if isHalfClosed, pending == 0 { end(.ok) } else { call.resumeInput() }
    }

    func end(_ status: GRPCStatus) { calls.finish(call, .leaseKeepAlive, status) }
}
