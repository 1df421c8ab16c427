import Notation

/// The time of day. It is used in ids and texts only, never to measure time.
package enum WallTime {
    /// Seconds since 1970.
    package static func seconds() -> Int64 { Int64(microseconds() / 1_000_000) }

    /// Microseconds since 1970.
    package static func microseconds() -> UInt64 { UInt64(Dates.now()) }
}
