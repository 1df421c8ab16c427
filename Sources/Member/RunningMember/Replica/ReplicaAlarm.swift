import Net
import Synchronization

/// The time at which the replica needs a turn for what it holds back (`CommitNotices`, `GroupCommit`).
///
/// The peers thread has the timer. That thread wakes for every acknowledgement, so it moves the
/// timer at no cost; the replica thread would have to wake for that.
///
/// Invariant: while a time is set, the peers thread is rung or has a timer that is no later.
final class ReplicaAlarm: Sendable {
    /// In nanoseconds; `Int64.max` while none is set.
    private let due = Atomic(Int64.max)
    private let bell: Doorbell

    /// `bell` is that of the peers thread.
    init(bell: Doorbell) { self.bell = bell }

    var time: MonotonicTime? {
        let nanoseconds = due.load(ordering: .acquiring)
        return nanoseconds == .max ? nil : MonotonicTime(nanoseconds: nanoseconds)
    }

    /// Has to be called after every turn of the replica that leaves something held.
    func set(_ time: MonotonicTime) {
        if due.exchange(time.nanoseconds, ordering: .acquiringAndReleasing) > time.nanoseconds { bell.ring() }
    }

    /// A turn of the replica has to follow, which sets the alarm again if something is still held.
    func clear() { _ = due.exchange(.max, ordering: .acquiringAndReleasing) }
}
