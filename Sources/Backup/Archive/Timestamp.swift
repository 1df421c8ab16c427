import Glibc

/// A time of day, which is read and written as in RFC 3339.
package struct Timestamp: Comparable, Sendable, CustomStringConvertible {
    /// Since 1970 in UTC.
    package var microseconds: Int64

    /// Later than any time of a clock.
    static let latest = Timestamp(microseconds: .max)

    package init(microseconds: Int64) { self.microseconds = microseconds }

    /// Reads `2026-11-22T09:05:54Z` or `2026-11-22 10:05:54.312+01:00`. The zone may lack its colon, as in
    /// the server's log. Nil for any other text, also for one without a zone.
    package init?(_ text: String) {
        var rest = ArraySlice(text.utf8)
        func isDigit(_ byte: UInt8) -> Bool { (48...57).contains(byte) }
        func takes(_ choice: String) -> Bool {
            guard let first = rest.first, choice.utf8.contains(first) else { return false }
            rest.removeFirst()
            return true
        }
        func number(_ count: Int, upTo limit: Int32) -> Int32? {
            guard rest.count >= count, rest.prefix(count).allSatisfy(isDigit) else { return nil }
            let value = rest.prefix(count).reduce(0) { $0 * 10 + Int32($1 - 48) }
            rest.removeFirst(count)
            return value <= limit ? value : nil
        }
        guard let year = number(4, upTo: 9999), takes("-"), let month = number(2, upTo: 12), takes("-"),
            let day = number(2, upTo: 31), takes("Tt "), let hour = number(2, upTo: 23), takes(":"),
            let minute = number(2, upTo: 59), takes(":"), let second = number(2, upTo: 59)
        else { return nil }
        var fraction: Int64 = 0
        if takes(".,") {
            let digits = Array(rest.prefix(while: isDigit))
            if digits.isEmpty { return nil }
            rest.removeFirst(digits.count)
            fraction = (digits + "00000".utf8).prefix(6).reduce(0) { $0 * 10 + Int64($1 - 48) }
        }
        var offset: Int32 = 0
        if !takes("Zz") {
            let sign: Int32 = rest.first == UInt8(ascii: "-") ? -1 : 1
            guard takes("+-"), let hours = number(2, upTo: 23) else { return nil }
            _ = takes(":")
            guard let minutes = number(2, upTo: 59) else { return nil }
            offset = sign * (hours * 3600 + minutes * 60)
        }
        var date = unsafe tm()
        unsafe (date.tm_year, date.tm_mon, date.tm_mday) = (year - 1900, month - 1, day)
        unsafe (date.tm_hour, date.tm_min, date.tm_sec) = (hour, minute, second)
        let seconds = unsafe Int64(timegm(&date))
        // timegm moves a day that the month does not have into another month.
        guard rest.isEmpty, unsafe date.tm_mon == month - 1 else { return nil }
        microseconds = (seconds - Int64(offset)) * 1_000_000 + fraction
    }

    /// `2026-11-22T09:05:54.312000Z`.
    package var description: String {
        let fraction = (microseconds % 1_000_000 + 1_000_000) % 1_000_000
        var (seconds, date) = unsafe (Int(microseconds / 1_000_000), tm())
        if microseconds % 1_000_000 < 0 { seconds -= 1 }
        _ = unsafe gmtime_r(&seconds, &date)
        // strftime writes no more than the buffer holds, and returns how much that was.
        let text = unsafe String(unsafeUninitializedCapacity: 32) { buffer in
            guard let start = buffer.baseAddress else { return 0 }
            return unsafe strftime(start, buffer.count, "%Y-%m-%dT%H:%M:%S.", &date)
        }
        return text + String(1_000_000 + fraction).dropFirst() + "Z"
    }

    /// `20261122T090554.312000Z`, with which the name of a run begins.
    var compact: String { description.filter { $0 != "-" && $0 != ":" } }

    package static func < (a: Timestamp, b: Timestamp) -> Bool { a.microseconds < b.microseconds }

    package static func - (a: Timestamp, b: Timestamp) -> Duration {
        .microseconds(a.microseconds) - .microseconds(b.microseconds)
    }
}
