import Glibc

/// The time of day. It is used in ids and texts only, never to measure time.
enum WallTime {
    /// Seconds since 1970.
    static func seconds() -> Int64 { Int64(microseconds() / 1_000_000) }

    /// Microseconds since 1970.
    static func microseconds() -> UInt64 {
        var now = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &now)
        return UInt64(now.tv_sec) * 1_000_000 + UInt64(now.tv_nsec) / 1000
    }
}
