import Invariants
import Scheduling

/// The memory for one large request while it is received.
///
///     waiting ──its turn──▶ reserved ──its client sends nothing──▶ lapsed
///     any state ──the request is whole, or dropped──▶ ended
final class RequestClaim: ScheduledTask {
    enum State { case waiting, reserved, lapsed, ended }

    /// A reservation lapses after so many ticks without a byte, so that others get the memory.
    static let silentTicksMax = 3

    let size: Int
    private(set) var state = State.waiting
    private let share: Share
    /// What has come too early while it waits, and then the whole size.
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
        memory = Reservation(0, of: .earlyBytes, for: share)
        share.scheduler.submit(self, for: share, needing: size, of: .largeRequests)
    }

    func count(earlyBytes: Int) {
        if state == .waiting { memory?.resize(to: max(0, earlyBytes)) }
    }

    func lapse() {
        invariant(state == .reserved || state == .lapsed, "A claim has lapsed while it was \(state).")
        state = .lapsed
        memory = nil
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
