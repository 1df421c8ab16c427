import Archive
import Net

/// The time of day by which files of the archive expire. It follows a jump forward only when that has lasted
/// for an hour, so that a clock that is wrong for a moment removes nothing.
struct RetentionClock {
    private static let jumpMin = Duration.seconds(1)
    private static let patience = Duration.seconds(3600)

    private var trusted = (time: Timestamp.now(), at: MonotonicTime.now())

    mutating func now() -> Timestamp {
        let (time, elapsed) = (Timestamp.now(), MonotonicTime.now() - trusted.at)
        if time - trusted.time < elapsed + Self.jumpMin || elapsed >= Self.patience {
            trusted = (time, MonotonicTime.now())
        }
        return trusted.time
    }
}
