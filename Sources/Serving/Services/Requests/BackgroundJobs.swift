import Scheduling
import Synchronization

/// Work that takes too long for an event loop, such as the check of a long request. It equals only itself.
package final class BackgroundJob: Sendable, Hashable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }

    package static func == (a: BackgroundJob, b: BackgroundJob) -> Bool { a === b }
    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

/// The jobs that one thread has given to the background threads.
package final class BackgroundJobs {
    private let engine: any Engine
    private var completions: [UInt64: () -> Void] = [:]

    package init(_ engine: any Engine) { self.engine = engine }

    /// `then` gets the value on this thread, or nil if the background threads were too busy.
    package func start<Value: Sendable>(
        _ id: UInt64, in lane: Lane, _ work: @escaping @Sendable () -> Value, then: @escaping (Value?) -> Void
    ) {
        let result = Mutex<Value?>(nil)
        let job = BackgroundJob {
            let value = work()
            result.withLock { $0 = value }
        }
        completions[id] = { then(result.withLock { $0 }) }
        engine.work(id, .job(job), in: lane)
    }

    /// Lets go of all that waits for jobs, because no further answer comes.
    func forgetAll() { completions = [:] }

    /// Has to be called with each `EngineAnswer.worked`.
    package func finished(_ id: UInt64) { completions.removeValue(forKey: id)?() }
}
