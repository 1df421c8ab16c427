import EtcdAPI
import HTTP
import Invariants
import Logging
import Net

/// Sends calls to one of several endpoints, and moves to another when that one does not serve.
///
/// A `Search` for a member that serves begins before the first write on a connection, after a call has
/// failed, and when a response is overdue.
///
/// 1. An endpoint is left only for one that has shown itself to be better. During an election, or without a
///    majority, calls wait at a member as they do with a single endpoint.
/// 2. A move ends the calls that can be repeated, with code 14. The others go on where they are.
/// 3. Nothing is repeated here. `GRPCClientCall.mayHaveRun` tells the caller whether it may repeat a write.
package final class Failover {
    /// The API that this client speaks. A member takes the header for a promise to move on when refused.
    private static let version = (name: "client-api-version", value: "3.7")
    /// A response is overdue after one to two of these.
    private static let reviewInterval: Duration = .milliseconds(250)
    private static let headStarts: ClosedRange<Duration> = .milliseconds(500) ... .seconds(8)

    private let loop: EventLoop
    private let logger: Logger?
    private let checkInterval: Duration
    private let makeChannel: (Endpoint) -> Channel
    /// The headers of a call until its endpoint is known.
    private let unaddressed = GRPCRequestHeaders(path: "", authority: "")
    /// One for each endpoint.
    private var channels: [Channel]
    private var current: Channel
    /// The connection on which the current member has passed a probe, unless a call has failed since.
    private var provenDial: Int?
    private var search: Search?
    /// Calls that cannot be repeated, and so wait for the end of the search.
    private var held: [RoutedCall] = []
    private var open: [ObjectIdentifier: RoutedCall] = [:]
    /// The calls without a response that have begun since the last review, and between the last two.
    private var unanswered = (recent: Tally(), earlier: Tally())
    private var reviewTimer: Timer?
    private var checkTimer: Timer?
    /// It doubles with each move from a silent member, or a read that keeps members busy would never finish.
    private var headStart = headStarts.lowerBound
    private var probe = Probe.Kind.linearizableRead
    private var isOutageLogged = false
    private var isClosed = false

    /// Whether a single endpoint is dialled anew when it cannot serve, because it may be a load balancer.
    var redialsSingleEndpoint = false

    /// Sent with every later call.
    var token: String? {
        didSet {
            for channel in channels { channel.token = token }
            probe = .linearizableRead
        }
    }

    /// While calls are open, the member is probed every `checkInterval`: a silent watch shows no failure.
    package init(
        _ endpoints: [Endpoint], first: Int = 0, checkInterval: Duration, loop: EventLoop, logger: Logger?,
        makeChannel: @escaping (Endpoint) -> Channel
    ) {
        self.loop = loop
        self.logger = logger
        self.checkInterval = checkInterval
        self.makeChannel = makeChannel
        channels = endpoints.map(makeChannel)
        current = channels[first]
    }

    /// The endpoint in use.
    package var endpoint: Endpoint { current.endpoint }

    private var hasChoice: Bool { channels.count > 1 && !isClosed }
    private var isProven: Bool { current.isConnected && current.dialCount == provenDial }

    /// Begins a call with one message.
    package func ask(
        _ method: Method, _ message: [UInt8], metadata: Channel.Metadata = [],
        _ handler: any GRPCResponseHandler
    ) -> GRPCClientCall {
        let call = open(method, metadata: metadata, handler)
        call.send(message)
        call.halfClose()
        return call
    }

    /// Begins a call whose messages follow.
    package func open(
        _ method: Method, metadata: Channel.Metadata = [], _ handler: any GRPCResponseHandler
    ) -> GRPCClientCall {
        let routed = RoutedCall(self, method, metadata, handler)
        let call = GRPCClientCall(unaddressed, routed)
        routed.call = call
        open[ObjectIdentifier(routed)] = routed
        if hasChoice, !isProven, !method.isRepeatable {
            held.append(routed)
            beginSearch()
        } else {
            send(routed)
        }
        return call
    }

    private func send(_ routed: RoutedCall) {
        guard let call = routed.call else { return }
        var metadata = routed.metadata
        if hasChoice {
            metadata.append(Self.version)
            routed.requiresLeader = isProven && routed.method.isProposedAtOnce
            if routed.requiresLeader, !metadata.contains(where: { $0 == Channel.requireLeader }) {
                metadata.append(Channel.requireLeader)
            }
            routed.awaitResponse(in: unanswered.recent)
            scheduleTimers()
        }
        routed.channel = current
        call.headers = current.headers(routed.method, metadata)
        current.begin(call)
    }

    /// Called with the first message of a call.
    func responded(_ routed: RoutedCall) {
        guard isOutageLogged, routed.channel === current else { return }
        isOutageLogged = false
        logger?.notice("etcd responds again", metadata: ["endpoint": "\(endpoint)"])
    }

    /// Called before the caller hears of the end.
    func ended(_ routed: RoutedCall, _ status: GRPCStatus) {
        open[ObjectIdentifier(routed)] = nil
        guard routed.channel === current, !isClosed else { return }
        // After GOAWAY a refusal says nothing about the member. Without one, the member sends a stream on.
        if status == .refusedStream, !current.acceptsCalls || !hasChoice { return }
        guard status.code == .unavailable || status.isTimeout else { return }
        if !isOutageLogged {
            isOutageLogged = true
            logger?.warning(
                "an endpoint of etcd does not serve",
                metadata: ["endpoint": "\(endpoint)", "error": "\(status.message)"])
        }
        if hasChoice {
            // A slow member is left to the probe, unless that cannot see the fault: a health check needs no
            // disk, and renewals have their own way to the leader.
            if status.isTimeout, probe == .linearizableRead, routed.method != .leaseKeepAlive { return }
            provenDial = nil
            beginSearch(skipping: 1)
        } else if redialsSingleEndpoint, status.code == .unavailable, routed.method.isRepeatable {
            if current.isConnected { disconnect(current) }
        }
    }

    private func scheduleTimers() {
        if reviewTimer == nil, unanswered.recent.count + unanswered.earlier.count > 0 {
            reviewTimer = loop.schedule(after: Self.reviewInterval) { [self] in
                if unanswered.earlier.count > 0 { beginSearch() }
                unanswered = (Tally(), unanswered.recent)
                reviewTimer = nil
                scheduleTimers()
            }
        }
        if checkTimer == nil, !open.isEmpty {
            checkTimer = loop.schedule(after: checkInterval) { [self] in
                if !open.isEmpty { beginSearch() }
                checkTimer = nil
                scheduleTimers()
            }
        }
    }

    /// The search begins so many places behind the current endpoint.
    private func beginSearch(skipping skipped: Int = 0) {
        guard hasChoice, search == nil, let place = channels.firstIndex(where: { $0 === current }) else {
            return
        }
        search = Search(
            Array(channels[(place + skipped)...] + channels[..<(place + skipped)]), probe,
            headStart: isProven ? headStart : Self.headStarts.lowerBound, loop: loop
        ) { [self] in consider($0) }
    }

    /// Called after each probe.
    private func consider(_ search: Search) {
        if search.wasDenied { probe = .healthCheck }
        guard let (best, verdict) = search.best else { return }
        if verdict == .serves {
            let isOutrun = best !== current && isProven
            headStart = isOutrun ? min(headStart * 2, Self.headStarts.upperBound) : Self.headStarts.lowerBound
            move(to: best)
            provenDial = best.dialCount
            // After a search in vain the connections stay, because the next one follows soon.
            for channel in channels where channel !== current { channel.drain() }
        } else if let own = search.verdict(on: current) {
            provenDial = nil
            if verdict > own { move(to: best) }
        }
        if search.isOver { endSearch() }
    }

    private func endSearch() {
        search.take()?.cancel()
        let released = held
        held = []
        for routed in released { send(routed) }
    }

    private func move(to channel: Channel) {
        let left = current
        if channel === left { return }
        logger?.notice(
            "moving to another endpoint of etcd",
            metadata: ["from": "\(left.endpoint)", "to": "\(channel.endpoint)"])
        (current, provenDial) = (channel, nil)
        disconnect(left)
    }

    private func disconnect(_ channel: Channel) {
        for routed in open.values where routed.channel === channel { routed.leaveEndpoint() }
        channel.drain()
    }

    /// Uses these endpoints from now on. A connection to one of them stays.
    package func use(_ endpoints: [Endpoint]) {
        invariant(!endpoints.isEmpty, "The list of endpoints is empty, so calls have nowhere to go.")
        let before = channels
        channels = endpoints.map { endpoint in
            before.first { $0.endpoint.host == endpoint.host && $0.endpoint.port == endpoint.port }
                ?? makeChannel(endpoint)
        }
        for dropped in before where !channels.contains(where: { $0 === dropped }) {
            if dropped === current { move(to: channels[0]) } else { dropped.drain() }
            endSearch()
        }
    }

    /// Cuts all connections, as `Channel.close` does.
    func close() {
        isClosed = true
        for channel in channels { channel.close() }
        endSearch()
        for case let timer? in [reviewTimer, checkTimer] { loop.cancel(timer) }
    }
}

extension Method {
    /// Whether the call is a write that says `no leader` only before it is proposed, and only for the
    /// metadata `hasleader`. Source: etcd server/etcdserver/api/v3rpc/interceptor.go.
    fileprivate var isProposedAtOnce: Bool {
        outlastsCall && service != .cluster && service != .maintenance
    }
}
