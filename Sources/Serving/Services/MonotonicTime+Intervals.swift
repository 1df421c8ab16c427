import Net

extension MonotonicTime {
    /// The next time for work that was due at `due` and is done now: an interval after `due`, because ticks
    /// always come a little late, but after a longer delay an interval from now.
    func next(after due: MonotonicTime, every interval: Duration) -> MonotonicTime {
        due + interval > self ? due + interval : self + interval
    }
}
