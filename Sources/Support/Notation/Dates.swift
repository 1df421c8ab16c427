import FoundationEssentials
import Glibc
import Wire

/// Reads and writes points in time, which are microseconds since 1970 in UTC.
package enum Dates {
    private static let style = Date.ISO8601FormatStyle()
    private static let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")

    /// The wall clock. It can jump, so it is no measure of durations.
    package static func now() -> Int64 { Int64(Date().timeIntervalSince1970 * 1e6) }

    /// By how many seconds the local time is ahead of UTC. Without ICU, Foundation knows no time zones.
    package static func localOffset(at time: Int64) -> Int {
        var (seconds, local) = unsafe (Int(time / 1_000_000), tm())
        _ = unsafe localtime_r(&seconds, &local)
        return unsafe local.tm_gmtoff
    }

    /// `2026-11-22T09:05:54.312Z` with up to six decimal places. An offset in seconds gives the time of that
    /// zone: `2026-11-22T10:05:54.312+0100`.
    package static func text(_ time: Int64, places: Int, offset: Int = 0) -> String {
        let (whole, rest) = time.quotientAndRemainder(dividingBy: 1_000_000)
        let seconds = Double(whole) + Double(offset) - (rest < 0 ? 1 : 0)
        let clock = String(style.format(Date(timeIntervalSince1970: seconds)).dropLast())
        let fraction = zeroPadded(String(rest < 0 ? rest + 1_000_000 : rest), to: 6).prefix(places)
        let zone = zeroPadded(String(abs(offset) / 3600 * 100 + abs(offset) / 60 % 60), to: 4)
        return clock + (places > 0 ? "." + fraction : "")
            + (offset == 0 ? "Z" : (offset < 0 ? "-" : "+") + zone)
    }

    /// Reads `2026-11-22T09:05:54Z` or `2026-11-22 10:05:54.312+01:00`. The zone may lack its colon, as in
    /// the server's log. It returns nil for any other text, also for one without a zone.
    package static func time(rfc3339 text: String) -> Int64? {
        let clock = "\(text.prefix(10))T\(text.dropFirst(11).prefix(8))Z"
        // Foundation takes the 30th of February for a day in March, so it has to write the same text again.
        guard ["T", "t", " "].contains(text.dropFirst(10).first), let date = try? style.parse(clock),
            style.format(date) == clock
        else { return nil }
        // It also ignores whatever follows the zone, and rounds the fraction.
        let rest = text.dropFirst(19)
        let digits = [".", ","].contains(rest.first) ? rest.dropFirst().prefix(while: \.isNumber) : ""
        guard let fraction = Int64((digits + "000000").prefix(6)),
            let offset = offset(rest.dropFirst(digits.isEmpty ? 0 : 1 + digits.count))
        else { return nil }
        return (Int64(date.timeIntervalSince1970) - offset) * 1_000_000 + fraction
    }

    /// Reads the header `Date` of HTTP: `Sat, 19 Dec 2026 18:00:00 GMT`.
    package static func time(http text: String) -> Int64? {
        let words = text.split(separator: " ")
        guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
        return time(rfc3339: "\(words[3])-\(zeroPadded(String(month + 1), to: 2))-\(words[1])T\(words[4])Z")
    }

    /// The seconds by which `Z`, `+01:00` or `-0930` is ahead of UTC.
    private static func offset(_ zone: Substring) -> Int64? {
        if zone == "Z" || zone == "z" { return 0 }
        let digits = zone.dropFirst().prefix(2) + zone.dropFirst(3).trimmingPrefix(":")
        guard ["+", "-"].contains(zone.first), digits.count == 4, digits.allSatisfy(\.isNumber),
            let number = Int64(digits), number < 2400, number % 100 < 60
        else { return nil }
        return (zone.first == "-" ? -60 : 60) * (number / 100 * 60 + number % 100)
    }
}
