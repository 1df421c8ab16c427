import Net

/// Finds the clients that have nowhere else to go, by the calls that keep coming back after they were sent
/// on.
///
/// etcd's Go client makes 100 attempts, with 25 ms between two at one endpoint. With several endpoints, an
/// attempt comes back by chance only, and twenty in a row do not.
struct Returns {
    /// What stays the same from one attempt of a call to the next.
    struct Call: Hashable {
        let connection: UInt64
        /// A hash of the method and the request.
        let content: Int
        /// It tells equal requests apart. It is rounded to 67 ms, because it travels as a timeout.
        let deadline: Int64?

        init(connection: UInt64, content: Int, deadline: MonotonicTime?) {
            (self.connection, self.content) = (connection, content)
            self.deadline = deadline.map { $0.nanoseconds >> 26 }
        }
    }

    private struct Attempts {
        let first: MonotonicTime
        var count = 0
        var expiry: MonotonicTime
    }

    /// A call insists when it has been refused so often, and for so long.
    static let refusalsMin = 8
    static let timeMin = Duration.milliseconds(250)
    /// Further calls are taken to insist.
    static let callsMax = 1 << 15

    /// For how long a call that insists is remembered. It may time out here, and be repeated once more.
    private let memory: Duration
    private var calls: [Call: Attempts] = [:]

    init(memory: Duration) { self.memory = memory }

    /// Counts an attempt, and returns whether the call insists. It is forgotten unless the next attempt comes
    /// within `pauseMax`.
    mutating func insists(_ call: Call, pauseMax: Duration, at now: MonotonicTime) -> Bool {
        guard calls.count < Self.callsMax else { return true }
        var attempts = calls[call].flatMap { now < $0.expiry ? $0 : nil } ?? Attempts(first: now, expiry: now)
        let insists = attempts.count >= Self.refusalsMin && now - attempts.first >= Self.timeMin
        (attempts.count, attempts.expiry) = (attempts.count + 1, now + (insists ? memory : pauseMax))
        calls[call] = attempts
        return insists
    }

    mutating func expire(at now: MonotonicTime) { calls = calls.filter { now < $0.value.expiry } }
}
