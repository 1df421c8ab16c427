import Wire

/// Reads how long ago something was, or how long it is kept.
package enum Age {
    private static let microsecondsPerDay: Int64 = 86_400_000_000

    /// Takes Go's durations, which may follow whole weeks and days of 24 hours: `90m`, `30d`, `1w2d12h`.
    /// Only an age of nothing gives 0.
    package static func microseconds(_ text: String) -> Int64? {
        var (rest, days) = (text[...], 0)
        for (unit, length) in [("w", 7), ("d", 1)] {
            let digits = rest.prefix(while: \.isNumber)
            guard let count = UInt16(digits), rest.dropFirst(digits.count).hasPrefix(unit) else { continue }
            days += Int(count) * length
            rest = rest.dropFirst(digits.count + 1)
        }
        let nanoseconds = rest.isEmpty && !text.isEmpty ? 0 : GoDuration.nanoseconds(String(rest))
        return nanoseconds.map { $0 / 1000 + ($0 % 1000).signum() + Int64(days) * microsecondsPerDay }
    }
}
