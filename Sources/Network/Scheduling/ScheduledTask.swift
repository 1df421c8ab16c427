/// Work for a client that waits for a resource, or is too long for one pass of the event loop.
///
/// Each `Scheduler.submit` ends in exactly one of two ways: `resume` returns false, or `drop` is called.
/// A task must not wait for a resource of which it holds a part, because all holders might be waiting.
package protocol ScheduledTask: AnyObject {
    /// True if the task is to be dropped instead of resumed. It is asked when the task is first in its lane.
    var isAbandoned: Bool { get }
    /// While false, its lane is passed over. It is asked again at the next tick at the latest.
    var isReady: Bool { get }
    /// True if it waits to send what would stay in memory until its client reads it, such as a fragment.
    var staysUnread: Bool { get }
    /// Does work of at most about `ServingLimits.turnCost`. Returns true for another turn, and false when
    /// the task has ended or waits for something else, after which it may be submitted again.
    func resume(_ turn: inout Turn) -> Bool
    /// Called when the task is abandoned, or the member stops.
    func drop(isStopping: Bool)
}

extension ScheduledTask {
    package var isAbandoned: Bool { false }
    package var isReady: Bool { true }
    package var staysUnread: Bool { false }
    package func drop(isStopping: Bool) {}
}

/// What a task gets when it is resumed.
package struct Turn: ~Copyable {
    /// The work of this turn so far (`Cost`), to which the task adds its own.
    package var cost: Int
    /// What the task has waited for, unless that is time. It ends with the turn if the task leaves it here.
    package var grant: Reservation?
}
