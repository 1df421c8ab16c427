import EtcdAPI
import HTTP
import MVCC
import Net

/// Puts events and answers into the queue of the stream, as far as it has room.
extension WatchStream {
    /// While the streams of a connection have queued more than this, each gets only `shortRoom`, and only
    /// when it has less than `shortQueue`. So a stream that is read goes on beside many that are not.
    static let connectionBytesMax = 8 * 1024 * 1024
    private static let shortRoom = 16 * 1024
    private static let shortQueue = 1024
    /// The time for which compactions leave alone what a long response has still to send.
    static let keepingTime: Duration = .seconds(30)

    /// A response that is partly sent, and what waits for its end.
    struct Sending {
        let watcher: WatcherID
        var response: LongResponse
        let keptUntil: MonotonicTime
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

    /// The bytes of events that the queue takes now.
    @inline(__always) var room: Int {
        let queued = call.queuedBytes
        if queued >= Self.shortQueue, call.queuedBytesOfConnection > Self.connectionBytesMax { return 0 }
        return max(0, Self.queuedBytesMax - queued)
    }

    /// After 0 the watcher is resumed when the client has read.
    func room(for watcher: WatcherID) -> Int {
        let room = room
        guard room > 0, call.isOpen, sending == nil || sending?.watcher == watcher else {
            block(watcher)
            return 0
        }
        return call.queuedBytesOfConnection > Self.connectionBytesMax ? Self.shortRoom : room
    }

    private func block(_ watcher: WatcherID) {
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
        if size >= WatchHub.sharedBytesMin
            || hasAskedForFragments && mustFragment(id, size: size + Self.headBytesMax)
        {
            deliver(watcher, id: id, revision: revision, part: events, of: size)
            return true
        }
        service.responder.counters.events += UInt64(events.count)
        let message = service.lastEvents.message(service.responder, id: id, revision: revision, events)
        service.responder.send(call, .watch, message)
        return true
    }

    /// More than the fields before the events of a response.
    private static let headBytesMax = 64

    private func mustFragment(_ id: Int64, size: Int) -> Bool {
        size >= service.context.limits.fragmentBytes && watching[id]?.mayFragment == true
    }

    /// Sends the next part of a response whose events have `size` bytes.
    func deliver(_ watcher: WatcherID, id: Int64, revision: Int64, part: WatchEvents, of size: Int) {
        if sending == nil {
            let head = response(revision: revision, id: id)
            var form = LongResponse.Form.streamed
            if mustFragment(id, size: head.count + size) {
                form = .fragments(room: service.context.limits.fragmentBytes - head.count - 2)
            } else if head.count + size > Responder.messageBytesMax {
                return end(.answerTooLarge(head.count + size))
            }
            largestResponse = max(largestResponse, size)
            sending = Sending(
                watcher: watcher,
                response: LongResponse(head: head, size: size, form, to: call, service.responder),
                keptUntil: service.requests.now + Self.keepingTime)
        }
        guard var sending = sending.take() else { return }
        service.responder.counters.events += UInt64(part.count)
        sending.response.add(part, to: call, service.responder)
        guard sending.response.isComplete else { return self.sending = sending }
        if watching[id]?.watcher != watcher { service.watchers.end(watcher) }
        for answer in sending.answers { send(answer) }
        if !blocked.isEmpty { addChores() }
    }
}
