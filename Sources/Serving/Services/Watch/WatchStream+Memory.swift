import DequeModule
import HTTP
import MVCC
import Scheduling

/// Finds the memory for a response before it is made. A watcher that gets none is resumed when there is some.
extension WatchStream {
    private var smallBytesMax: Int { 2 * limits.sharedEventBytesMin }

    /// Whether there is room for a response of `size` bytes that begins with `part`.
    func mayBegin(_ watcher: WatcherID, id: Int64, with part: WatchEvents, of size: Int) -> Bool {
        // Fragments are gathered in memory of their own.
        let isCopied = mustFragment(id, size: size)
        let bytes = isCopied ? service.context.limits.fragmentBytes : part.byteCount
        if bytes <= smallBytesMax { return admitsSmall(bytes, for: watcher) }
        let staysUnread = call.wouldKeep(eventsOf: size)
        // Room that was granted beyond unread streams is only for a response that leaves by itself.
        let isGranted = grant?.resource == .answers && !(passesUnread && staysUnread)
        grant = nil
        guard
            isGranted || !isCopied && service.admittedEvents.sharesBytes(with: part)
                || call.hasRoom(forAnswer: bytes)
        else {
            wait(for: bytes, of: .answers, watcher, passesUnread: !staysUnread)
            return false
        }
        service.admittedEvents = part
        return true
    }

    /// Whether there is room for a small response, which has to be queued in the same step.
    @inline(__always) func admitsSmall(_ bytes: Int, for watcher: WatcherID) -> Bool {
        call.queuedBytes + bytes <= limits.streamFloorBytes || reserveSmall(bytes, for: watcher)
    }

    private func reserveSmall(_ bytes: Int, for watcher: WatcherID) -> Bool {
        let isGranted = grant?.resource == .smallEvents
        if isGranted { grant = nil }
        if call.hasRoom(forAnswer: bytes) { return true }
        releaseReadEvents()
        let held = unreadEvents?.amount ?? 0
        guard isGranted || call.share.admits(bytes, of: .smallEvents) else {
            if held > 0 { block(watcher) } else { wait(for: smallBytesMax, of: .smallEvents, watcher) }
            return false
        }
        unreadEvents = Reservation(held + bytes, of: .smallEvents, for: call.share)
        call.expectDrained()
        return true
    }

    /// Gives back the room of small responses that are read. One that is partly sent needs it to its end.
    func releaseReadEvents() {
        guard let held = unreadEvents?.amount, sending == nil else { return }
        guard call.queuedBytes > 0 else { return unreadEvents = nil }
        unreadEvents?.resize(to: min(held, call.queuedBytes))
        call.expectDrained()
    }

    private func wait(for bytes: Int, of resource: Resource, _ watcher: WatcherID, passesUnread: Bool = false)
    {
        blocked.append(watcher)
        if awaitsMemory { return }
        (awaitsMemory, self.passesUnread) = (true, passesUnread)
        let proceed = { [self] (turn: inout Turn) in
            awaitsMemory = false
            grant = turn.grant.take()
            schedule()
        }
        let task = WaitingCall(call, sendsEvents: !passesUnread, proceed: proceed)
        call.schedule(task, needing: bytes, of: resource)
    }
}
