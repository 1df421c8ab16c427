import Glibc

/// One long piece of work that a thread does in steps, such as writing or sending a snapshot.
///
/// The WAL has to keep all that is applied meanwhile. So the more that is, the more of a core the work gets.
package struct PacedWork: Sendable {
    /// Who waits for the work. The raw value is the least share of one core that it may take.
    package enum Urgency: Double, Sendable {
        case routine = 0.1
        /// Other work waits, but clients must not notice.
        case pressing = 0.5
        /// An operator waits, or a member that the cluster may need for its majority.
        case awaited = 1
    }

    /// The steps by which the threads of such work have a lower priority than those that serve.
    package static let niceness: Int32 = 5

    private let pacer: Pacer
    private let work: Pacer.Work?
    private let appliedBefore: Int
    /// When the steps so far have had their time.
    private var due: Duration

    /// If the backlog of `work` is larger than what was applied meanwhile, that decides the share.
    package init(_ pacer: Pacer, reducing work: Pacer.Work? = nil) {
        (self.pacer, self.work, appliedBefore, due) = (pacer, work, pacer.appliedBytes, pacer.now)
    }

    package var appliedMeanwhile: Int { pacer.appliedBytes - appliedBefore }

    private var behind: Int { max(appliedMeanwhile, work.map(pacer.backlog) ?? 0) }

    /// The threads that may compress its blocks now.
    package var threads: Int { pacer.limits.threads(for: .snapshot, behind: behind) }

    /// The pause after a step that has taken `processorTime`. See `Pacer.pauseForDisk` for `cost`.
    package mutating func pause(_ urgency: Urgency, processorTime: Duration, cost: Int = 0) -> Duration {
        let share = max(urgency.rawValue, Double(behind) / Double(pacer.limits.fullSpeedBacklog))
        if share >= 1 { due = pacer.now }
        return pause(toLast: share < 1 ? processorTime / share : .zero, cost: cost)
    }

    /// The pause that makes a step last at least for `time`.
    package mutating func pause(toLast time: Duration, cost: Int) -> Duration {
        let now = pacer.now
        due = max(due + time, now - creditMax)
        return max((due - now).ifWorthSleeping, pacer.pauseForDisk(cost: cost))
    }
}

/// Measures the processor time that the calling thread takes for each step of `PacedWork`.
package struct StepTimer {
    private var used = Duration.zero

    package init() { _ = lap() }

    /// The processor time since the last call.
    package mutating func lap() -> Duration {
        var time = timespec()
        // The call only fills in `time`.
        unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        let total = Duration.seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
        return total - exchange(&used, with: total)
    }
}
