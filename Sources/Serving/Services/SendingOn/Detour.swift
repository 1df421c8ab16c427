import EtcdAPI
import HTTP
import Net

/// Decides when an event loop sends a call on to other members. It exists while this one is unavailable.
///
/// A member cannot know whether another one serves, whether the client knows that one, or how many attempts
/// the client has left. So a refusal only stands in for a timeout: a call that could not be answered in its
/// time waits for half of that, and runs if the member recovers. Every other call is handled as usual.
struct Detour {
    /// A call that waits, and has not been proposed.
    struct Held {
        let call: GRPCCall
        let method: Method
        let request: [UInt8]
    }

    /// etcd's Go client makes so many attempts by default (client/v3/options.go).
    private static let attempts = 100

    /// The oldest first.
    var held: [Held] = []
    private let requestTimeout: Duration
    /// See `EngineStatus.expectedWait`.
    private var expectedWait = 0.0
    /// Since when no call at all could be answered in its time. Nil while one could.
    private var outageBegan: MonotonicTime?

    init(requestTimeout: Duration) { self.requestTimeout = requestTimeout }

    /// Has to be called at each tick.
    mutating func follow(expectedWait: Double, at now: MonotonicTime) {
        self.expectedWait = expectedWait
        outageBegan = expectedWait >= requestTimeout / .seconds(1) ? outageBegan ?? now : nil
    }

    func outage(at now: MonotonicTime) -> Duration { outageBegan.map { now - $0 } ?? .zero }

    func wouldTimeOut(_ call: GRPCCall) -> Bool { expectedWait >= time(of: call) / .seconds(1) }

    /// Whether a call has waited long enough to be refused. In an outage that is older than the request
    /// timeout a short wait will do, because all attempts of a client together then last longer than that.
    func hasWaited(_ call: GRPCCall, at now: MonotonicTime) -> Bool {
        let waited = now - call.began
        return waited >= time(of: call) / 2
            || outage(at: now) >= requestTimeout && waited >= requestTimeout / Self.attempts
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
