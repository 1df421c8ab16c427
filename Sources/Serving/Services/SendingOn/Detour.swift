import EtcdAPI
import HTTP
import Net

/// Decides when an event loop sends a call on to other members. It exists while this one is unavailable.
///
/// A member cannot know whether another one serves, whether the client knows that one, or how many attempts
/// the client has left. So a refusal only stands in for a timeout: a call that could not be answered in its
/// time waits for half of that, and runs if the member recovers. Every other call is handled as usual.
struct Detour {
    /// etcd's Go client makes so many attempts by default (client/v3/options.go).
    private static let attempts = 100
    /// Ten ticks, and so ten attempts. See `isNearDeadline`.
    private static let lastAttemptsTime = Duration.seconds(1)
    /// A larger request gets few attempts.
    private static let repeatedSizeMax = 16 << 10
    /// Then all are forgotten, and the next attempt of each counts as its first.
    private static let requestsMax = 16_384

    /// The calls that wait unproposed, the oldest first.
    var held: [ParkedCall] = []
    private let requestTimeout: Duration
    /// See `Health.expectedWait`.
    private var expectedWait = 0.0
    /// Since when no call at all could be answered in its time. Nil while one could.
    private var outageBegan: MonotonicTime?
    /// The first attempt of each request, by its hash. See `note`.
    private var firstAttempts: [Int: Duration] = [:]

    init(requestTimeout: Duration) { self.requestTimeout = requestTimeout }

    /// Has to be called at each tick.
    mutating func follow(expectedWait: Double, at now: MonotonicTime) {
        self.expectedWait = expectedWait
        outageBegan = expectedWait >= requestTimeout / .seconds(1) ? outageBegan ?? now : nil
    }

    func outage(at now: MonotonicTime) -> Duration { outageBegan.map { now - $0 } ?? .zero }

    func wouldTimeOut(_ call: GRPCCall) -> Bool { expectedWait >= time(of: call) / .seconds(1) }

    /// Finds out for how long a client has repeated this request. An attempt shows that by the time which it
    /// has left, so that an equal request with a deadline of its own is not taken for a repetition.
    mutating func note(_ call: GRPCCall, _ request: borrowing RawSpan) {
        var hasher = Hasher()
        hasher.combine(call.deadline == nil)
        // The hasher keeps no pointer.
        unsafe request.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        let (key, clock) = (hasher.finalize(), call.began - (call.deadline ?? MonotonicTime(nanoseconds: 0)))
        if firstAttempts.count >= Self.requestsMax { firstAttempts.removeAll() }
        let first = min(firstAttempts[key] ?? clock, clock)
        (firstAttempts[key], call.times.tried) = (first, clock - first)
    }

    /// Whether a call has waited long enough to be refused. In an outage that is older than the request
    /// timeout a short wait will do, because another member may serve. If the request keeps coming back, none
    /// does. etcd would keep that client waiting until its deadline, so its attempts have to last as long.
    func hasWaited(_ call: GRPCCall, size: Int = 0, at now: MonotonicTime) -> Bool {
        let (isLarge, waited, tried) = (size > Self.repeatedSizeMax, now - call.began, call.times.tried)
        // A client with one endpoint sends the whole request again each time. So a large one is refused two
        // or three times, and then waits until its deadline.
        if isLarge, let deadline = call.deadline, tried * 4 > (deadline - call.began) * 5 { return false }
        if !isLarge, isNearDeadline(call, at: now) { return true }
        let shortWait = max(requestTimeout / Self.attempts, isLarge ? tried * 8 : tried / 4)
        return waited >= time(of: call) / 2 || outage(at: now) >= requestTimeout && waited >= shortWait
    }

    /// Whether a request is in the last fifth of its time, in which an attempt waits only for the next tick.
    /// Go's client draws an endpoint for each attempt. Waits that halve its time would leave it five or six
    /// draws, which all hit this member in one call of 500.
    private func isNearDeadline(_ call: GRPCCall, at now: MonotonicTime) -> Bool {
        guard let deadline = call.deadline else { return false }
        return deadline - now <= min(Self.lastAttemptsTime, (call.times.tried + (deadline - call.began)) / 5)
    }

    /// The time after which etcd, or the client, would give the call up.
    private func time(of call: GRPCCall) -> Duration {
        min(requestTimeout, call.deadline.map { $0 - call.began } ?? requestTimeout)
    }
}

extension GRPCCall {
    /// Whether its client repeats it at another member after `GRPCStatus.sentOn`. etcd's Go client names
    /// itself by this metadata. jetcd would fail a write, and Patroni before 4.1 moves on only after a
    /// timeout.
    var movesOn: Bool { !isInner && metadata("client-api-version") != nil }
}

extension Method {
    /// Whether it is a unary call that any member can answer. The calls of an operator are meant for one
    /// member.
    var mayBeSentOn: Bool {
        switch service {
        case .kv, .lease, .auth, .lock, .election: kind == .unary
        case .watch, .cluster, .maintenance, .health, .usage: false
        }
    }
}
