import EtcdAPI
import HTTP
import MVCC
import Invariants
import Net
import Raft
import Scheduling
import Store
import Wire

/// Proposes requests for the log.
extension EngineRequests {
    /// Makes an entry of the client's request, whose bytes it contains unchanged, and proposes it. `waiter`
    /// gets the answer.
    ///
    /// Returns nil when the entry is proposed, and otherwise the reason why not. --max-request-bytes limits
    /// the size of the entry. The entry of a client takes its turn among those of other clients, by the
    /// number of its `changes`.
    func propose(
        _ kind: InternalRaftRequest.Kind, _ request: borrowing RawSpan, _ waiter: Waiter, changes: Int = 1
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
        // Once it is in the log, this member would have to stop at it.
        if context.keyspace.mayHaveDamagedKeys,
            context.keyspace.hasDamagedValue(in: RequestReach(kind, request).needed)
        {
            // Only a user who may use the key learns that it exists.
            do { _ = try proposalScreen.examine(kind, request, by: asker) } catch { return GRPCStatus(error) }
            return GRPCStatus(StoreError.damagedValue)
        }
        if context.membership.expectsEtcd {
            switch screen(kind, request, by: asker) {
            case .passed(let differences): data.appendField(EtcdDifferences.fieldNumber, differences.rawValue)
            case .refused(let status): return status
            }
        }
        if let call = waiter.caller {
            admit(id, data, changes: changes, of: call)
        } else {
            context.engine.propose(id, data)
        }
        waiters.insert(waiter, id: id, deadline: deadline)
        return nil
    }

    /// Proposes the entry now or in its turn.
    ///
    /// Behind the event loop everything is done in the order of arrival, so a write waits for all that was
    /// proposed before it. That is kept short here, where the clients are known. When the queue grows, its
    /// connections are not read.
    private func admit(_ id: UInt64, _ data: [UInt8], changes: Int, of call: GRPCCall) {
        invariant(call.placeInLog == nil, "A call has proposed an entry before its last one was answered.")
        let share = call.share
        let cost = scheduler.limits.countedCost(ofEntry: max(data.count, changes * Cost.change))
        call.requestMemory = call.reserveRequest(bytes: data.count)
        if share.admits(cost, of: .log) {
            call.placeInLog = Reservation(cost, of: .log, for: share)
            submit(id, data)
        } else {
            call.schedule(QueuedEntry(self, id, data, call), needing: cost, of: .log)
        }
    }

    fileprivate func submit(_ id: UInt64, _ data: [UInt8]) {
        context.engine.propose(id, data)
        portion.bytes += data.count
        if let passes = scheduler.logPasses { return scheduler.logPasses = passes - 1 }
        portion.left -= data.count
        guard portion.left <= 0 else { return }
        let (pause, next) = context.proposed(portion.bytes)
        (portion.bytes, portion.left) = (0, next)
        guard pause > .zero else { return }
        portion.start = context.clock() + pause
        // Light writers need no more. A flood uses them up, and then has to take turns.
        scheduler.logPasses = min(16 + Int(pause / .milliseconds(1)), 256)
        responder.clients.loop?.beginPass(by: portion.start)
    }

    /// Has to be called in each pass while the log is paused.
    func endPauseIfDue() {
        guard context.clock() < portion.start else { return scheduler.logPasses = nil }
        responder.clients.loop?.beginPass(by: portion.start)
    }

    /// As `propose`, but a refusal is sent to the client.
    func proposeOrRefuse(
        _ call: GRPCCall, _ method: Method, _ kind: InternalRaftRequest.Kind, _ request: borrowing RawSpan,
        _ waiter: Waiter, changes: Int = 1
    ) {
        call.times.waiting = .commit
        if let refusal = propose(kind, request, waiter, changes: changes) {
            responder.finish(call, method, refusal)
        }
    }

    /// Whether the database may grow by `cost` bytes. A cost of 0 is always accepted.
    func fitsQuota(cost: Int) -> Bool {
        if cost <= 0 { return true }
        let size = context.engine.backendSize
        let quota = size.isOutdated ? nil : context.limits.quotaBytes
        return size.inUse + Int64(cost) < min(quota ?? .max, size.capacity)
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
        let id = drawID()
        waiters.insert(waiter, id: id, deadline: deadline)
        context.engine.proposeWhileLeading(term, id, context.auth.ownIdentity.entry(kind, request, id: id))
    }
}

/// An entry that waits for its place in the log. It is never proposed if its call ends before.
private final class QueuedEntry: ScheduledTask {
    private let requests: EngineRequests
    private let id: UInt64
    private let data: [UInt8]
    private let call: GRPCCall

    init(_ requests: EngineRequests, _ id: UInt64, _ data: [UInt8], _ call: GRPCCall) {
        self.requests = requests
        self.id = id
        self.data = data
        self.call = call
    }

    var isAbandoned: Bool { !call.isOpen }

    func resume(_ turn: inout Turn) -> Bool {
        call.placeInLog = turn.grant.take()
        requests.submit(id, data)
        return false
    }

    func drop(isStopping: Bool) {
        _ = requests.waiters.remove(id)
        call.releaseRequest()
    }
}

extension GRPCCall {
    /// Ends the reservations of its request before the call goes, which may wait for its client to read.
    func releaseRequest() {
        requestMemory = nil
        placeInLog = nil
    }
}
