import EtcdAPI
import HTTP
import Net
import Replication

/// Chooses the calls that an event loop sends on to other members. It exists while this one cannot serve.
///
/// A call that insists (`Returns`) is handled as at any other time, so a client with one endpoint loses only
/// the time that it takes to find that out.
struct Detour {
    /// The election timeouts after which streams follow the other calls. A short outage is not worth that.
    private static let streamTimeouts = 1
    /// The election timeouts for which a connection stays once one of its calls has insisted.
    private static let stayTimeouts = 10

    private var reason: Unavailability
    private let began: MonotonicTime
    private let electionTimeout: Duration
    private var returns: Returns
    /// Until when the calls of each connection are served without a detour.
    private var staying: [UInt64: MonotonicTime] = [:]
    private var haveWatchesLeft = false
    private var haveRenewalsLeft = false

    init(_ reason: Unavailability, _ limits: ServicesLimits, at now: MonotonicTime) {
        (self.reason, began, electionTimeout) = (reason, now, limits.electionTimeout)
        returns = Returns(memory: limits.requestTimeout * 3)
    }

    /// Has to be called at each tick. Returns the kinds of streams that have to end now.
    mutating func tick(_ reason: Unavailability, at now: MonotonicTime) -> (watches: Bool, renewals: Bool) {
        self.reason = reason
        returns.expire(at: now)
        staying = staying.filter { now < $0.value }
        guard now - began >= electionTimeout * Self.streamTimeouts else { return (false, false) }
        // The leader answers renewals, so they need nothing of this member but its connection.
        let ending = (watches: !haveWatchesLeft, renewals: reason == .cutOff && !haveRenewalsLeft)
        (haveWatchesLeft, haveRenewalsLeft) = (true, reason == .cutOff)
        return ending
    }

    /// Whether a new Watch or LeaseKeepAlive is sent on. `lacksLeader` says that it would otherwise be
    /// refused with `no leader`, after which no client resumes.
    mutating func sendsOn(stream call: GRPCCall, _ method: Method, lacksLeader: Bool, at now: MonotonicTime)
        -> Bool
    {
        let hasLeft = method == .watch ? haveWatchesLeft : haveRenewalsLeft
        guard method.kind == .bidirectionalStream, call.movesOn, hasLeft || lacksLeader else { return false }
        // A stream that had stayed open would not have been told yet.
        let isTooEarly = hasLeft && lacksLeader && now - began < electionTimeout * LeaderWatchdog.periodsMax
        let attempt = Returns.Call(connection: call.connectionNumber, content: method.rawValue, deadline: nil)
        // Go's client opens a watch again within 100 ms, after a login, and repeats a single renewal at once.
        // Its stream of renewals comes after 500 ms, and would gain nothing here but to be told of no leader.
        let pauseMax = Duration.milliseconds(lacksLeader ? 1000 : 400)
        return !returns.insists(attempt, pauseMax: pauseMax, at: now) || isTooEarly
    }

    /// Whether a call is sent on whose request has just arrived, and needs the cluster.
    mutating func sendsOn(
        _ call: GRPCCall, _ method: Method, _ request: borrowing RawSpan, at now: MonotonicTime
    )
        -> Bool
    {
        // During an election all members are cut off, and so the calls of any client may insist.
        let mayStay = reason != .cutOff
        if mayStay, staying[call.connectionNumber] != nil { return false }
        var hasher = Hasher()
        hasher.combine(method)
        // The hasher keeps no pointer.
        unsafe request.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        let attempt = Returns.Call(
            connection: call.connectionNumber, content: hasher.finalize(), deadline: call.deadline)
        // Without a deadline, a client that polls a key looks like one call that comes back.
        let isDistinct = call.deadline != nil || !method.isRepeatable
        guard returns.insists(attempt, pauseMax: isDistinct ? .seconds(1) : Returns.timeMin, at: now) else {
            return true
        }
        if mayStay, isDistinct { staying[call.connectionNumber] = now + electionTimeout * Self.stayTimeouts }
        return false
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
