import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Scheduling
import Store
import SwiftProtobuf

/// Lock.Lock and Election.Campaign: a place in the queue of a prefix, until everybody before is gone.
///
///     granting ──▶ joining ◀──▶ finding ◀──▶ watching(the one before)
///      (lease 0)      └──▶ over ◀──┘
///
/// The queue's order is that of create revisions. Each call waits for the nearest key before its own that the
/// `KnownQueue` has, so one departure wakes about one waiter on each loop. See docs/protocol/leases.md.
///
/// Calls with the same lease share one key, on whichever member they are. These rules keep the `Departure`
/// of one from deleting the key by which another holds the lock:
/// 1. Every call writes the key, also one that exists. etcd does not, and so cannot tell the calls apart.
/// 2. A call deletes the key only if its own write is the last one.
/// 3. A call succeeds only if its own write is the last one when the key is first in the queue.
/// 4. A call never deletes a key that was first in the queue before its write: the lock may be held.
final class QueueCall: LastingCall {
    /// Seconds of the lease granted to a request without one.
    static let sessionTTL: Int64 = 60
    /// A pair without its value takes at most so many bytes of a response, beside its key.
    private static let pairOverhead = 48

    private enum State {
        case granting
        case joining
        /// Waiting for a read point.
        case finding
        case watching(WatcherID)
        case over
    }

    private let service: ConcurrencyService
    let call: GRPCCall
    var holder: AuthIdentity?
    private let method: Method
    private let name: Data
    private let queue: Queue
    private let known: KnownQueue
    /// Nil once it is proposed, so that a call that waits in the queue does not hold it.
    private var value: Data?
    /// Counts the name and the value while it waits for its lease.
    private var memory: Reservation?
    private var lease: Int64
    private var key = Data()
    /// The create revision of `key`; 0 before it is in the queue.
    private var ownRevision: Int64 = 0
    /// The revision at which this call has written `key`. Campaign answers with it.
    private var joinRevision: Int64 = 0
    private var state = State.granting

    /// A Lock is a Campaign without a value.
    init(_ service: ConcurrencyService, _ call: GRPCCall, _ method: Method, _ request: CampaignRequest) {
        self.service = service
        self.call = call
        self.method = method
        (name, lease, value) = (request.name, request.lease, request.value)
        queue = Queue(name: name)
        known = service.queues[name] ?? KnownQueue()
    }

    private var place: KnownQueue.Place { .init(key: Array(key), createRevision: ownRevision) }

    func start() {
        service.begin(self)
        service.queues[name] = known
        known.callCount += 1
        guard lease == 0 else { return join() }
        memory = call.reserveRequest(bytes: name.count + (value?.count ?? 0))
        if let refusal = service.leases.proposeGrant(id: 0, ttl: Self.sessionTTL, .step(self)) {
            failed(refusal)
        }
    }

    private func join() {
        (state, key) = (.joining, queue.key(lease: lease))
        memory = nil
        let write = value.take().map { RequestOp.put(key, $0, lease: lease) } ?? .touch(key)
        let request = TxnRequest.with { $0.success = [write, .getRevisions(key), queue.getOldest] }.encoded
        let room = service.context.limits.serving.writeAnswerBytes
        service.requests.reserveAnswer(
            for: call, method, bytes: room, holding: request.count, refused: failed
        ) { [self] in service.requests.propose(.txn, request, for: self) }
    }

    func check(_ permissions: UserPermissions) throws(StoreError) {
        try permissions.check(.read, queue.range)
        if !key.isEmpty { try permissions.check(.write, Array(key)) }
    }

    // Answers.

    var asker: GRPCCall? { call }

    func replied(_ outcome: Outcome) {
        switch (state, outcome) {
        case (.joining, .failure(.keyNotFound)): lostKey()
        case (_, .failure(let error)): failed(GRPCStatus(error))
        case (.granting, .leaseGrant(_, let id, _)):
            lease = id
            if let asker {
                service.context.lessor.note(
                    service.leases.holder(of: asker), of: id, at: service.context.leaseTime)
            }
            join()
        case (_, .deferred(let answer)):
            do throws(MVCCError) { try wroteKey(answer) } catch {
                answer.release()
                service.fail(self, ReadError(error))
            }
        case (_, .txn): fatalError("The Ranges of a Txn were answered by the apply thread.")
        default: break
        }
    }

    private func wroteKey(_ answer: DeferredAnswer) throws(MVCCError) {
        // A key that has been deleted since counts as a new one. `isFirst` notices its loss.
        let created = try service.kv.reader.createRevision(of: Array(key)) ?? .max
        (ownRevision, joinRevision) = (min(created, answer.revision), answer.revision)
        guard case .joining = state else {
            // The call has ended while the key was on its way into the queue.
            answer.release()
            return leave()
        }
        known.add(place)
        if case .key = try known.ahead(of: ownRevision, service.kv.reader) {
            // Reading the response would walk the whole queue, only to find that this call has to wait.
            answer.release()
            call.reserveAnswer(bytes: 0)
            return find()
        }
        let reader = AnswerReader(answer, service.readContext(for: call), header: service.kv.header)
        service.collect(reader, for: self, call) { [self] (answer: TxnResponse) in
            let (own, oldest) = (answer.responses[1].responseRange, answer.responses[2].responseRange)
            ownRevision = own.kvs.first?.createRevision ?? joinRevision
            if oldest.kvs.first?.createRevision == ownRevision {
                succeed(revision: joinRevision)
            } else {
                find()
            }
        }
    }

    private func find() {
        state = .finding
        service.requests.reads.gather(.step(self))
    }

    func readable() {
        guard case .finding = state else { return }
        // The revision is taken first, so that the watch misses no deletion that follows the lookup.
        let revision = service.kv.reader.currentRevision
        do throws(MVCCError) {
            switch try known.ahead(of: ownRevision, service.kv.reader) {
            case .key(let key): awaitDeletion(of: key, after: revision)
            case .nobody: isFirst()
            case .unknown: readFront()
            }
        } catch {
            service.fail(self, ReadError(error))
        }
    }

    private func awaitDeletion(of key: [UInt8], after revision: Int64) {
        var options = WatchOptions(range: KeyRange(key: key), startRevision: revision + 1)
        options.wantsPuts = false
        options.lane = call.share.lane
        state = .watching(service.watches.watchers.begin(options, for: .inner(self)).watcher)
    }

    /// Walks the queue, also for the calls that come next: it lists a key for each, as far as there is room.
    private func readFront() {
        let fitting = service.context.limits.serving.writeAnswerBytes / (key.count + Self.pairOverhead)
        service.read(queue.front(count: 1 + min(known.callCount, fitting)), for: self, call, method) {
            [self] response in
            let front = response.kvs.map {
                KnownQueue.Place(key: Array($0.key), createRevision: $0.createRevision)
            }
            // The limit may have parted keys that one Txn has created.
            let cut = response.more ? front.last.map { $0.createRevision - 1 } : nil
            known.add(front: front, completeUpTo: cut ?? response.header.revision)
            readable()
        }
    }

    /// Nobody is before us, if we are still there ourselves.
    private func isFirst() {
        var query = RangeQuery(key: Array(key))
        query.keysOnly = true
        service.findPair(query, for: self, call, method) { [self] own, revision in
            guard let own else { return lostKey() }
            guard own.modRevision == joinRevision else { return join() }
            succeed(revision: method == .lock ? revision : joinRevision)
        }
    }

    private func lostKey() {
        ownRevision = 0
        failed(method == .lock ? .sessionExpired : .electionNotLeader)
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
        close()
        leave()
        service.responder.finish(call, method, status.asInnerClientError)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}

    func cancelled(_ call: GRPCCall) {
        close()
        leave()
        service.responder.cancelled(call, method)
    }

    func end(_ status: GRPCStatus) {
        close()
        service.responder.finish(call, method, status.asInnerClientError)
    }

    private func close() {
        if case .over = state { return }
        stopWatching()
        state = .over
        service.open[call.id] = nil
        known.forget(place)
        known.callCount -= 1
        if known.callCount == 0 { service.queues[name] = nil }
    }

    private func stopWatching() {
        if case .watching(let watcher) = state { service.watches.watchers.end(watcher) }
    }

    /// Takes the key out of the queue, unless another call has written it since. Nobody waits for that.
    private func leave() {
        guard ownRevision != 0 else { return }
        var request = TxnRequest(if: key, wasCreatedAt: ownRevision, then: [.delete(key)])
        request.compare.append(.with { ($0.key, $0.target, $0.modRevision) = (key, .mod, joinRevision) })
        let departure = Departure(service.kv, request.encoded, of: call)
        guard ownRevision < joinRevision else { return departure.start() }
        departure.start(
            ifFinding: .init(range: queue.range, createdBefore: ownRevision, revision: joinRevision))
    }
}
