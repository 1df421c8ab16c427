import EtcdAPI
import HTTP
import Net
import Synchronization

/// The calls of an event loop that wait for an `Errand`: the check of a long request, or a long list.
///
/// Clients take turns, and the errand threads get one at a time. So the bytes of a call that is
/// cancelled are freed at once. Until then they count against the memory budget like an entry.
final class LongRequests {
    private struct Waiting {
        let call: GRPCCall
        let method: Method
        let bytes: Int
        let errand: Errand
        let refused: ((GRPCStatus) -> Void)?
        let then: () -> Void
    }

    /// Beyond this and twice the budget, requests are refused. Flow control holds large ones back before.
    private static let bytesMax = 64 << 20

    private let requests: EngineRequests
    private var bytes = 0
    /// By the ids of their calls.
    private var waiting: [UInt64: Waiting] = [:]
    private var order = FairQueue<UInt64>()
    /// The calls whose connections have to read earlier answers first. They queue again at the next tick.
    private var behind: [UInt64] = []
    private var running: (id: UInt64, callID: UInt64, deadline: MonotonicTime)?

    init(_ requests: EngineRequests) { self.requests = requests }

    var isEmpty: Bool { waiting.isEmpty }

    /// Has another thread do `work`, and calls `then` with its value on this one, unless the call has ended.
    /// `size` is the number of bytes that the two closures hold. If there is `refused`, it has to end a call
    /// whose work is not done.
    func add<Value: Sendable>(
        for call: GRPCCall, _ method: Method, holding size: Int, refused: ((GRPCStatus) -> Void)? = nil,
        _ work: @escaping @Sendable () -> Value, then: @escaping (Value) -> Void
    ) {
        guard call.isOpen else { return }
        guard bytes < max(Self.bytesMax, 2 * requests.responder.clients.memory.bytes) else {
            return refused?(.tooManyRequests) ?? requests.responder.finish(call, method, .tooManyRequests)
        }
        bytes += size
        requests.responder.clients.memory.addEntry(of: call, size: size)
        let result = Mutex<Value?>(nil)
        let errand = Errand {
            let value = work()
            result.withLock { $0 = value }
        }
        waiting[call.id] = Waiting(call: call, method: method, bytes: size, errand: errand, refused: refused)
        {
            if let value = result.withLock({ $0 }) { then(value) }
        }
        order.append(call.id, to: Self.lane(of: call))
        startNext()
    }

    private static func lane(of call: GRPCCall) -> Lane {
        Lane(client: call.account?.name.hashValue ?? 0, part: Int(call.connectionNumber))
    }

    private func startNext() {
        while running == nil, let callID = order.popFirst() {
            guard let next = waiting[callID] else { continue }
            // One that holds bytes must not wait for its client, because others need the memory.
            if next.bytes == 0, next.call.account?.isBehindInReading == true {
                behind.append(callID)
                continue
            }
            let id = requests.drawID()
            running = (id, callID, requests.deadline)
            requests.context.engine.work(id, .errand(next.errand), in: Self.lane(of: next.call))
        }
    }

    /// The call for which the work with this id is done.
    func call(waitingFor id: UInt64) -> GRPCCall? {
        guard let running, running.id == id else { return nil }
        return waiting[running.callID]?.call
    }

    /// Takes the result of another thread, which may be for somebody else.
    func worked(_ id: UInt64, _ result: PasswordResult) {
        guard running?.id == id else { return }
        requests.responder.refreshTerm()
        if result == .done { takeRunning()?.then() } else { failRunning(.tooManyRequests) }
        startNext()
    }

    func tick() {
        if let running, running.deadline <= requests.now { failRunning(.tooManyRequests) }
        for call in behind.compactMap({ waiting[$0]?.call }) {
            order.append(call.id, to: Self.lane(of: call))
        }
        behind = []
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
        guard let ended else { return }
        ended.refused?(status) ?? requests.responder.finish(ended.call, ended.method, status)
    }

    private func takeRunning() -> Waiting? { running.take().flatMap { remove($0.callID) } }

    private func remove(_ callID: UInt64) -> Waiting? {
        guard let removed = waiting.removeValue(forKey: callID) else { return nil }
        bytes -= removed.bytes
        requests.responder.clients.memory.removeEntry(of: removed.call)
        return removed
    }
}
