import EtcdAPI
import HTTP
import Net
import Raft
import Store
import Wire

/// Proposes requests for the log.
extension EngineRequests {
    /// Makes an entry of the client's request, whose bytes it contains unchanged, and proposes it. `waiter`
    /// gets the answer.
    ///
    /// Returns nil when the entry is proposed, and otherwise the reason why not. --max-request-bytes limits
    /// the size of the entry. `isBrief` is explained at `Engine.propose`. The entry of a `call` takes its
    /// turn among those of other clients, by the number of its `changes`.
    func propose(
        _ kind: InternalRaftRequest.Kind, _ request: borrowing RawSpan, _ waiter: Waiter,
        isBrief: Bool = false, changes: Int = 1, of call: GRPCCall? = nil
    ) -> GRPCStatus? {
        var asker = AuthIdentity()
        if context.auth.isEnabled {
            do { asker = try access.identity(of: waiter) } catch { return GRPCStatus(error) }
        }
        let id = drawID()
        var data: [UInt8] = []
        data.reserveCapacity(request.byteCount + 32)
        data.appendInternalRaftRequest(
            kind, request, id: id, username: asker.user, authRevision: asker.revision)
        guard data.count <= context.limits.requestBytesMax else { return .requestTooLarge }
        if context.membership.expectsEtcd {
            switch screen(kind, request, by: asker) {
            case .passed(let differences): data.appendField(EtcdDifferences.fieldNumber, differences.rawValue)
            case .refused(let status): return status
            }
        }
        if let call {
            guard queue.add(id, data, isBrief: isBrief, changes: changes, of: call) else {
                return .tooManyRequests
            }
        } else {
            context.engine.propose(id, data, isBrief: isBrief)
        }
        waiters.insert(waiter, id: id, deadline: deadline)
        return nil
    }

    /// As `propose`, but a refusal is sent to the client.
    func proposeOrRefuse(
        _ call: GRPCCall, _ method: Method, _ kind: InternalRaftRequest.Kind, _ request: borrowing RawSpan,
        _ waiter: Waiter, isBrief: Bool = false, changes: Int = 1
    ) {
        call.times.waiting = .commit
        if let refusal = propose(kind, request, waiter, isBrief: isBrief, changes: changes, of: call) {
            responder.finish(call, method, refusal)
        }
    }

    /// Whether the database may grow by `cost` bytes. A cost of 0 is always accepted.
    func fitsQuota(cost: Int) -> Bool {
        if cost <= 0 { return true }
        let size = context.engine.backendSize
        return size.inUse + Int64(cost) < min(context.limits.quotaBytes ?? .max, size.capacity)
    }

    /// Answers "database space exceeded". Before that it raises the alarm by which all members refuse writes.
    func refuseForSpace(_ call: GRPCCall, _ method: Method) {
        if context.alarms.list(.noSpace).contains(where: { $0.member == context.member }) {
            return responder.finish(call, method, GRPCStatus(.noSpace))
        }
        let request = AlarmRecord(member: context.member, kind: .noSpace).activation
        proposeOrRefuse(call, method, .alarm, request, .noSpace(call, method))
    }

    func propose(
        _ kind: InternalRaftRequest.Kind, _ request: [UInt8], _ waiter: Waiter
    ) -> GRPCStatus? {
        // The span does not outlive `request`.
        unsafe propose(kind, request.span.bytes, waiter)
    }

    func proposeOrRefuse(
        _ call: GRPCCall, _ method: Method, _ kind: InternalRaftRequest.Kind, _ request: [UInt8],
        _ waiter: Waiter
    ) {
        if let refusal = propose(kind, request, waiter) { responder.finish(call, method, refusal) }
    }

    /// Proposes for an inner call; a refusal comes back like a failed reply.
    func propose(_ kind: InternalRaftRequest.Kind, _ request: [UInt8], for step: any QueueStep) {
        if let refusal = propose(kind, request, .step(step)) { step.failed(refusal) }
    }

    /// Proposes, as the member itself, what only the leader of this term may decide.
    func proposeWhileLeading(
        _ term: Term, _ kind: InternalRaftRequest.Kind, _ request: [UInt8], _ waiter: Waiter
    ) {
        let asker = context.auth.ownIdentity
        let id = drawID()
        var data: [UInt8] = []
        // The span does not outlive `request`.
        unsafe data.appendInternalRaftRequest(
            kind, request.span.bytes, id: id, username: asker.user, authRevision: asker.revision)
        waiters.insert(waiter, id: id, deadline: deadline)
        context.engine.proposeWhileLeading(term, id, data)
    }
}
