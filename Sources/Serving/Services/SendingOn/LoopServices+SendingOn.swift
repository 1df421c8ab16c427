import EtcdAPI
import HTTP
import Net
import Replication
import Scheduling
import Store

/// Sends clients on to other members while this one cannot serve them (`Availability`).
///
/// Invariant: a call that was proposed is never sent on, because its client would make it a second time.
extension LoopServices {
    /// Has to be called at each tick.
    func followAvailability() {
        sendHeldRefusals(dueAt: requests.now)
        guard let reason = context.engine.status.unavailability else { return detour = nil }
        if detour == nil {
            detour = Detour(reason, context.limits, at: requests.now)
            sendWaitingReadsOn()
        }
        guard let ending = detour?.tick(reason, at: requests.now) else { return }
        if ending.watches {
            for (_, stream) in watches.streams.sorted(by: { $0.key < $1.key }) where stream.call.movesOn {
                stream.sendOn()
            }
        }
        if ending.renewals {
            for (_, stream) in leases.keepAlives.sorted(by: { $0.key < $1.key }) where stream.call.movesOn {
                stream.end(.sentOn)
            }
        }
    }

    private func sendWaitingReadsOn() {
        let reads = requests.reads.remove { $0.call.map { $0.movesOn && $1.mayBeSentOn } ?? false }
        for read in reads { requests.fail(read, .sentOn) }
        for read in kv.readsAtDisk where read.call.movesOn { read.sendOn() }
    }

    func sendHeldRefusals(dueAt now: MonotonicTime) {
        for (call, method) in heldRefusals.takeDue(at: now) { responder.finish(call, method, .sentOn) }
    }

    /// Returns whether a call is refused whose request has just arrived during a detour.
    func refusesInDetour(_ call: GRPCCall, _ method: Method, _ request: borrowing RawSpan) -> Bool {
        guard method.mayBeSentOn, call.movesOn else { return false }
        let now = context.clock()
        if !isSerializable(method, request), detour?.sendsOn(call, method, request, at: now) == true {
            if !heldRefusals.keeps(call, method, at: now) { responder.finish(call, method, .sentOn) }
            return true
        }
        guard Self.requiresLeader(call), context.engine.status.leader == nil else { return false }
        responder.finish(call, method, .noLeader)
        return true
    }

    /// A long Txn is not decoded on this thread, and counts as one that needs the cluster.
    private func isSerializable(_ method: Method, _ request: borrowing RawSpan) -> Bool {
        if method == .range { return (try? RangeQuery(decoding: request))?.serializable == true }
        guard method == .txn,
            !RequestSchema.transaction.hasManyFields(
                request, beyond: context.limits.serving.requestFieldsMax),
            let checked = CheckedTransaction(request, operationsMax: context.limits.txnOperationsMax),
            case .reads(let transaction) = checked.verdict
        else { return false }
        return transaction.isSerializable
    }
}
