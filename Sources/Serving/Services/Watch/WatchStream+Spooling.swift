import EtcdAPI
import HTTP
import MVCC
import Net
import Scheduling
import Store

/// Keeps a long response to a slow client from holding a compaction up.
extension WatchStream {
    /// Begins to spool when a compaction presses, and gives up a client that is overdue. Called at every tick
    /// while a response is partly sent.
    func reviewSending() {
        guard let lastPart = sending?.lastPart else { return }
        let (now, hub) = (service.requests.now, service.watchers.hub)
        if let watcher = sending?.watcher, sending?.pressedSince == nil, hub.isPressed(watcher) {
            sending?.pressedSince = now
            sending?.response.spool = service.context.spoolSpace.map(Spool.init)
        }
        let stalled = now - max(lastPart, call.lastRead() ?? lastPart)
        let pressed = sending?.pressedSince.map { now - $0 }
        if !service.context.keyspace.needed.isOverdue(stalled: stalled, pressed: pressed) {
            if sending?.response.spool != nil { schedule() }
        } else if sending?.response.hasSpooled == true {
            abandonResponse()
        } else if let watcher = sending?.watcher {
            sending?.response.spool = nil
            hub.stopKeeping(for: watcher)
        }
    }

    /// Fills the queue from the spool, and resumes the watcher if either has room. Returns the bytes moved.
    func continueSending() -> Int {
        guard var sending = sending.take() else { return 0 }
        let before = sending.response.spool?.byteCount ?? 0
        var isReadable = true
        let isStalled = sending.response.spool?.isStalled == true
        while isReadable, !isStalled, sending.response.hasSpooled, room > 0, call.isOpen {
            isReadable = sending.response.unspool(
                upTo: limits.sharedEventBytesMin, to: call, service.responder)
            sending.lastPart = service.requests.now
        }
        let moved = before - (sending.response.spool?.byteCount ?? 0)
        if room == 0 { call.expectDrained() }
        if sending.isBlocked, let watcher = sending.watcher,
            room > 0 && !isStalled || sending.response.spool?.hasRoom == true
        {
            sending.isBlocked = false
            service.watchers.resume(watcher)
        }
        self.sending = consume sending
        if isReadable { endSendingIfQueued() } else { abandonResponse() }
        return moved
    }

    /// Half of a response cannot be taken back. The client asks again, and hears of the compaction then.
    func abandonResponse() {
        end(GRPCStatus(.unavailable, GRPCStatus(.compacted).message), because: .clientTooSlow)
    }
}
