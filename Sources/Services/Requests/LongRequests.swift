import EtcdAPI
import HTTP
import Net

/// The calls of an event loop whose requests wait for a `RequestCheck`.
///
/// Clients take turns, and the password threads get one check at a time. So the bytes of a call that is
/// cancelled are freed at once. Until then they count against the memory budget like an entry.
final class LongRequests {
    private struct Waiting {
        let call: GRPCCall
        let method: Method
        let check: RequestCheck
        let then: (RequestCheck.Finding) -> Void
    }

    /// Beyond this, requests are refused. It matters for those that flow control does not hold back.
    private static let bytesMax = 64 << 20

    private let requests: EngineRequests
    private var bytes = 0
    /// By the ids of their calls.
    private var waiting: [UInt64: Waiting] = [:]
    private var order = FairQueue<UInt64>()
    private var running: (id: UInt64, callID: UInt64, deadline: MonotonicTime)?

    init(_ requests: EngineRequests) { self.requests = requests }

    var isEmpty: Bool { waiting.isEmpty }

    /// Calls `then` with the finding, unless the request is unreadable or the call has ended.
    func add(
        _ check: RequestCheck, for call: GRPCCall, _ method: Method,
        then: @escaping (RequestCheck.Finding) -> Void
    ) {
        guard bytes < Self.bytesMax else { return requests.responder.finish(call, method, .tooManyRequests) }
        bytes += check.request.count
        requests.responder.clients.memory.addEntry(of: call, size: check.request.count)
        waiting[call.id] = Waiting(call: call, method: method, check: check, then: then)
        order.append(call.id, to: Self.lane(of: call))
        startNext()
    }

    private static func lane(of call: GRPCCall) -> Lane {
        Lane(client: call.account?.name.hashValue ?? 0, part: Int(call.connectionNumber))
    }

    private func startNext() {
        while running == nil, let callID = order.popFirst() {
            guard let next = waiting[callID] else { continue }
            let id = requests.drawID()
            running = (id, callID, requests.deadline)
            requests.context.engine.work(id, .check(next.check), in: Self.lane(of: next.call))
        }
    }

    /// The call for which the work with this id is done.
    func call(waitingFor id: UInt64) -> GRPCCall? {
        guard let running, running.id == id else { return nil }
        return waiting[running.callID]?.call
    }

    /// Takes the result of a password thread, which may be for somebody else.
    func worked(_ id: UInt64, _ result: PasswordResult) {
        guard running?.id == id else { return }
        requests.responder.refreshTerm()
        switch result {
        case .checked(.unreadable(let status)): failRunning(status)
        case .checked(let finding): takeRunning()?.then(finding)
        default: failRunning(.tooManyRequests)
        }
        startNext()
    }

    func tick() {
        guard let running, running.deadline <= requests.now else { return }
        failRunning(.tooManyRequests)
        startNext()
    }

    /// Has to be called when a call is cancelled.
    func forget(_ call: GRPCCall) {
        if !waiting.isEmpty { _ = remove(call.id) }
    }

    func endAll(_ status: GRPCStatus) {
        for callID in Array(waiting.keys) { fail(remove(callID), status) }
    }

    private func failRunning(_ status: GRPCStatus) { fail(takeRunning(), status) }

    private func fail(_ ended: Waiting?, _ status: GRPCStatus) {
        if let ended { requests.responder.finish(ended.call, ended.method, status) }
    }

    private func takeRunning() -> Waiting? { running.take().flatMap { remove($0.callID) } }

    private func remove(_ callID: UInt64) -> Waiting? {
        guard let removed = waiting.removeValue(forKey: callID) else { return nil }
        bytes -= removed.check.request.count
        requests.responder.clients.memory.removeEntry(of: removed.call)
        return removed
    }
}
