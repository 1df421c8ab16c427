import DequeModule
import EtcdAPI
import HTTP
import MVCC
import Net
import Scheduling
import Store
import Wire

/// One Watch stream: many watchers, told apart by the ids the client knows (docs/protocol/watch.md).
///
/// All messages of the stream leave through one queue, in the order in which they are sent here:
/// 1. `created` is sent before the hub can deliver anything to the watcher.
/// 2. After `canceled` the watcher is gone from the hub: no event with its id can follow.
/// 3. A progress answer with revision R follows every event up to R, because the hub has delivered them.
///
/// For a client that reads slowly at most `ServingLimits.watchStreamBytesMax` are queued. Beyond that the hub
/// only keeps the positions of its watchers in the log, until `drained`. As a task, the stream resumes or
/// ends its watchers in portions.
final class WatchStream: GRPCHandler, ScheduledTask {
    /// The watchers that are looked at in a tick to answer progress requests, and to notify of progress.
    static let looksPerTick = 8192
    /// A stream with at most so many watchers ends them at once.
    private static let fewWatchers = 16
    /// The work of resuming or ending a watcher. The hub must keep up with those that are resumed.
    private static let watcherCost = 8 * Cost.step

    struct Watching {
        var watcher: WatcherID
        var notifiesProgress: Bool
        var mayFragment: Bool
        /// The revision of the store when it was created. Events up to it are history.
        var created: Int64
        var share: LongKeyRoom.Share?
    }

    unowned let service: WatchService
    let call: GRPCCall
    let limits: ServingLimits
    /// The user of its watchers. It is nil if none was created while authentication was on.
    var holder: AuthIdentity?
    private var watchdog: LeaderWatchdog?
    private(set) var watching: [Int64: Watching] = [:]
    private var compactedIDs = CompactedWatchIDs()
    /// True from the cancellation of its last watcher until the client asks for another.
    private var hasCancelledAll = false
    /// False on most streams, whose events are then sent without a search in `watching`.
    private(set) var hasAskedForFragments = false
    /// The next id for a watcher without one. It never decreases.
    private var nextID: Int64 = 0
    /// Watchers whose events did not fit into the queue, the first one first.
    var blocked: Deque<WatcherID> = []
    /// How many more of the revisions that have waited for the queue get a response of their own.
    var separateResponsesLeft = 0
    var sending: Sending?
    /// That of the response which is about to begin, if the hub has measured it.
    var announcedTextSize: Int?
    /// The size of the largest response, by which the queue may exceed its limit.
    var largestResponse = 0
    /// The watchers that are left to end, after the stream has ended.
    private var ending: Dictionary<Int64, Watching>.Values.Iterator?
    /// True while its next request waits until the client has read.
    private(set) var isWaiting = false
    private var isScheduled = false
    /// True while a response waits for room in the budget.
    var awaitsMemory = false
    /// Whether that response does not wait for other streams to be read.
    var passesUnread = false
    /// The room for it, until the hub brings the response again or the next tick comes.
    var grant: Reservation?
    /// The watchers whose next or present response is sliced.
    var sliced: Set<WatcherID> = []
    /// What it holds of `Resource.smallEvents`.
    var unreadEvents: Reservation?
    private var looksLeft = looksPerTick
    /// The progress requests that the next tick answers.
    private var progressRequests = 0
    /// The watchers that have not been looked at for the present notification of progress.
    private var notifying: Dictionary<Int64, Watching>.Iterator?
    /// Until then requests wait for this member to apply the entry of their token.
    private var tokenDeadline: MonotonicTime?
    private let progressInterval: Duration
    private var progressDue: MonotonicTime

    init(_ service: WatchService, _ call: GRPCCall, requiresLeader: Bool) {
        self.service = service
        self.call = call
        limits = service.context.limits.serving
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

    func acceptsMessage(_ call: GRPCCall) -> Bool {
        if service.context.auth.isEnabled, service.access.isTokenAhead(of: call) {
            let deadline = tokenDeadline ?? service.requests.deadline
            tokenDeadline = deadline
            if service.requests.now < deadline { return false }
        }
        isWaiting =
            call.hasTooMuchUnread(beyond: limits.watchStreamBytesMax + largestResponse)
            || sending?.answerBytes ?? 0 >= limits.watchConnectionBytesMax
        return !isWaiting
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        service.responder.countReceived(.watch, size: bytes.byteCount)
        guard let message = try? WatchMessage(decoding: bytes) else {
            service.responder.counters.watchStreamFailures += 1
            return end(.malformedStreamMessage)
        }
        switch message {
        case .create(let creation): create(creation)
        case .cancel(let id): cancel(id)
        case .progress:
            progressRequests += 1
            if looksLeft > 0 || service.watchers.hub.isKnownToBeCurrent(call.id) { reportProgress() }
        case .unknown: break
        }
    }

    /// Watchers go on until the client resets the stream. Without them nothing more can happen on it.
    func halfClosed(_ call: GRPCCall) {
        // A client of JSON ends its body with its last request, and frees the stream with its connection.
        guard hasCancelledAll, sending == nil, !call.isInner else { return }
        end(.watchCanceled, because: .cancelledByClient)
    }

    func cancelled(_ call: GRPCCall) {
        forgetWatchers(call.endReason ?? .cancelledByClient)
        service.responder.cancelled(call, .watch)
    }

    func drained(_ call: GRPCCall) {
        releaseReadEvents()
        if !blocked.isEmpty || sending != nil { schedule() }
    }

    private func create(_ creation: WatchCreation) {
        hasCancelledAll = false
        if let reason = refusal(of: creation) { return refuse(because: reason) }
        var share: LongKeyRoom.Share?
        if case let size = creation.key.count + creation.rangeEnd.count, size > LongKeyRoom.freeBytes {
            share = LongKeyRoom.Share(of: service.context.longKeyRoom, bytes: size)
            if share == nil { return refuse(because: LongKeyRoom.refusal) }
        }
        let id = creation.watchID == 0 ? drawID() : creation.watchID
        compactedIDs.remove(id)
        var options = creation.options
        (options.stream, options.isAwaited) = (call.id, true)
        options.lane = call.share.lane
        let (watcher, current) = unsafe service.watchers.begin(
            options, for: .stream(.passUnretained(self), id: id))
        watching[id] = Watching(
            watcher: watcher, notifiesProgress: creation.notifiesProgress, mayFragment: creation.mayFragment,
            created: current, share: share)
        if creation.mayFragment { hasAskedForFragments = true }
        var answer = response(revision: current, id: id)
        answer.appendField(WatchResponse.Field.created, true)
        send(answer)
    }

    private func refuse(because reason: String) {
        var answer = response(revision: service.context.keyspace.currentRevision, id: -1)
        answer.appendField(WatchResponse.Field.created, true)
        answer.appendField(WatchResponse.Field.canceled, true)
        answer.appendField(WatchResponse.Field.cancelReason, Array(reason.utf8))
        service.responder.noteWatches(1, of: call, .refused)
        send(answer)
    }

    private func refusal(of creation: WatchCreation) -> String? {
        if creation.startRevision < 0 { return GRPCStatus(.compacted).message }
        if service.context.auth.isEnabled, let refusal = refusal(ofWatching: creation.options.range) {
            return refusal.goText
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

    /// `refusal` is given if this is not the wish of the client.
    func cancel(_ id: Int64, refusal: GRPCStatus? = nil) {
        if let watched = watching.removeValue(forKey: id) {
            // A response that is partly sent needs its watcher to the end.
            if watched.watcher != sending?.watcher {
                service.watchers.end(watched.watcher)
                sliced.remove(watched.watcher)
            }
            service.responder.noteWatches(1, of: call, refusal == nil ? .cancelledByClient : .refused)
        } else if compactedIDs.remove(id) == nil {
            return
        }
        hasCancelledAll = watching.isEmpty
        var answer = response(revision: service.context.keyspace.currentRevision, id: id)
        answer.appendField(WatchResponse.Field.canceled, true)
        if let refusal { answer.appendField(WatchResponse.Field.cancelReason, Array(refusal.goText.utf8)) }
        send(answer)
    }

    private func reportProgress() {
        let count = progressRequests
        progressRequests = 0
        // This comes first, so that the answer is not older than what the client may have read.
        service.catchUp()
        let (hub, watchers) = (service.watchers.hub, watching.values.lazy.map(\.watcher))
        if !hub.isKnownToBeCurrent(call.id) { looksLeft -= watching.count }
        guard call.isOpen, let revision = hub.progressRevision(watchers, of: call.id) else { return }
        let answer = response(revision: revision, id: -1)
        for _ in 0..<count { send(answer) }
    }

    /// Cancels a watcher whose next event is compacted. The header of this answer has no revision, as in
    /// etcd.
    func compacted(_ watcher: WatcherID, id: Int64, compactRevision: Int64) {
        if sending?.watcher == watcher { return abandonResponse() }
        watching[id] = nil
        sliced.remove(watcher)
        compactedIDs.insert(id)
        service.responder.noteWatches(1, of: call, .compacted)
        var answer = response(revision: 0, id: id)
        answer.appendField(WatchResponse.Field.canceled, true)
        answer.appendField(WatchResponse.Field.compactRevision, compactRevision)
        send(answer)
    }

    /// Bytes waiting for the client.
    var queuedBytes: Int { call.queuedBytes }
    /// The same in answers.
    var queuedMessages: Int { call.queuedMessages }
    var watchCount: Int { watching.count }
    var account: ClientAccount? { call.account }

    // From the clock and the server.

    func schedule() {
        if !isScheduled { call.schedule(self) }
        isScheduled = true
    }

    /// Resumes watchers while there is room, or ends those of a stream that has ended.
    func resume(_ turn: inout Turn) -> Bool {
        isScheduled = false
        let limit = 1 + limits.turnCost / Self.watcherCost
        let count = ending != nil ? endWatchers(atMost: limit) : resumeWatchers(atMost: limit)
        turn.cost += count * Self.watcherCost
        return false
    }

    /// The router must not keep watchers of a stream that nothing holds any more.
    func drop(isStopping: Bool) {
        isScheduled = false
        _ = endWatchers(atMost: .max)
    }

    private func resumeWatchers(atMost limit: Int) -> Int {
        if sending != nil { return 1 + continueSending() / Self.watcherCost }
        guard room > 0 else {
            call.expectDrained()
            return 0
        }
        if awaitsMemory { return 0 }
        let count = min(limit, blocked.count)
        for _ in 0..<count { service.watchers.resume(blocked.removeFirst()) }
        if !blocked.isEmpty { schedule() }
        return count
    }

    /// Called at every tick. `service` is passed to avoid counting a reference.
    func tick(_ service: WatchService) {
        if watchdog?.isLeaderless(
            service.context.engine.status, at: service.requests.now, service.context.limits) == true
        {
            return end(.noLeader)
        }
        call.resumeInput()
        grant = nil
        releaseReadEvents()
        if sending != nil { reviewSending() }
        looksLeft = Self.looksPerTick
        if progressRequests > 0 { reportProgress() }
        if notifying == nil, service.requests.now >= progressDue {
            progressDue = service.requests.now.next(after: progressDue, every: progressInterval)
            notifying = watching.makeIterator()
        }
        if notifying != nil { notifyOfProgress() }
    }

    /// Goes on with the notifications of idle watchers, as far as the client reads them.
    private func notifyOfProgress() {
        for _ in 0..<Self.looksPerTick {
            guard room > 0, sending == nil else { return }
            guard let (id, watched) = notifying?.next() else { return notifying = nil }
            if watched.notifiesProgress, let revision = service.watchers.hub.idleRevision(watched.watcher) {
                send(response(revision: revision, id: id))
            }
        }
    }

    /// `reason`: where the status does not tell.
    func end(_ status: GRPCStatus, because reason: EndReason? = nil) {
        forgetWatchers(reason ?? EndReason(status))
        service.responder.finish(call, .watch, status, because: reason)
        service.requests.unread.add(ended: call)
    }

    private func forgetWatchers(_ reason: EndReason) {
        service.responder.noteWatches(watching.count, of: call, reason)
        account?.countEnded(watches: watching.count)
        if let watcher = sending.take()?.watcher { service.watchers.end(watcher) }
        if (2...Self.fewWatchers).contains(watching.count) {
            // The order shows in that of later events, and must not depend on hashes in a simulated run.
            for (_, watched) in watching.sorted(by: { $0.key < $1.key }) {
                service.watchers.end(watched.watcher)
            }
        } else if !watching.isEmpty {
            ending = watching.values.makeIterator()
        }
        (watching, notifying, blocked) = ([:], nil, [])
        grant = nil
        unreadEvents = nil
        _ = endWatchers(atMost: Self.fewWatchers + 1)
        service.streams[call.id] = nil
    }

    private func endWatchers(atMost limit: Int) -> Int {
        for count in 0..<limit {
            guard let watched = ending?.next() else {
                ending = nil
                return count
            }
            service.watchers.end(watched.watcher)
        }
        schedule()
        return limit
    }

    func response(revision: Int64, id: Int64) -> [UInt8] {
        var bytes = service.responder.responses.begin(revision: revision)
        bytes.appendField(WatchResponse.Field.watchID, id)
        return bytes
    }
}
