import EtcdAPI
import HTTP
import Net
import Replication
import Scheduling
import Store
import Wire

/// Sends clients on to other members while this one cannot serve them (`Availability`).
///
/// Invariants:
/// 1. A call that may enter the log is never sent on, because its client would make it a second time.
/// 2. No watch is sent on. It could not resume if the others have compacted meanwhile.
///
/// A member that heals serves nobody. Clients of gRPC get no connection (`takesNewClients`), and calls of
/// the JSON gateway wait here, because some of their clients change their endpoint only after a timeout.
extension LoopServices {
    /// Has to be called at each tick.
    func followAvailability() {
        let (status, now, isHealing) = (context.engine.status, requests.now, fault == .healing)
        guard status.health.unavailability != nil || isHealing else {
            for held in detour.take()?.held ?? [] { resume(held) }
            return
        }
        var present = detour.take() ?? Detour(requestTimeout: context.limits.requestTimeout)
        present.follow(expectedWait: status.health.expectedWait, at: now)
        let waiting = exchange(&present.held, with: []).filter(\.call.isOpen)
        detour = present
        for held in waiting {
            if isHealing {
                let isOverdue = now - held.call.began >= context.limits.requestTimeout
                if isOverdue { refuse(held, GRPCStatus(.healing)) } else { detour?.held.append(held) }
            } else if !held.call.movesOn || !present.wouldTimeOut(held.call) {
                resume(held)
            } else if present.hasWaited(held.call, size: held.request.count, at: now) {
                refuse(held, .sentOn)
            } else {
                detour?.held.append(held)
            }
        }
        sendReadsOn(present, isDiskStalled: status.health.unavailability == .disk)
        if present.outage(at: now) >= context.limits.electionTimeout {
            leases.keepAlives.forEachStream(isWaiting: { $0.isWaiting }) { $0.sendOnIfOverdue() }
        }
    }

    /// Returns whether it keeps a call whose request has just arrived during a detour. A Range is not kept,
    /// because it can be sent on while it waits for its ReadIndex.
    func holdsInDetour(_ call: GRPCCall, _ method: Method, _ request: borrowing RawSpan) -> Bool {
        if fault != .healing {
            guard method.mayBeSentOn, call.movesOn, detour?.wouldTimeOut(call) == true,
                !isSerializable(method, request)
            else { return false }
            detour?.note(call, request)
            if method == .range { return false }
        }
        call.requestMemory = call.reserveRequest(bytes: request.byteCount)
        detour?.held.append(ParkedCall(call, method, request, before: .accept))
        return true
    }

    /// Whether a write that has waited in vain for a leader is repeated by its client, as it is with etcd.
    func sendsOn(dropped waiter: Waiter) -> Bool {
        guard detour != nil, let (call, method) = waiter.call else { return false }
        return call.movesOn && method.mayBeSentOn
    }

    private func sendReadsOn(_ detour: Detour, isDiskStalled: Bool) {
        let now = requests.now
        let reads = requests.reads.remove { read, _ in
            guard let (call, method) = read.call, call.movesOn, method.mayBeSentOn else { return false }
            return detour.wouldTimeOut(call) && detour.hasWaited(call, at: now)
        }
        for read in reads { requests.fail(read, .sentOn) }
        for read in kv.readsAtDisk where isDiskStalled && read.call.movesOn {
            if detour.hasWaited(read.call, at: now) { read.sendOn() }
        }
    }

    /// A long Txn is not decoded on this thread, and counts as one that needs the cluster.
    private func isSerializable(_ method: Method, _ request: borrowing RawSpan) -> Bool {
        guard method == .txn,
            !RequestSchema.transaction.hasManyFields(
                request, beyond: context.limits.serving.requestFieldsMax),
            let checked = CheckedTransaction(request, operationsMax: context.limits.txnOperationsMax),
            case .reads(let transaction) = checked.verdict
        else { return false }
        return transaction.isSerializable
    }
}
