/// Detects whether a pass of an event loop serves only one connection (`EventLoop.isForOneConnection`).
struct LoneConnectionDetector {
    /// The socket of the last pass in which only one socket was ready.
    private var lastSocket: UInt64?
    /// The number of consecutive passes in which only that socket was ready. Passes without a ready socket do
    /// not count.
    private var passes = 0
    /// The number of sockets that were ready in this pass.
    private var sockets = 0
    private var now = MonotonicTime(nanoseconds: 0)
    /// The time of the last pass before this one in which a socket was ready.
    private var lastHeard = MonotonicTime(nanoseconds: 0)
    private var isQuiet = false

    mutating func beginPass(at time: MonotonicTime) {
        if sockets > 0 { lastHeard = now }
        now = time
        sockets = 0
    }

    /// Has to be called for each socket that is ready.
    mutating func heard(_ socket: UInt64) {
        sockets += 1
        if sockets == 1 {
            passes = socket == lastSocket ? passes + 1 : 0
            isQuiet = now - lastHeard >= NetLimits.quietTime
            lastSocket = socket
        } else {
            passes = 0
            lastSocket = nil
        }
    }

    /// Has to be called when the pass has waited until `time`. Sockets that became ready during the wait are
    /// then not taken for the first after a quiet time.
    mutating func waited(until time: MonotonicTime) { now = time }

    var isForOneConnection: Bool { sockets == 1 && (isQuiet || passes >= NetLimits.lonePasses) }
}
