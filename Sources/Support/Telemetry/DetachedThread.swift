import CPlatform

/// Starts threads that are never joined.
package enum DetachedThread {
    private final class Work {
        let body: @Sendable () -> Void
        init(_ body: @escaping @Sendable () -> Void) { self.body = body }
    }

    /// Runs `body` on a new thread. Returns 0, or the errno when no thread could be started.
    package static func run(named name: String = "log", _ body: @escaping @Sendable () -> Void) -> Int32 {
        var thread: UInt64 = 0
        let work = unsafe Unmanaged.passRetained(Work(body))
        let result = unsafe platform_thread_start(
            name,
            { context in
                guard let context = unsafe context else {
                    fatalError("A thread was started without the work that it should do.")
                }
                unsafe Unmanaged<Work>.fromOpaque(context).takeRetainedValue().body()
            }, work.toOpaque(), &thread)
        if result == 0 { platform_thread_detach(thread) } else { unsafe work.release() }
        return -result
    }
}
