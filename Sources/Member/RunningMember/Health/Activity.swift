import Synchronization

/// Tells other threads whether a worker has work, and how many steps it has made. Only that worker changes
/// it.
package final class Activity: Sendable {
    /// Twice the number of steps that have ended, and one more during a step.
    private let count = Atomic<UInt64>(0)

    init() {}

    /// A number that changes with each step. Nil while the worker has no work.
    var mark: UInt64? {
        let count = count.load(ordering: .relaxed)
        return count.isMultiple(of: 2) ? nil : count
    }

    package func during<Result, Failure>(_ step: () throws(Failure) -> Result) throws(Failure) -> Result {
        count.add(1, ordering: .relaxed)
        defer { count.add(1, ordering: .relaxed) }
        return try step()
    }

    /// Counts a step of an event loop, which always has work from its first tick on.
    package func beat() { count.store((count.load(ordering: .relaxed) | 1) + 2, ordering: .relaxed) }
}
