import Notation

/// A time of day, which is read and written as in RFC 3339.
package struct Timestamp: Comparable, Sendable, CustomStringConvertible {
    /// Since 1970 in UTC.
    package var microseconds: Int64

    /// Later than any time of a clock.
    static let latest = Timestamp(microseconds: .max)

    package init(microseconds: Int64) { self.microseconds = microseconds }

    /// Reads a time with its zone, such as `2026-11-22T09:05:54Z`.
    package init?(_ text: String) {
        guard let time = Dates.time(rfc3339: text) else { return nil }
        microseconds = time
    }

    /// The wall clock.
    package static func now() -> Timestamp { Timestamp(microseconds: Dates.now()) }

    /// `2026-11-22T09:05:54.312000Z`.
    package var description: String { Dates.text(microseconds, places: 6) }

    /// `20261122T090554.312000Z`, with which the name of a run begins.
    var compact: String { description.filter { $0 != "-" && $0 != ":" } }

    package static func < (a: Timestamp, b: Timestamp) -> Bool { a.microseconds < b.microseconds }

    package static func - (a: Timestamp, b: Timestamp) -> Duration {
        .microseconds(a.microseconds) - .microseconds(b.microseconds)
    }
}
