/// The time that one step of a pass may spend on connections with much to read or to write. Bytes say little
/// about it: 64 KiB may be a part of one request, or two thousand requests.
struct TimeShare {
    var length = NetLimits.stepTime
    private var began = MonotonicTime(nanoseconds: 0)
    private(set) var isUsedUp = false

    mutating func begin(at time: MonotonicTime) { (began, isUsedUp) = (time, false) }

    /// Reads the clock. Has to be called after work that may have been long.
    mutating func check() { isUsedUp = MonotonicTime.now() - began >= length }
}
