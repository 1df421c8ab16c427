import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Scheduling
import Store
import SwiftProtobuf

/// Election.Observe: the leader's value now and after each change, then the next leader's, for ever.
///
///     finding ──leader──▶ following(its key) ──deleted──▶ finding
///        └─no leader──▶ awaiting(the prefix) ──first put──▶ following
final class ObserveStream: LastingCall {
    /// While the client has this much unread, only its place in the history is kept.
    private static let queuedBytesMax = 1024 * 1024

    private enum State {
        case finding
        case awaiting(WatcherID)
        case following(WatcherID)
        case paused(key: Data, revision: Int64)
        /// The next value waits for room in the budget.
        case reserving
        case over
    }

    private let service: ConcurrencyService
    let call: GRPCCall
    var holder: AuthIdentity?
    private let queue: Queue
    private var state = State.finding
    /// The memory for the value that it has waited for.
    private var grant: Reservation?
    /// What the watcher saw since the last wake, with the revision of its response.
    private var seen: [(revision: Int64, events: WatchEvents)] = []

    init(_ service: ConcurrencyService, _ call: GRPCCall, name: Data) {
        self.service = service
        self.call = call
        queue = Queue(name: name)
    }

    func start() {
        service.begin(self)
        call.begin()
        find()
    }

    func check(_ permissions: UserPermissions) throws(StoreError) {
        try permissions.check(.read, queue.range)
    }

    private func find() {
        stopWatching()
        state = .finding
        service.requests.reads.gather(.step(self))
    }

    func readable() {
        guard case .finding = state else { return }
        service.findPair(queue.oldest, for: self, call, .observe) { [self] leader, revision in
            guard let leader else {
                state = .awaiting(watch(queue.range, from: revision, wantsDeletes: false))
                return
            }
            // The lookup has waited for its room.
            send(leader, revision: revision)
            if call.isOpen { follow(leader.key, from: revision + 1) }
        }
    }

    private func follow(_ key: Data, from revision: Int64) {
        stopWatching()
        guard !mustPause() else {
            return state = .paused(key: key, revision: revision)
        }
        state = .following(watch(KeyRange(key: Array(key)), from: revision, wantsDeletes: true))
    }

    private func watch(_ range: KeyRange, from revision: Int64, wantsDeletes: Bool) -> WatcherID {
        var options = WatchOptions(range: range, startRevision: revision)
        options.wantsDeletes = wantsDeletes
        options.lane = call.share.lane
        return service.watches.watchers.begin(options, for: .inner(self)).watcher
    }

    func changed(revision: Int64, events: WatchEvents) {
        if seen.isEmpty { service.watches.wakeLater(self) }
        seen.append((revision, events))
    }

    /// The place in the log is lost: start from what is there now.
    func compacted() {
        seen.removeAll()
        grant = nil
        state = .finding
        service.requests.reads.gather(.step(self))
    }

    func wake() {
        let batches = seen
        seen.removeAll()
        for (revision, events) in batches {
            // The events are fields of a WatchResponse.
            let response = try? WatchResponse(serializedBytes: events.bytes)
            for event in response?.events ?? [] where !forward(event, revision: revision) { return }
        }
    }

    /// False when the rest of what was seen does not matter any more.
    private func forward(_ event: Event, revision: Int64) -> Bool {
        let (pair, isDelete) = (event.kv, event.type == .delete)
        switch state {
        case .following where isDelete:
            find()
            return false
        case .following where lacksRoom(for: pair), .awaiting where lacksRoom(for: pair):
            awaitRoom(for: pair) { [self, key = pair.key, revision = pair.modRevision] turn in
                follow(key, from: revision)
                grant = turn.grant.take()
            }
            return false
        case .following:
            send(pair, revision: revision)
            guard call.isOpen, mustPause() else { return call.isOpen }
            follow(pair.key, from: pair.modRevision + 1)
            return false
        case .awaiting where !isDelete:
            send(pair, revision: pair.modRevision)
            if call.isOpen { follow(pair.key, from: pair.modRevision + 1) }
            return false
        default: return false
        }
    }

    private func mustPause() -> Bool { call.queuedBytes >= Self.queuedBytesMax || call.mustDrain() }

    private func awaitRoom(for pair: KeyValue, proceed: @escaping (inout Turn) -> Void) {
        stopWatching()
        state = .reserving
        let task = WaitingCall(call, staysUnread: { [call] in call.isInner }, proceed: proceed)
        call.schedule(task, needing: pair.value.count, of: .answers)
    }

    private func lacksRoom(for pair: KeyValue) -> Bool {
        if grant != nil || pair.value.count <= service.context.limits.serving.streamFloorBytes {
            return false
        }
        return !call.hasRoom(forAnswer: pair.value.count)
    }

    private func send(_ leader: KeyValue, revision: Int64) {
        grant = nil
        let header = service.responder.responses.begin(revision: revision)
        // The room may have been granted beyond the unread streams of the connection.
        if !call.isInner, call.wouldKeep(eventsOf: leader.key.count + leader.value.count),
            lacksRoom(for: leader),
            let stored = StoredLeader(header: header, leader, service.kv.reader)
        {
            call.mayStall = true
            service.responder.countSent(.observe, size: stored.size)
            return call.send(stored)
        }
        service.responder.send(call, .observe, header + LeaderResponse.with { $0.kv = leader }.encoded)
    }

    var asker: GRPCCall? { call }

    func replied(_ outcome: Outcome) {}

    func failed(_ status: GRPCStatus) {
        if case .over = state { return }
        close()
        service.responder.finish(call, .observe, status.asInnerClientError)
        service.requests.unread.add(ended: call)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}

    func drained(_ call: GRPCCall) {
        if case .paused(let key, let revision) = state { follow(key, from: revision) }
    }

    func cancelled(_ call: GRPCCall) {
        close()
        service.responder.cancelled(call, .observe)
    }

    func end(_ status: GRPCStatus) { failed(status) }

    private func close() {
        stopWatching()
        state = .over
        service.open[call.id] = nil
    }

    private func stopWatching() {
        switch state {
        case .awaiting(let watcher), .following(let watcher): service.watches.watchers.end(watcher)
        case .finding, .paused, .reserving, .over: break
        }
        seen.removeAll()
        grant = nil
    }
}
