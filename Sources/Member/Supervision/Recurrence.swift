import Time

/// Times something that is done at an interval while a condition holds. The first time is one interval after
/// the condition began to hold.
struct Recurrence {
    private let interval: Duration
    private var due: MonotonicTime?

    /// An interval of zero means never.
    init(every interval: Duration) { self.interval = interval }

    /// Whether it is time. Has to be called at every tick.
    mutating func isDue(at now: MonotonicTime, while condition: Bool = true) -> Bool {
        guard interval > .zero, condition else {
            due = nil
            return false
        }
        guard let due, now >= due else {
            due = due ?? now + interval
            return false
        }
        self.due = now + interval
        return true
    }
}
