import GoFlags
import Telemetry
import Wire

/// Go's durations as values of flags.
extension GoDuration {
    static func parse(_ text: String) throws(ValueError) -> Duration {
        guard let value = nanoseconds(text) else { throw .syntax }
        return .nanoseconds(value)
    }
}
