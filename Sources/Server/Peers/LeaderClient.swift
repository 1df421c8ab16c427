import HTTP
import Logging
import Net
import Peers
import Raft
import Services
import Store

/// Sends requests of this member's clients to the leader, and to the next one if the leader changes, until
/// there is an answer or the request timeout has passed. Belongs to the peers thread.
final class LeaderClient {
    private struct Pending {
        let request: LeaderQuery
        let deadline: MonotonicTime
        /// Selects the next URL of the leader.
        var attempts = 0
    }

    private let membership: Membership
    private let links: MemberLinks
    private let requestTimeout: Duration
    private let logger: Logger
    private let loop: EventLoop
    private let client: PeerClient
    private let queries: LeaderQueryHandler
    private var pending: [UInt64: Pending] = [:]

    private static let retryPause: Duration = .milliseconds(50)

    init(
        membership: Membership, links: MemberLinks, requestTimeout: Duration, logger: Logger, loop: EventLoop,
        client: PeerClient, queries: LeaderQueryHandler
    ) {
        self.membership = membership
        self.links = links
        self.requestTimeout = requestTimeout
        self.logger = logger
        self.loop = loop
        self.client = client
        self.queries = queries
    }

    /// The answer is sent as `leaderAnswered` to the event loop that made the id.
    func ask(_ id: UInt64, _ request: LeaderQuery) {
        pending[id] = Pending(request: request, deadline: loop.now + requestTimeout)
        attempt(id)
    }

    private func attempt(_ id: UInt64) {
        guard var current = pending[id] else { return }
        if loop.now >= current.deadline { return end(id, .failed(.timedOut)) }
        guard let leader = links.status.engineStatus.leader else { return retry(id) }
        if leader == membership.localID {
            return queries.handle(current.request) { [weak self] answer in
                // Another member may lead now.
                let leadsNoMore = answer == LeaderQueryHandler.notPrimary || answer == .failed(.notLeading)
                if leadsNoMore { self?.retry(id) } else { self?.end(id, answer) }
            }
        }
        guard let urls = membership.member(leader)?.peerURLs, !urls.isEmpty else { return retry(id) }
        let url = urls[current.attempts % urls.count]
        current.attempts += 1
        pending[id] = current
        let wire = LeaderWire.encode(current.request)
        client.request(
            wire.method, url: url, path: wire.path, headers: wire.headers, body: wire.body,
            timeout: current.deadline - loop.now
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
    }

    /// Whether a client of this member has asked for that promotion and has no answer yet.
    func awaitsPromotion(of learner: MemberID) -> Bool {
        pending.values.contains { if case .promote(learner, _) = $0.request { true } else { false } }
    }

    private func retry(_ id: UInt64) {
        loop.schedule(after: Self.retryPause) { [weak self] in self?.attempt(id) }
    }

    private func end(_ id: UInt64, _ answer: LeaderAnswer) {
        guard pending.removeValue(forKey: id) != nil else { return }
        if case .proposed(let note?) = answer { logger.warning("\(note)") }
        links.switchboard.tell(waiterOf: id, .leaderAnswered(id, answer))
    }
}
