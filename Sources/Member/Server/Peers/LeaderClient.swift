import HTTP
import Logging
import Net
import Peers
import Raft
import Replication
import RunningMember
import Services
import Store

/// Sends requests of this member's clients to the leader, and to the next one as soon as it is known, until
/// there is an answer or the request timeout has passed. Belongs to the peers thread.
final class LeaderClient {
    /// Where requests go.
    private struct Route: Equatable {
        let leader: MemberID
        let term: Term
        /// Nil if this member leads, or does not know the leader's URLs yet.
        let url: String?
    }

    private struct Pending {
        let request: LeaderQuery
        let deadline: MonotonicTime
        /// Of a promotion: its member was a learner when it was asked for.
        let wasLearner: Bool
        /// How often a leader was asked.
        var attempts = 0
        /// The request that is on its way to another member.
        var sent: (request: PeerRequest, route: Route)?
    }

    private let membership: Membership
    private let links: MemberLinks
    private let requestTimeout: Duration
    private let logger: Logger
    private let loop: EventLoop
    private let transport: PeerTransport
    private let queries: LeaderQueryHandler
    private var pending: [UInt64: Pending] = [:]
    /// The last route that `endOfPass` has seen.
    private var followed: Route?

    private static let retryPause: Duration = .milliseconds(50)

    init(
        membership: Membership, links: MemberLinks, requestTimeout: Duration, logger: Logger, loop: EventLoop,
        transport: PeerTransport, queries: LeaderQueryHandler
    ) {
        self.membership = membership
        self.links = links
        self.requestTimeout = requestTimeout
        self.logger = logger
        self.loop = loop
        self.transport = transport
        self.queries = queries
    }

    /// The answer is sent as `leaderAnswered` to the event loop that made the id.
    func ask(_ id: UInt64, _ request: LeaderQuery) {
        var wasLearner = false
        if case .promote(let member, _) = request {
            wasLearner = membership.member(member)?.isLearner == true
        }
        pending[id] = Pending(request: request, deadline: loop.now + requestTimeout, wasLearner: wasLearner)
        attempt(id)
    }

    /// Has to be called at the end of every pass. A leader or a network that has gone silent closes no
    /// connection, so the requests that wait for it are given up when another one is known.
    func endOfPass() {
        guard !pending.isEmpty, let route, route != followed else { return }
        followed = route
        for (id, waiting) in pending {
            guard let sent = waiting.sent, sent.route != route else { continue }
            sent.request.abandon()
            attempt(id)
        }
    }

    /// Nil while no leader is known.
    private var route: Route? {
        let status = links.status.standing
        return status.leader.map { Route(leader: $0, term: status.term, url: transport.preferredURL(of: $0)) }
    }

    private func attempt(_ id: UInt64) {
        pending[id]?.sent = nil
        guard let current = pending[id] else { return }
        if loop.now >= current.deadline { return end(id, .failed(.timedOut)) }
        guard let route else { return retry(id) }
        pending[id]?.attempts += 1
        if route.leader == membership.localID {
            return queries.handle(current.request) { [weak self] answer in
                // Another member may lead now.
                let leadsNoMore = answer == LeaderQueryHandler.notPrimary || answer == .failed(.notLeading)
                if leadsNoMore { self?.retry(id) } else { self?.end(id, answer) }
            }
        }
        guard let url = route.url else { return retry(id) }
        let client = transport.client
        let wire = LeaderWire.encode(current.request).with(links.status.asker(membership.localID))
        let request = client.request(
            wire.method, url: url, path: wire.path, headers: wire.headers, body: wire.body,
            timeout: current.deadline - loop.now - client.latencyAllowance
        ) { [weak self] result in
            guard let self else { return }
            if case .success(let response) = result,
                let answer = LeaderWire.decode(response, to: current.request)
            {
                end(id, answer)
            } else {
                retry(id)
            }
        }
        pending[id]?.sent = (request, route)
    }

    /// Whether a client of this member has asked for that promotion and has no answer yet.
    func awaitsPromotion(of learner: MemberID) -> Bool {
        pending.values.contains { if case .promote(learner, _) = $0.request { true } else { false } }
    }

    private func retry(_ id: UInt64) {
        pending[id]?.sent = nil
        loop.schedule(after: Self.retryPause) { [weak self] in self?.attempt(id) }
    }

    private func end(_ id: UInt64, _ answer: LeaderAnswer) {
        guard let ended = pending.removeValue(forKey: id) else { return }
        if case .proposed(let note?) = answer { logger.warning("\(note)") }
        let tell = { [links] answer in links.switchboard.tell(waiterOf: id, .leaderAnswered(id, answer)) }
        // An earlier attempt may have made the change, which is then refused as made already. This member
        // knows that when it has applied what is committed.
        switch (ended.request, answer) {
        case (.change, .failed(.refused)) where ended.attempts > 1:
            // Its entry has answered the call by then, and the refusal is ignored.
            queries.whenUpToDate { tell(answer) }
        case (.promote(let member, _), .failed(.memberNotLearner))
        where ended.attempts > 1 && ended.wasLearner:
            queries.whenUpToDate { [membership] in
                tell(membership.member(member)?.isLearner == false ? .members(membership.members) : answer)
            }
        default: tell(answer)
        }
    }
}
