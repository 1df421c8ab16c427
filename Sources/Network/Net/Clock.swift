import CPlatform
@_exported import Time

extension MonotonicTime {
    /// Reads CLOCK_MONOTONIC (about 25 ns); inside an event loop `EventLoop.now` is free.
    package static func now() -> MonotonicTime { MonotonicTime(nanoseconds: platform_monotonic_ns()) }
}
