import DequeModule
import EtcdAPI
import HTTP
import Invariants
import MVCC
import Net
import Scheduling

/// Puts events and answers into the queue of the stream, as far as it has room.
extension WatchStream {
    /// A response that is partly sent, and what waits for its end.
    struct Sending {
        /// Nil when the hub has delivered all events, and the last ones wait in the spool.
        var watcher: WatcherID?
        var response: LongResponse
        /// When the queue last took a part.
        var lastPart: MonotonicTime
        /// Since when a pressing compaction waits for the watcher.
        var pressedSince: MonotonicTime?
        var isBlocked = false
        var answers: [[UInt8]] = []
        var answerBytes = 0
    }

    /// Sends anything but events.
    func send(_ answer: [UInt8]) {
        guard sending != nil else { return service.responder.send(call, .watch, answer) }
        sending?.answers.append(answer)
        sending?.answerBytes += answer.count
    }

    private var isShortOfMemory: Bool {
        call.queuedBytesOfConnection > limits.watchConnectionBytesMax
            || !call.hasRoom(forAnswer: limits.watchStreamBytesMax)
    }

    /// The bytes of events that the queue takes now. While memory is short, a stream gets little at a time,
    /// and only when it is below its floor.
    @inline(__always) var room: Int {
        let queued = call.queuedBytes
        if queued >= limits.streamFloorBytes, isShortOfMemory { return 0 }
        return max(0, limits.watchStreamBytesMax - queued)
    }

    /// After 0 the watcher is resumed when the client has read.
    func room(for watcher: WatcherID) -> Int {
        if sending?.watcher == watcher, sending?.response.spool?.hasRoom == true {
            return limits.sharedEventBytesMin
        }
        let room = sending?.response.hasSpooled == true ? 0 : room
        guard room > 0, call.isOpen, sending == nil && !awaitsMemory || sending?.watcher == watcher else {
            block(watcher)
            return 0
        }
        guard isShortOfMemory else { return room }
        return isSliced(watcher) ? sliceRoom(for: watcher) : min(room, limits.sharedEventBytesMin)
    }

    func block(_ watcher: WatcherID) {
        separateNextRevisions()
        if sending?.watcher == watcher { sending?.isBlocked = true } else { blocked.append(watcher) }
        call.expectDrained()
    }

    /// Sends events to the client. Returns false when it has to read first. `service` is passed to avoid
    /// counting a reference.
    func deliver(
        _ watcher: WatcherID, id: Int64, revision: Int64, events: WatchEvents, _ service: WatchService
    ) -> Bool {
        guard room > 0, call.isOpen, sending == nil else {
            block(watcher)
            return false
        }
        let size = events.byteCount
        // The watcher had no event in the revisions that it has passed, and is no longer read in slices.
        if isSliced(watcher) { sliced.remove(watcher) }
        if separateResponsesLeft > 0, let parts = separateRevisions(of: events, id: id) {
            guard mayBegin(watcher, id: id, with: events, of: size) else { return false }
            separateResponsesLeft -= parts.count
            for part in parts { deliverWhole(watcher, id: id, revision: part.firstRevision, events: part) }
            return true
        }
        if size >= limits.sharedEventBytesMin
            || hasAskedForFragments && mustFragment(id, size: size + Self.headBytesMax)
        {
            guard mayBegin(watcher, id: id, with: events, of: size) else { return false }
            deliver(watcher, id: id, revision: revision, part: events, of: size)
            return true
        }
        guard admitsSmall(size + Self.headBytesMax, of: size, watcher, id: id) else { return false }
        service.responder.counters.events += UInt64(events.count)
        let message = service.lastEvents.message(service.responder, id: id, revision: revision, events)
        service.responder.send(call, .watch, message)
        return true
    }

    /// etcd queues 128 responses of any size before it puts several revisions into one, and some clients
    /// look only at the first event of a response. Our queue is bounded in bytes, so a burst of large values
    /// fills it although the client keeps up. The batches in which the hub then catches up are taken apart.
    private static let separateResponsesMax = 256

    func separateNextRevisions() { separateResponsesLeft = Self.separateResponsesMax }

    /// Returns nil for the events of one revision, and for history, which etcd sends in batches too.
    private func separateRevisions(of events: WatchEvents, id: Int64) -> [WatchEvents]? {
        guard events.count > 1, let created = watching[id]?.created else { return nil }
        return events.splitByRevision(ifAfter: created)
    }

    /// Sends a response for which there is room.
    private func deliverWhole(_ watcher: WatcherID, id: Int64, revision: Int64, events: WatchEvents) {
        if mustFragment(id, size: events.byteCount + Self.headBytesMax) {
            return deliver(watcher, id: id, revision: revision, part: events, of: events.byteCount)
        }
        largestResponse = max(largestResponse, events.byteCount)
        service.responder.counters.events += UInt64(events.count)
        let message = service.lastEvents.message(service.responder, id: id, revision: revision, events)
        service.responder.send(call, .watch, message)
    }

    /// More than the fields before the events of a response.
    private static let headBytesMax = 64

    func mustFragment(_ id: Int64, size: Int) -> Bool {
        size >= service.context.limits.fragmentBytes && watching[id]?.mayFragment == true
    }

    /// Sends the next part of a response whose events have `size` bytes.
    func deliver(_ watcher: WatcherID, id: Int64, revision: Int64, part: WatchEvents, of size: Int) {
        if sending == nil {
            let head = response(revision: revision, id: id)
            var form = LongResponse.Form.streamed(textSize: announcedTextSize.take())
            if mustFragment(id, size: head.count + size) {
                form = .fragments(room: service.context.limits.fragmentBytes - head.count - 2)
                call.reserveAnswer(bytes: service.context.limits.fragmentBytes)
            } else if head.count + size > Responder.messageBytesMax {
                return end(.answerTooLarge(head.count + size))
            } else if part.byteCount < size, !isSliced(watcher) {
                // The further parts do not wait for memory.
                call.reserveAnswer(bytes: limits.sharedEventBytesMin)
            }
            largestResponse = max(largestResponse, size)
            sending = Sending(
                watcher: watcher,
                response: LongResponse(head: head, size: size, form, to: call, service.responder),
                lastPart: service.requests.now)
        }
        guard var sending = sending.take() else { return }
        invariant(sending.watcher == watcher, "Events were put into the response of another watcher.")
        service.responder.counters.events += UInt64(part.count)
        if isSliced(watcher) { grant = nil }
        sending.response.add(part, to: call, isQueueFull: room == 0, service.responder)
        if sending.response.hasSpooled {
            call.expectDrained()
        } else {
            sending.lastPart = service.requests.now
        }
        if sending.response.isComplete {
            (sending.watcher, sending.pressedSince) = (nil, nil)
            if isSliced(watcher) { sliced.remove(watcher) }
            if watching[id]?.watcher != watcher { service.watchers.end(watcher) }
        }
        self.sending = consume sending
        endSendingIfQueued()
    }

    /// Lets the stream go on if the whole response is in the queue.
    func endSendingIfQueued() {
        guard sending?.watcher == nil, sending?.response.hasSpooled == false, let sending = sending.take()
        else { return }
        call.reserveAnswer(bytes: 0)
        releaseReadEvents()
        for answer in sending.answers { send(answer) }
        if !blocked.isEmpty { schedule() }
    }
}
