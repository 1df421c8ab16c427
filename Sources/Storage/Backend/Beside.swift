import CPlatform

/// Runs `body` here and `work` on as many threads beside it, and returns when all have ended.
///
/// There may be fewer threads, or none, when the system gives no more. So `body` must be able to do all the
/// work alone.
package func beside<R, E: Error>(
    threads: Int, _ work: @escaping @Sendable () -> Void, _ body: () throws(E) -> R
) throws(E) -> R {
    var handles: [UInt64] = []
    for _ in 0..<threads {
        let context = unsafe Unmanaged.passRetained(ThreadBody(run: work)).toOpaque()
        var handle: UInt64 = 0
        let result = unsafe platform_thread_start(
            "load",
            { context in
                guard let context = unsafe context else { return }
                // Balances passRetained above; the thread calls this once.
                unsafe Unmanaged<ThreadBody>.fromOpaque(context).takeRetainedValue().run()
            }, context, &handle)
        guard result >= 0 else {
            unsafe Unmanaged<ThreadBody>.fromOpaque(context).release()
            break
        }
        handles.append(handle)
    }
    defer { for handle in handles { platform_thread_join(handle) } }
    return try body()
}

private final class ThreadBody: Sendable {
    let run: @Sendable () -> Void
    init(run: @escaping @Sendable () -> Void) { self.run = run }
}
