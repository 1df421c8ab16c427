import EtcdAPI
import HTTP
import MVCC
import Scheduling
import Store

/// Proposes the Txn that deletes the key of a Lock or Campaign which has ended while it stood in its queue.
///
/// The entry takes its turn among those of the call's connection, also when that is closed. If it is lost,
/// or the member stops first, the key ends with its lease.
final class Departure: ScheduledTask {
    /// A search for any key that stood ahead in the queue at `revision`. With one, the lock was not held.
    struct Search {
        /// The part of the queue that is not walked yet.
        var range: KeyRange
        let createdBefore: Int64
        let revision: Int64
    }

    private let kv: KVService
    private let share: Share
    private var search: Search?
    private let transaction: [UInt8]
    /// Its `Waiter` keeps both until the entry is answered.
    private let memory: Reservation
    private var place: Reservation?

    init(_ kv: KVService, _ transaction: [UInt8], of call: GRPCCall) {
        (self.kv, share) = (kv, call.share)
        self.transaction = transaction
        memory = call.reserveRequest(bytes: transaction.count)
    }

    func start(ifFinding search: Search) {
        self.search = search
        share.scheduler.submit(self, for: share)
    }

    func start() {
        let cost = share.scheduler.limits.countedCost(ofEntry: transaction.count)
        if share.admits(cost, of: .log) { return propose(in: Reservation(cost, of: .log, for: share)) }
        share.scheduler.submit(self, for: share, needing: cost, of: .log)
    }

    func resume(_ turn: inout Turn) -> Bool {
        if let search = search.take() {
            advance(search, &turn)
        } else {
            propose(in: turn.grant.take())
        }
        return search != nil
    }

    /// Walks one portion of the queue. If that fails, nothing is proved, and the key stays.
    private func advance(_ search: Search, _ turn: inout Turn) {
        var options = SelectionOptions()
        (options.createRevisionMax, options.limit) = (search.createdBefore - 1, 1)
        (options.keysMax, options.wantsRecords) = (kv.reads.limits.portionWork, false)
        // An older key that exists at a later revision was there at the earlier one too.
        let revision = max(search.revision, kv.reader.compactedRevision)
        guard let selection = try? kv.reader.select(search.range, revision: revision, options: options)
        else { return }
        defer { selection.release() }
        turn.cost += options.keysMax * Cost.key
        guard selection.matches.isEmpty else { return start() }
        self.search = selection.rest.map {
            Search(range: $0, createdBefore: search.createdBefore, revision: revision)
        }
    }

    private func propose(in place: consuming Reservation?) {
        self.place = place
        _ = kv.requests.propose(.txn, transaction, .departure(self))
    }
}
