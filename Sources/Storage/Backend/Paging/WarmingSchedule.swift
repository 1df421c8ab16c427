/// Decides when a cold database is read into memory again. The kernel has taken its pages for a reason, which
/// may last. So the pause doubles with each warming, until the database has stayed warm for a while.
struct WarmingSchedule {
    private static let pauses = Duration.seconds(2)...Duration.seconds(3600)
    private static let lastingTime = Duration.seconds(600)

    /// No walk begins before this time, not even a survey.
    private(set) var nextWalk = Duration.zero
    /// Nil until the file has been loaded once.
    private var nextLoad: Duration?
    private var pause = pauses.lowerBound
    private var warmSince: Duration?

    /// What a walk that begins now is for. A database that does not fit is loaded only once, because later
    /// the memory holds the pages that clients use.
    mutating func aim(at now: Duration, fits: Bool) -> Warming.Aim {
        guard let nextLoad else { return .load }
        if let since = warmSince.take(), now - since >= Self.lastingTime {
            (pause, self.nextLoad) = (Self.pauses.lowerBound, now)
            return fits ? .load : .survey
        }
        return fits && now >= nextLoad ? .load : .survey
    }

    mutating func walked(from began: Duration, to now: Duration, hasRead: Bool, isWarm: Bool) {
        warmSince = isWarm ? now : nil
        // Walks that read nothing take at most a fiftieth of the time.
        nextWalk = now + max(.seconds(1), hasRead ? .zero : min((now - began) * 50, .seconds(60)))
        guard hasRead else { return nextLoad = nextLoad ?? now }
        pause = max(pause, now - began)
        (nextLoad, pause) = (now + pause, min(pause * 2, Self.pauses.upperBound))
    }
}
