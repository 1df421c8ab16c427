import CPlatform
import Glibc
import Synchronization

/// A `DiskPacer` that the threads of a member share.
package final class SharedPacer: Sendable {
    /// That of the operating system's files. Its times are those of the monotonic clock.
    package static let system = SharedPacer()

    private let pacer = Mutex(DiskPacer())

    package init() {}

    /// Calls `body` under the lock.
    package func with<R: Sendable>(_ body: (inout DiskPacer) -> R) -> R { pacer.withLock { body(&$0) } }

    /// The same, with the time of the monotonic clock.
    package func withTime<R: Sendable>(_ body: (inout DiskPacer, _ now: Duration) -> R) -> R {
        let now = Duration.nanoseconds(platform_monotonic_ns())
        return with { body(&$0, now) }
    }
}

/// The writing of one file by one thread, whose processor time it reports to the system's pacer.
package struct PacedWork {
    private let work: DiskPacer.Work
    private var used = Self.processorTime
    private let loggedBefore = SharedPacer.system.with { $0.snapshots.loggedBytes }

    package init(_ work: DiskPacer.Work) { self.work = work }

    /// How long the thread should pause after the step that it has just made.
    package mutating func pause(_ urgency: DiskPacer.Urgency) -> Duration {
        let step = Self.processorTime - used
        used += step
        return SharedPacer.system.withTime { pacer, now in
            let logBytes = pacer.snapshots.loggedBytes - loggedBefore
            return pacer.pause(of: work, urgency, logBytes: logBytes, processorTime: step, at: now)
        }
    }

    private static var processorTime: Duration {
        var time = timespec()
        unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
