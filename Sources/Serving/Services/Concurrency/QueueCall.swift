import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Scheduling
import Store
import SwiftProtobuf

/// Lock.Lock and Election.Campaign: a place in the queue of a prefix, until everybody before is gone.
///
///     granting ──▶ joining ──▶ finding ◀──▶ watching(the one before)
///      (lease 0)      │           │
///                     │           ▼
///     proclaiming ◀───┘         over
///
/// The queue's order is that of create revisions. Each waits for the newest key before its own only, so
/// that one departure wakes one waiter. See docs/protocol/leases.md.
final class QueueCall: InnerCall {
    /// Seconds of the lease granted to a request without one.
    static let sessionTTL: Int64 = 60

    private enum State {
        case granting
        case joining
        /// The key was there already with another value.
        case proclaiming
        /// Waiting for a read point.
        case finding
        case watching(WatcherID)
        case over
    }

    private let service: ConcurrencyService
    private let call: GRPCCall
    private let method: Method
    private let name: Data
    private let queue: Queue
    private let value: Data
    private var lease: Int64
    private var key = Data()
    /// The create revision of `key`; 0 before it is in the queue.
    private var ownRevision: Int64 = 0
    /// Campaign answers with the header of its first transaction.
    private var joinRevision: Int64 = 0
    private var state = State.granting

    /// A Lock is a Campaign without a value.
    init(_ service: ConcurrencyService, _ call: GRPCCall, _ method: Method, _ request: CampaignRequest) {
        self.service = service
        self.call = call
        self.method = method
        (name, lease, value) = (request.name, request.lease, request.value)
        queue = Queue(name: name)
    }

    func start() {
        call.handler = self
        service.open[call.id] = self
        guard lease == 0 else { return join() }
        if let refusal = service.leases.proposeGrant(id: 0, ttl: Self.sessionTTL, .step(self)) {
            failed(refusal)
        }
    }

    private func join() {
        state = .joining
        key = queue.key(lease: lease)
        let request = TxnRequest(
            if: key, wasCreatedAt: 0, then: [.put(key, value, lease: lease), queue.getOldest],
            else: [.get(key), queue.getOldest])
        let room = service.context.limits.serving.writeAnswerBytes
        service.requests.reserveAnswer(for: call, method, bytes: room, holding: value.count, refused: failed)
        {
            [self] in
            let propose = { [self] in
                if call.isOpen { service.requests.propose(.txn, request.encoded, for: self) }
            }
            if service.departures[key] == nil { propose() } else { service.departures[key]?.append(propose) }
        }
    }

    // Answers.

    var asker: GRPCCall? { call }

    func replied(_ outcome: Outcome) {
        switch (state, outcome) {
        case (_, .failure(let error)): failed(GRPCStatus(error))
        case (.granting, .leaseGrant(_, let id, _)):
            lease = id
            join()
        case (_, .txn(let revision, let response)): answered(response, revision: revision, deferred: nil)
        case (_, .deferred(let answer)): answered(answer.outline, revision: answer.revision, deferred: answer)
        default: break
        }
    }

    /// Takes the answer to a Txn. With `deferred` its Ranges are not read yet.
    private func answered(_ response: [UInt8], revision: Int64, deferred: DeferredAnswer?) {
        guard let answer = try? TxnResponse(serializedBytes: response) else { return failed(.readFailed) }
        switch state {
        case .joining:
            joinRevision = revision
            // From now on the key is removed if the call ends.
            if answer.succeeded { ownRevision = revision }
            guard let deferred else { fatalError("The Ranges of a Txn were answered by the apply thread.") }
            let reader = AnswerReader(deferred, service.readContext(for: call), header: service.kv.header)
            return service.collect(reader, for: self, call) { [self] in joined($0) }
        case .proclaiming: if answer.succeeded { find() } else { failed(.electionNotLeader) }
        // Cancelled while the key was on its way into the queue.
        case .over: if answer.succeeded, ownRevision == 0 { leave() }
        case .granting, .finding, .watching: break
        }
        deferred?.release()
    }

    private func joined(_ answer: TxnResponse) {
        let (own, oldest) = (
            answer.responses[0].responseRange.kvs.first, answer.responses[1].responseRange.kvs.first
        )
        ownRevision = own?.createRevision ?? joinRevision
        if method == .campaign, !answer.succeeded, own?.value != value {
            state = .proclaiming
            let request = TxnRequest(
                if: key, wasCreatedAt: ownRevision, then: [.put(key, value, lease: lease)])
            return service.requests.propose(.txn, request.encoded, for: self)
        }
        if method == .lock, oldest?.createRevision == ownRevision { return succeed(revision: joinRevision) }
        find()
    }

    private func find() {
        state = .finding
        service.requests.reads.gather(.step(self))
    }

    func readable() {
        guard case .finding = state else { return }
        service.findPair(queue.newest(before: ownRevision), for: self, call, method) {
            [self] before, revision in
            guard let before else { return isFirst() }
            var options = WatchOptions(range: KeyRange(key: Array(before.key)), startRevision: revision)
            options.wantsPuts = false
            options.lane = call.share.lane
            state = .watching(service.watches.watchers.begin(options, for: .inner(self)).watcher)
        }
    }

    /// Nobody is before us, if we are still there ourselves.
    private func isFirst() {
        if method == .campaign { return succeed(revision: joinRevision) }
        var query = RangeQuery(key: Array(key))
        query.keysOnly = true
        service.findPair(query, for: self, call, method) { [self] own, revision in
            if own == nil { failed(.sessionExpired) } else { succeed(revision: revision) }
        }
    }

    func changed(revision: Int64, events: WatchEvents) { service.watches.wakeLater(self) }

    func compacted() { service.watches.wakeLater(self) }

    func wake() {
        guard case .watching = state else { return }
        stopWatching()
        find()
    }

    private func succeed(revision: Int64) {
        close()
        if method == .lock {
            return service.responder.respond(
                call, method, revision: revision, LockResponse.with { $0.key = key })
        }
        let leader = LeaderKey.with { ($0.name, $0.key, $0.rev, $0.lease) = (name, key, ownRevision, lease) }
        service.responder.respond(
            call, method, revision: revision, CampaignResponse.with { $0.leader = leader })
    }

    // Ends.

    func failed(_ status: GRPCStatus) {
        if case .over = state { return }
        let isQueued = ownRevision != 0
        close()
        if isQueued { leave() }
        service.responder.finish(call, method, status.asInnerClientError)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}

    func cancelled(_ call: GRPCCall) {
        let isQueued = ownRevision != 0
        close()
        if isQueued { leave() }
        service.responder.cancelled(call, method)
    }

    func end(_ status: GRPCStatus) {
        close()
        service.responder.finish(call, method, status.asInnerClientError)
    }

    private func close() {
        stopWatching()
        state = .over
        service.open[call.id] = nil
    }

    private func stopWatching() {
        if case .watching(let watcher) = state { service.watches.watchers.end(watcher) }
    }

    /// Takes the own key out of the queue; nobody waits for it.
    private func leave() { Departure(service, key: key, of: call).start(for: call.share) }
}
