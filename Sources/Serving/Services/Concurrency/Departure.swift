import EtcdAPI
import FoundationEssentials
import HTTP
import Scheduling
import SwiftProtobuf

/// Deletes the key of a Lock or Campaign that has ended while it stood in its queue.
///
/// The entry takes its turn among those of the call's connection, also when that is closed. A new call with
/// the same key waits until the entry is proposed. Otherwise it could get the lock by a key that is deleted
/// next.
final class Departure: ScheduledTask {
    private let service: ConcurrencyService
    private let key: Data
    /// Its `Waiter` keeps both until the entry is answered.
    private let memory: Reservation
    private var place: Reservation?

    init(_ service: ConcurrencyService, key: Data, of call: GRPCCall) {
        self.service = service
        self.key = key
        memory = call.reserveRequest(bytes: key.count)
    }

    func start(for share: Share) {
        guard service.departures[key] == nil else { return }
        let cost = share.scheduler.limits.countedCost(ofEntry: key.count)
        if share.admits(cost, of: .log) { return propose(in: Reservation(cost, of: .log, for: share)) }
        service.departures[key] = []
        share.scheduler.submit(self, for: share, needing: cost, of: .log)
    }

    func resume(_ turn: inout Turn) -> Bool {
        propose(in: turn.grant.take())
        for join in service.departures.removeValue(forKey: key) ?? [] { join() }
        return false
    }

    /// The key then ends with its lease, like those of the calls that are open when the member stops.
    func drop(isStopping: Bool) { service.departures[key] = nil }

    private func propose(in place: consuming Reservation?) {
        self.place = place
        _ = service.requests.propose(
            .deleteRange, DeleteRangeRequest.with { $0.key = key }.encoded, .departure(self))
    }
}
