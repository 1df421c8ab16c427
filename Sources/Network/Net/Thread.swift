import CPlatform

/// A thread of the operating system, joined or detached exactly once.
package struct Thread: ~Copyable, Sendable {
    private let handle: UInt64

    /// Starts a thread (8 MiB stack) that runs `body` once; `name` is cut to 15 bytes.
    package init(name: String, _ body: @escaping @Sendable () -> Void) throws(NetError) {
        let context = unsafe Unmanaged.passRetained(Body(body)).toOpaque()
        var handle: UInt64 = 0
        let result = unsafe platform_thread_start(
            name, { unsafe Unmanaged<Body>.fromOpaque($0!).takeRetainedValue().run() }, context, &handle)
        if result < 0 {
            unsafe Unmanaged<Body>.fromOpaque(context).release()
            throw .system(call: "pthread_create", errno: -result)
        }
        self.handle = handle
    }

    /// Waits until the body has returned.
    package consuming func join() { platform_thread_join(handle) }

    /// Releases the thread, so that nothing has to wait for its end.
    package consuming func detach() { platform_thread_detach(handle) }

    /// Makes the calling thread nicer. Beside a busy thread, five steps leave it a quarter of a processor.
    package static func standBack(by steps: Int32) { platform_thread_stand_back(steps) }

    /// Blocks the calling thread, which must have nothing else to do.
    package static func pause(for time: Duration) {
        let end = MonotonicTime.now() + time
        // A word that nobody else knows is never woken.
        var word: UInt32 = 0
        while case let rest = end - .now(), rest > .zero {
            unsafe platform_futex_wait(&word, 0, rest.saturatedNanoseconds)
        }
    }

    private final class Body: Sendable {
        let run: @Sendable () -> Void
        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }
}
