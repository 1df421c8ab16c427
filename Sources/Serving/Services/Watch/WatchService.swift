import EtcdAPI
import HTTP
import MVCC
import Net
import Scheduling
import Store

/// The Watch service of one event loop: its streams, and the watchers of Lock and Election calls.
final class WatchService: WatchSink {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    var watchers: Watchers
    /// The open streams, by the id of their call.
    var streams: [UInt64: WatchStream] = [:]
    private var rota = StreamRota()
    var lastEvents = LastEvents()
    /// The large events that were admitted last in this pass. Further streams get the same bytes.
    var admittedEvents = WatchEvents()
    /// True if the hub has used up its budget since the end of the last pass.
    private var isBehind = false
    private var noted: [any InnerWatch] = []
    /// Since when a compaction waits for watchers that have fallen behind.
    private var delayedSince: MonotonicTime?
    /// `AuthStore.changeCount` when the open calls were last held against the permissions.
    private var reviewedChanges: UInt64 = 0
    /// Does that for the calls of Lock and Election.
    var reviewInnerCalls: () -> Void = {}

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access,
        hub: WatchHub
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
        watchers = Watchers(hub)
    }

    func room(for watcher: WatcherID) -> Int {
        guard case .stream(let stream, _) = watchers.router[watcher] else {
            return context.limits.serving.watchStreamBytesMax
        }
        return unsafe stream._withUnsafeGuaranteedRef { $0.room(for: watcher) }
    }

    func mayBegin(_ watcher: WatcherID, with part: WatchEvents, of size: Int) -> Bool {
        guard case .stream(let stream, let id) = watchers.router[watcher] else { return true }
        return unsafe stream.takeUnretainedValue().mayBegin(watcher, id: id, with: part, of: size)
    }

    func textSize(of part: WatchEvents, for watcher: WatcherID) -> Int {
        stream(of: watcher)?.call.textSize(ofElements: part.bytes) ?? 0
    }

    func announce(textSize: Int, for watcher: WatcherID) { stream(of: watcher)?.announcedTextSize = textSize }

    func waitsForDisk(_ watcher: WatcherID) { stream(of: watcher)?.separateNextRevisions() }

    private func stream(of watcher: WatcherID) -> WatchStream? {
        guard case .stream(let stream, _) = watchers.router[watcher] else { return nil }
        return unsafe stream.takeUnretainedValue()
    }

    func takesSlices(_ watcher: WatcherID) -> Bool {
        guard case .stream(let stream, _) = watchers.router[watcher] else { return false }
        return unsafe stream.takeUnretainedValue().isSliced(watcher)
    }

    func deliver(_ watcher: WatcherID, revision: Int64, part: WatchEvents, of size: Int) {
        switch watchers.router[watcher] {
        case .stream(let stream, let id):
            unsafe stream.takeUnretainedValue().deliver(
                watcher, id: id, revision: revision, part: part, of: size)
        case .inner(let inner): inner.changed(revision: revision, events: part)
        case nil: break
        }
    }

    /// Brings what the hub finds to whom it concerns.
    func deliver(_ watcher: WatcherID, revision: Int64, events: WatchEvents) -> Bool {
        switch watchers.router[watcher] {
        case .stream(let stream, let id):
            return unsafe stream._withUnsafeGuaranteedRef {
                $0.deliver(watcher, id: id, revision: revision, events: events, self)
            }
        case .inner(let inner):
            inner.changed(revision: revision, events: events)
            return true
        // Cancelled from inside this very scan.
        case nil: return true
        }
    }

    func compacted(_ watcher: WatcherID, compactRevision: Int64) {
        let target = watchers.router[watcher]
        watchers.router[watcher] = nil
        switch target {
        case .stream(let stream, let id):
            unsafe stream.takeUnretainedValue().compacted(watcher, id: id, compactRevision: compactRevision)
        case .inner(let inner): inner.compacted()
        case nil: break
        }
    }

    /// Does the bounded piece of work that belongs to the end of a pass.
    func advance() {
        isBehind = false
        advanceHub()
    }

    /// Lets the hub deliver what is new, unless it has had its share of this pass.
    func catchUp() {
        if isBehind { return }
        advanceHub()
        isBehind = watchers.haveWork
    }

    /// Lets the hub do one bounded piece of work, if it has any.
    ///
    /// When the database cannot be read for a moment nothing is lost: the hub goes on from there at the next
    /// tick. When it is damaged the watches end, for they would wait for ever.
    private func advanceHub() {
        let budget = WatchHub.Budget(context.limits.serving)
        // The review sees every change of the permissions that precedes this revision.
        let newest = context.keyspace.currentRevision
        reviewAccess()
        do throws(MVCCError) {
            watchers.haveWork = try watchers.hub.advance(budget, through: newest, into: self)
        } catch {
            watchers.haveWork = false
            if !error.isShortage { endWatches(for: error) }
        }
        admittedEvents = WatchEvents()
        if noted.isEmpty { return }
        let woken = noted
        noted.removeAll()
        for inner in woken { inner.wake() }
    }

    /// Ends the watchers and the calls whose users have lost the permission for them.
    func reviewAccess() {
        let changes = context.auth.changeCount
        guard exchange(&reviewedChanges, with: changes) != changes, context.auth.isEnabled else { return }
        // The order must not depend on hashes in a simulated run.
        for id in streams.keys.sorted() { streams[id]?.reviewAccess() }
        reviewInnerCalls()
    }

    /// Wakes `inner` when the hub has finished its present piece of work.
    func wakeLater(_ inner: any InnerWatch) { noted.append(inner) }

    private func endWatches(for failure: MVCCError) {
        responder.noteFailedRead(failure, for: .watch)
        for stream in streams.values {
            stream.end(GRPCStatus(ReadError.failed(failure)), because: .databaseFailed)
        }
    }

    func tick() {
        if watchers.hub.count > 0 { watchers.haveWork = true }
        rota.advance(streamCount: streams.count)
        streams.forEachStream(by: rota, isWaiting: { $0.isWaiting || $0.sending != nil }) { $0.tick(self) }
        reviewCompaction()
    }

    /// A watcher waits whenever its stream is full, also for a client that reads at full speed. So a
    /// compaction waits for it as long as for a read that has stalled.
    private func reviewCompaction() {
        let delay = watchers.hub.delaysCompaction
        delayedSince = delay.any ? delayedSince ?? requests.now : nil
        guard let delayedSince else { return }
        let patience = context.keyspace.needed.patience
        if requests.now - delayedSince < (delay.pressing ? patience.stalledIfUrgent : patience.stalled) {
            return
        }
        watchers.hub.stopWaiting()
        self.delayedSince = nil
    }

    func endAll(_ status: GRPCStatus) {
        for stream in streams.values { stream.end(status) }
    }
}
