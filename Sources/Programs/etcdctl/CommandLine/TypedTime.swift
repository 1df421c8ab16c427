import Archive
import Notation

/// Reads the point in time of `--to-time` as people type it.
///
///     2026-11-22T09:05:54Z, 2026-11-22 10:05 +01:00    with its zone
///     2026-11-22 10:05, 2026-11-22, 10:05              local
///     yesterday 10:05, today 10:05                     local
///     10m, 1d12h, 2w ago, yesterday                    an age; a day has 24 hours
enum TypedTime {
    /// Returns by how many seconds the local time is ahead of UTC at a point in time.
    typealias Zone = (Timestamp) -> Int

    private static let secondsPerDay = 86_400

    static func read(_ text: String, now: Timestamp, zone: Zone = localOffset) throws(Exit) -> Timestamp {
        var words = text.lowercased().split(whereSeparator: \.isWhitespace).map(String.init)
        if words.last == "ago" { words.removeLast() }
        if let age = Age.microseconds(words == ["yesterday"] ? "1d" : words.joined()) {
            return Timestamp(microseconds: now.microseconds - age)
        }
        if words.first?.prefix(3).contains(":") == true { words.insert("today", at: 0) }
        if let days = ["today": 0, "yesterday": 1][words.first ?? ""] {
            words[0] = String(now.adding(zone(now) - days * secondsPerDay).description.prefix(10))
        }
        let full = completed(words.joined())
        if let time = Timestamp(full) { return time }
        guard let clock = Timestamp(full + "Z") else {
            throw .badArguments(
                "--to-time takes a time with its zone (2026-11-22T09:05:54Z), a local time "
                    + "('2026-11-22 10:05', 'yesterday 10:05') or an age (10m, 1d)")
        }
        // The offset may change near that time, so those of the day before and of the day after are tried.
        let offsets = Set([-secondsPerDay, secondsPerDay].map { zone(clock.adding($0)) })
        let fitting = offsets.filter { zone(clock.adding(-$0)) == $0 }
        guard let offset = fitting.first, fitting.count == 1 else {
            throw .badArguments(
                "the clocks were changed, so \(text) was \(fitting.isEmpty ? "skipped" : "there twice"): "
                    + "add the zone, \(offsets.map(zoneText).sorted().joined(separator: " or "))")
        }
        return clock.adding(-offset)
    }

    /// `2026-11-22 10:05:54 +01:00`, which `read` takes.
    static func localText(_ time: Timestamp, zone: Zone = localOffset) -> String {
        let clock = time.adding(zone(time)).description
        return "\(clock.prefix(10)) \(clock.dropFirst(11).prefix(8)) \(zoneText(zone(time)))"
    }

    static func localOffset(at time: Timestamp) -> Int { Dates.localOffset(at: time.microseconds) }

    /// Adds to a date and what follows it the digits that RFC 3339 wants and people leave out.
    private static func completed(_ text: String) -> String {
        let rest = text.dropFirst(10).trimmingPrefix("t")
        let clock = rest.prefix { $0.isNumber || $0 == ":" }
        var parts = clock.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        if rest.isEmpty { parts = ["00", "00"] }
        if parts[0].count == 1 { parts[0] = "0" + parts[0] }
        if parts.count == 2 { parts.append("00") }
        let zone = rest.dropFirst(clock.count)
        return "\(text.prefix(10))T\(parts.joined(separator: ":"))\(zone == "utc" ? "Z" : zone)"
    }

    private static func zoneText(_ offset: Int) -> String {
        (offset < 0 ? "-" : "+")
            + Timestamp(microseconds: 0).adding(abs(offset)).description.dropFirst(11).prefix(5)
    }
}

extension Timestamp {
    fileprivate func adding(_ seconds: Int) -> Timestamp {
        Timestamp(microseconds: microseconds + Int64(seconds) * 1_000_000)
    }
}
