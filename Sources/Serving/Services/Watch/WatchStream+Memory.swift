import DequeModule
import HTTP
import MVCC
import Scheduling

/// Finds the memory for a response before it is made. A watcher that gets none is resumed when there is some.
///
/// A client may need this response before it reads the other streams of its connection, so it must not wait
/// for their memory. It passes them if it fits the window of its stream, because it then leaves by itself.
/// Otherwise it is *sliced*: the stream takes only what fits, and the hub reads the events again for the
/// rest.
extension WatchStream {
    /// Whether there is room for a response of `size` bytes that begins with `part`.
    func mayBegin(_ watcher: WatcherID, id: Int64, with part: WatchEvents, of size: Int) -> Bool {
        // Each slice has had its room.
        if isSliced(watcher) { return true }
        // Fragments are gathered in memory of their own.
        let isCopied = mustFragment(id, size: size)
        let bytes = isCopied ? service.context.limits.fragmentBytes : part.byteCount
        if bytes <= 2 * limits.sharedEventBytesMin { return admitsSmall(bytes, of: size, watcher, id: id) }
        guard
            !isCopied && service.admittedEvents.sharesBytes(with: part)
                || admitsInTurn(bytes, of: size, watcher, id: id)
        else { return false }
        service.admittedEvents = part
        return true
    }

    /// Whether there is room for a small response, or for the small first part of one of `size` bytes. It has
    /// to be queued in the same step.
    @inline(__always) func admitsSmall(_ bytes: Int, of size: Int, _ watcher: WatcherID, id: Int64) -> Bool {
        call.queuedBytes + bytes <= limits.streamFloorBytes || reserveSmall(bytes, of: size, watcher, id: id)
    }

    private func reserveSmall(_ bytes: Int, of size: Int, _ watcher: WatcherID, id: Int64) -> Bool {
        if grant == nil, call.hasRoom(forAnswer: bytes) { return true }
        releaseReadEvents()
        let held = unreadEvents?.amount ?? 0
        guard grant == nil, call.share.admits(bytes, of: .smallEvents) else {
            if held == 0 || grant != nil { return admitsInTurn(bytes, of: size, watcher, id: id) }
            block(watcher)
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

    private func admitsInTurn(_ bytes: Int, of size: Int, _ watcher: WatcherID, id: Int64) -> Bool {
        let isGranted = grant.take() != nil
        if call.hasRoom(forAnswer: bytes) { return true }
        let staysUnread = call.wouldKeep(eventsOf: size)
        if isGranted, !passesUnread || !staysUnread { return true }
        // A fragment is made whole, and so is the JSON of an event.
        let maySlice = !call.isInner && watching[id]?.mayFragment == false
        guard isGranted, maySlice else {
            wait(for: bytes, watcher, passesUnread: maySlice || !staysUnread)
            return false
        }
        sliced.insert(watcher)
        blocked.append(watcher)
        schedule()
        return false
    }

    @inline(__always) func isSliced(_ watcher: WatcherID) -> Bool {
        !sliced.isEmpty && sliced.contains(watcher)
    }

    /// The size of the next slice while memory is short. What does not leave at once fills the floor of the
    /// stream, so that the stream learns when its client reads on.
    func sliceRoom(for watcher: WatcherID) -> Int {
        let bytes =
            min(call.windowBytes, limits.connectionFloorBytes) + limits.streamFloorBytes - call.queuedBytes
        if grant != nil || call.hasRoom(forAnswer: bytes) || call.share.holdsOnlyEvents { return bytes }
        wait(for: bytes, watcher, passesUnread: true)
        return 0
    }

    private func wait(for bytes: Int, _ watcher: WatcherID, passesUnread: Bool) {
        if sending?.watcher == watcher { sending?.isBlocked = true } else { blocked.append(watcher) }
        if awaitsMemory { return }
        (awaitsMemory, self.passesUnread) = (true, passesUnread)
        let proceed = { [self] (turn: inout Turn) in
            awaitsMemory = false
            grant = turn.grant.take()
            schedule()
        }
        let task = WaitingCall(call, staysUnread: { !passesUnread }, proceed: proceed)
        call.schedule(task, needing: bytes, of: .answers)
    }
}
