import CPlatform
import Glibc
import Invariants
import Synchronization

/// Runs `body` here and `work` on as many threads beside it, and returns when all have ended.
///
/// There may be fewer threads, or none, when the system gives no more. So `body` must be able to do all the
/// work alone.
package func beside<R, E: Error>(
    threads: Int, _ work: @escaping @Sendable () -> Void, _ body: () throws(E) -> R
) throws(E) -> R {
    let helpers = (0..<threads).compactMap { _ in Helper.begin(work) }
    defer { for helper in helpers { helper.finish() } }
    return try body()
}

extension Array where Element: Sendable {
    /// Is `map` on at most so many threads, of which the calling one is the first.
    package func map<Mapped: Sendable>(
        onThreads threads: Int, _ transform: @escaping @Sendable (Element) -> Mapped
    ) -> [Mapped] {
        if threads == 1 || count <= 1 { return map(transform) }
        let next = Atomic(0)
        let results = Mutex([Mapped?](repeating: nil, count: count))
        let work: @Sendable () -> Void = {
            while case let place = next.add(1, ordering: .relaxed).oldValue, place < count {
                let result = transform(self[place])
                results.withLock { $0[place] = .some(result) }
            }
        }
        beside(threads: Swift.min(threads, count) - 1, work, work)
        return results.withLock { $0.compactMap(\.self) }
    }
}

/// A thread that works for others. It is started when none is idle, and sleeps between its jobs.
private final class Helper: Sendable {
    private static let idle = Mutex<[Helper]>([])

    private let job = StoredCallback<@Sendable () -> Void>()
    private let (begun, ended) = (Semaphore(), Semaphore())

    /// Nil if the system gives no thread.
    static func begin(_ work: @escaping @Sendable () -> Void) -> Helper? {
        guard let helper = idle.withLock({ $0.popLast() }) ?? Helper() else { return nil }
        helper.job.set(work)
        helper.begun.signal()
        return helper
    }

    /// Waits for the end of the job.
    func finish() {
        ended.wait()
        Self.idle.withLock { $0.append(self) }
    }

    private init?() {
        // A helper that has a thread is always either idle or at work, so it is never freed.
        let context = unsafe Unmanaged.passUnretained(self).toOpaque()
        var handle: UInt64 = 0
        let result = unsafe platform_thread_start(
            "helper",
            { context in
                guard let context = unsafe context else { return }
                unsafe Unmanaged<Helper>.fromOpaque(context).takeUnretainedValue().run()
            }, context, &handle)
        guard result >= 0 else { return nil }
        platform_thread_detach(handle)
    }

    private func run() {
        platform_thread_stand_back(PacedWork.niceness)
        while true {
            begun.wait()
            job.take()?()
            ended.signal()
        }
    }
}

/// Lets a thread sleep until another has signalled. Each signal ends one wait.
@safe package final class Semaphore: @unchecked Sendable {
    // Sendable: a semaphore is made to be shared, and its address never changes.
    private let state = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

    package init() { unsafe sem_init(state, 0, 0) }

    deinit {
        unsafe sem_destroy(state)
        unsafe state.deallocate()
    }

    package func signal() { unsafe sem_post(state) }

    package func wait() { while unsafe sem_wait(state) != 0, errno == EINTR {} }
}
