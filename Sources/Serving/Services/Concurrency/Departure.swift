import EtcdAPI
import HTTP
import Scheduling

/// Proposes the Txn that deletes the key of a Lock or Campaign which has ended while it stood in its queue.
///
/// The entry takes its turn among those of the call's connection, also when that is closed. If it is lost,
/// or the member stops first, the key ends with its lease.
final class Departure: ScheduledTask {
    private let requests: EngineRequests
    private let transaction: [UInt8]
    /// Its `Waiter` keeps both until the entry is answered.
    private let memory: Reservation
    private var place: Reservation?

    init(_ requests: EngineRequests, _ transaction: [UInt8], of call: GRPCCall) {
        self.requests = requests
        self.transaction = transaction
        memory = call.reserveRequest(bytes: transaction.count)
    }

    func start(for share: Share) {
        let cost = share.scheduler.limits.countedCost(ofEntry: transaction.count)
        if share.admits(cost, of: .log) { return propose(in: Reservation(cost, of: .log, for: share)) }
        share.scheduler.submit(self, for: share, needing: cost, of: .log)
    }

    func resume(_ turn: inout Turn) -> Bool {
        propose(in: turn.grant.take())
        return false
    }

    private func propose(in place: consuming Reservation?) {
        self.place = place
        _ = requests.propose(.txn, transaction, .departure(self))
    }
}
