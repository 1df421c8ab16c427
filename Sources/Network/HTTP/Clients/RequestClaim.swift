import Invariants
import Scheduling

/// The memory for one large request while it is received.
///
///     waiting ──its turn──▶ reserved ◀──whether its client sends──▶ lapsed
///     any state ──the request is whole, or dropped──▶ ended
///
/// The whole size is reserved for a few ticks, in which most requests arrive. After that it keeps only what
/// has arrived and what is about to, so that a slow client does not hold the room of others.
final class RequestClaim: ScheduledTask {
    enum State { case waiting, reserved, lapsed, ended }

    let size: Int
    private(set) var state = State.waiting
    private let share: Share
    private(set) var arrivedBytes = 0
    private var reservedTicks = 0
    private var memory: Reservation?
    private var receiver: (isReady: () -> Bool, begin: () -> Void)?

    init(size: Int, for share: Share) {
        self.size = size
        self.share = share
    }

    /// Returns false if it has to `wait`.
    func reserveAtOnce() -> Bool {
        guard share.admits(size, of: .largeRequests) else { return false }
        memory = Reservation(size, of: .largeRequests, for: share)
        state = .reserved
        return true
    }

    /// Calls `begin` when the memory is reserved.
    func wait(until isReady: @escaping () -> Bool = { true }, then begin: @escaping () -> Void) {
        invariant(state == .waiting && receiver == nil, "A request has claimed its memory twice.")
        receiver = (isReady, begin)
        memory = Reservation(0, of: .waitingRequests, for: share)
        share.scheduler.submit(self, for: share, needing: size, of: .largeRequests)
    }

    /// Has to be called with the bytes so far. While it waits, the first `uncounted` are left out.
    func count(arrived bytes: Int, uncounted: Int = 0) {
        arrivedBytes = bytes
        if state == .waiting { memory?.resize(to: max(0, bytes - uncounted)) }
    }

    /// Fits the reservation to the pace of its connection. Has to be called at every tick.
    func tick(_ pace: UploadPace) {
        guard state == .reserved || state == .lapsed else { return }
        reservedTicks += 1
        guard reservedTicks > UploadPace.ticks else { return }
        state = pace.hasStopped ? .lapsed : .reserved
        memory?.resize(to: pace.hasStopped ? 0 : min(size, arrivedBytes + pace.recentBytes))
    }

    func end() {
        (state, receiver) = (.ended, nil)
        memory = nil
        share.scheduler.review(.largeRequests)
    }

    var isAbandoned: Bool { state == .ended }
    var isReady: Bool { receiver?.isReady() == true }

    func resume(_ turn: inout Turn) -> Bool {
        state = .reserved
        memory = turn.grant.take()
        receiver.take()?.begin()
        return false
    }
}
