import EtcdAPI
import HTTP
import MVCC
import Net
import Store
import Wire

/// One Watch stream: many watchers, told apart by the ids the client knows (docs/protocol/watch.md).
///
/// All messages of the stream leave through one queue, in the order in which they are sent here:
/// 1. `created` is sent before the hub can deliver anything to the watcher.
/// 2. After `canceled` the watcher is gone from the hub: no event with its id can follow.
/// 3. A progress answer with revision R follows every event up to R, because the hub has delivered them.
///
/// For a client that reads slowly at most `queuedBytesMax` are queued. Beyond that the hub only keeps the
/// positions of its watchers in the log, until `drained`.
final class WatchStream: GRPCHandler {
    /// This is more than `HTTPLimits.lowWaterBytes`, below which `drained` is called.
    static let queuedBytesMax = 256 * 1024
    /// The limit for unread answers to requests of the client. Beyond it the stream is ended.
    static let answersBytesMax = 8 * 1024 * 1024

    private struct Watching {
        var watcher: WatcherID
        var notifiesProgress: Bool
        var mayFragment: Bool
    }

    private unowned let service: WatchService
    private let call: GRPCCall
    private var watchdog: LeaderWatchdog?
    private var watching: [Int64: Watching] = [:]
    /// The watchers that a compaction has ended. Clients cancel them like others, and wait for the answer.
    private var compactedIDs: Set<Int64> = []
    /// False on most streams, whose events are then sent without a search in `watching`.
    private var hasAskedForFragments = false
    /// The next id for a watcher without one. It never decreases.
    private var nextID: Int64 = 0
    /// Watchers whose events did not fit into the queue.
    private var blocked: [WatcherID] = []
    private var held = HeldRequests()
    private let progressInterval: Duration
    private var progressDue: MonotonicTime

    init(_ service: WatchService, _ call: GRPCCall, requiresLeader: Bool) {
        self.service = service
        self.call = call
        watchdog = requiresLeader ? LeaderWatchdog(now: service.requests.now) : nil
        let interval = max(service.context.limits.progressInterval, .milliseconds(100))
        // Each stream has its own interval, up to a tenth longer, so that streams that were opened together
        // do not send together.
        progressInterval = interval + .nanoseconds(Int64.random(in: 0...interval.saturatedNanoseconds / 10))
        progressDue = service.requests.now + progressInterval
        service.streams[call.id] = self
        call.begin()
    }

    // From the client.

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        service.responder.countReceived(.watch, size: bytes.byteCount)
        if service.context.auth.isEnabled, !held.isEmpty || service.access.isTokenAhead(of: call) {
            let deadline = service.requests.deadline
            if !held.hold(bytes.copied(), until: deadline) {
                end(GRPCStatus(.resourceExhausted), because: .clientTooBusy)
            }
            return
        }
        take(bytes)
    }

    private func take(_ bytes: borrowing RawSpan) {
        guard let message = try? WatchMessage(decoding: bytes) else {
            service.responder.counters.watchStreamFailures += 1
            return end(.malformedStreamMessage)
        }
        guard call.queuedBytes < Self.answersBytesMax else {
            return end(GRPCStatus(.resourceExhausted), because: .clientTooSlow)
        }
        switch message {
        case .create(let creation): create(creation)
        case .cancel(let id): cancel(id)
        case .progress: reportProgress()
        case .unknown: break
        }
    }

    /// Watchers go on until the client resets the stream.
    func halfClosed(_ call: GRPCCall) {}

    func cancelled(_ call: GRPCCall) {
        forgetWatchers(call.endReason ?? .cancelledByClient)
        service.responder.cancelled(call, .watch)
    }

    func drained(_ call: GRPCCall) {
        service.watchers.resume(blocked)
        blocked.removeAll(keepingCapacity: true)
    }

    private func create(_ creation: WatchCreation) {
        if let reason = refusal(of: creation) {
            var answer = response(revision: service.context.keyspace.currentRevision, id: -1)
            answer.appendField(WatchResponse.Field.created, true)
            answer.appendField(WatchResponse.Field.canceled, true)
            answer.appendField(WatchResponse.Field.cancelReason, Array(reason.utf8))
            service.responder.noteWatches(1, of: call, .refused)
            return service.responder.send(call, .watch, answer)
        }
        let id = creation.watchID == 0 ? drawID() : creation.watchID
        compactedIDs.remove(id)
        let (watcher, current) = unsafe service.watchers.begin(
            creation.options, for: .stream(.passUnretained(self), id: id))
        watching[id] = Watching(
            watcher: watcher, notifiesProgress: creation.notifiesProgress, mayFragment: creation.mayFragment)
        if creation.mayFragment { hasAskedForFragments = true }
        var answer = response(revision: current, id: id)
        answer.appendField(WatchResponse.Field.created, true)
        service.responder.send(call, .watch, answer)
    }

    private func refusal(of creation: WatchCreation) -> String? {
        if creation.startRevision < 0 { return GRPCStatus(.compacted).message }
        if service.context.auth.isEnabled,
            let refusal = service.access.refusalOfWatching(call, creation.key, creation.rangeEnd)
        {
            return refusal.asGoError
        }
        if creation.isEmptyRange { return "mvcc: watcher range is empty" }
        if creation.watchID != 0, watching[creation.watchID] != nil {
            return "mvcc: duplicate watch ID provided on the WatchStream"
        }
        return nil
    }

    private func drawID() -> Int64 {
        while watching[nextID] != nil { nextID += 1 }
        defer { nextID += 1 }
        return nextID
    }

    private func cancel(_ id: Int64) {
        if let watched = watching.removeValue(forKey: id) {
            service.watchers.end(watched.watcher)
            service.responder.noteWatches(1, of: call, .cancelledByClient)
        } else if compactedIDs.remove(id) == nil {
            return
        }
        var answer = response(revision: service.context.keyspace.currentRevision, id: id)
        answer.appendField(WatchResponse.Field.canceled, true)
        service.responder.send(call, .watch, answer)
    }

    private func reportProgress() {
        // This comes first, so that the answer is not older than what the client may have read.
        service.advanceHub()
        guard let revision = service.watchers.hub.progressRevision(watching.values.map(\.watcher)) else {
            return
        }
        service.responder.send(call, .watch, response(revision: revision, id: -1))
    }

    // From the hub.

    /// Sends events to the client. Returns false when it has to read first. `service` is passed to avoid
    /// counting a reference.
    func deliver(
        _ watcher: WatcherID, id: Int64, revision: Int64, events: WatchEvents, _ service: WatchService
    ) -> Bool {
        guard call.queuedBytes < Self.queuedBytesMax else {
            blocked.append(watcher)
            return false
        }
        service.responder.counters.events += UInt64(events.count)
        if hasAskedForFragments, events.count > 1, watching[id]?.mayFragment == true {
            let head = response(revision: revision, id: id)
            if head.count + events.byteCount >= service.context.limits.fragmentBytes {
                sendFragments(head: head, events)
                return true
            }
        }
        let message = service.lastEvents.message(service.responder, id: id, revision: revision, events)
        service.responder.send(call, .watch, message)
        return true
    }

    /// Splits a response into parts below the limit, with at least one event each. All parts but the last
    /// have `fragment` set.
    private func sendFragments(head: [UInt8], _ events: WatchEvents) {
        let room = service.context.limits.fragmentBytes - head.count - 2
        let ends = events.ends
        let bytes = events.bytes
        var start = 0
        var next = 0
        while next < ends.count {
            var end = ends[next]
            next += 1
            while next < ends.count, ends[next] - start < room {
                end = ends[next]
                next += 1
            }
            var part = head
            part.appendField(WatchResponse.Field.fragment, next < ends.count)
            part += bytes[start..<end]
            service.responder.send(call, .watch, part)
            start = end
        }
    }

    /// Cancels a watcher whose next event is compacted. The header of this answer has no revision, as in
    /// etcd.
    func compacted(id: Int64, compactRevision: Int64) {
        watching[id] = nil
        compactedIDs.insert(id)
        service.responder.noteWatches(1, of: call, .compacted)
        var answer = response(revision: 0, id: id)
        answer.appendField(WatchResponse.Field.canceled, true)
        answer.appendField(WatchResponse.Field.compactRevision, compactRevision)
        service.responder.send(call, .watch, answer)
    }

    /// Bytes waiting for the client.
    var queuedBytes: Int { call.queuedBytes }
    /// The same in answers.
    var queuedMessages: Int { call.queuedMessages }

    // From the clock and the server.

    /// Called at every tick. `service` is passed to avoid counting a reference.
    func tick(_ service: WatchService) {
        if watchdog?.isLeaderless(
            service.context.engine.status, at: service.requests.now, service.context.limits) == true
        {
            return end(.noLeader)
        }
        if !held.isEmpty, !service.access.isTokenAhead(of: call) || held.isOverdue(at: service.requests.now) {
            // Each span lives as long as its request.
            for request in held.takeAll() where call.isOpen { unsafe take(request.span.bytes) }
        }
        guard service.requests.now >= progressDue else { return }
        progressDue = service.requests.now.next(after: progressDue, every: progressInterval)
        for (id, watched) in watching where watched.notifiesProgress {
            if let revision = service.watchers.hub.idleRevision(watched.watcher) {
                service.responder.send(call, .watch, response(revision: revision, id: id))
            }
        }
    }

    /// `reason`: where the status does not tell.
    func end(_ status: GRPCStatus, because reason: EndReason? = nil) {
        forgetWatchers(reason ?? EndReason(status))
        service.responder.finish(call, .watch, status, because: reason)
    }

    private func forgetWatchers(_ reason: EndReason) {
        service.responder.noteWatches(watching.count, of: call, reason)
        for watched in watching.values { service.watchers.end(watched.watcher) }
        watching.removeAll()
        service.streams[call.id] = nil
    }

    private func response(revision: Int64, id: Int64) -> [UInt8] {
        var bytes = service.responder.responses.begin(revision: revision)
        bytes.appendField(WatchResponse.Field.watchID, id)
        return bytes
    }
}
