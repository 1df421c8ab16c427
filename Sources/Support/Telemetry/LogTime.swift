import Notation

/// The time of day in UTC as RFC 3339 writes it: `2026-11-22T09:05:54.312Z`.
package func utcTimestamp() -> String { Dates.text(Dates.now(), places: 3) }

/// A time of day, and the time zone in which it is shown.
struct LogTime: Sendable {
    /// Milliseconds since 1970 in UTC.
    var milliseconds: Int
    /// By how many seconds the time zone is ahead of UTC.
    var offset: Int

    /// The present time in the time zone of the process.
    static func now() -> LogTime {
        let time = Dates.now()
        return LogTime(milliseconds: Int(time / 1000), offset: Dates.localOffset(at: time))
    }

    /// `2026-11-22T09:05:54.312Z`, `2026-11-22T10:05:54.312+0100`.
    var text: String { Dates.text(Int64(milliseconds) * 1000, places: 3, offset: offset) }
}
