import DaemonConfiguration
import EtcdAPI
import HTTP
import Net
import Raft
import Replication
import RunningMember
import Services
import Store
import SwiftProtobuf
import Telemetry
import Wire

/// Handles the requests that only a leader can answer (`LeaderQuery`), from other members over the peer port
/// and from this member itself. Belongs to the peers thread.
///
/// Every request but a change of the membership first waits for a read point. Then a majority has confirmed
/// that this member still leads, and everything committed before the request is applied, so that a lease
/// granted before is known. The requests of one pass share a read point, for which the member that
/// asks may count (`Asker`). Some answers wait longer: until an expired lease is revoked, or until a
/// promotion is applied.
final class LeaderQueryHandler {
    typealias Reply = (LeaderAnswer) -> Void

    private struct Waiting {
        /// Nil for one that waits for the read point alone.
        var request: LeaderQuery?
        /// The commit index at the time of the request.
        var committed: LogIndex
        var deadline: MonotonicTime
        var reply: Reply
    }

    /// Requests share a read point if these are equal.
    private struct Group: Hashable {
        var subject = ReadSubject.keys
        /// The member that vouches for their term.
        var asker: Asker?
    }

    private let configuration: ServerConfiguration
    private let store: MemberStore
    private let links: MemberLinks
    private let metrics: ServerMetrics
    private let loop: EventLoop
    private var ids: RequestIDs
    private var promotions: [UInt64: Reply] = [:]
    /// The requests of this pass.
    private var gathered: [Group: [Waiting]] = [:]
    /// Requests that wait for a read point, by its token.
    private var rounds: [UInt64: [Waiting]] = [:]
    private(set) lazy var membership = MembershipChanger(
        membership: store.membership, links: links, requestTimeout: configuration.requestTimeout,
        electionTimeout: configuration.consensus.electionTimeout, loop: loop,
        drawID: { [unowned self] in drawID() })

    /// How long a request waits for the applied index.
    private var applyTimeout: Duration { .seconds(1) + configuration.latencyAllowance }
    /// The interval between two looks at the applied index.
    private static let lookInterval: Duration = .milliseconds(2)
    /// The answer of a member that does not lead, or does not know whether it does. The other side then tries
    /// again.
    static let notPrimary = LeaderAnswer.failed(.other("not a primary lessor"))

    init(
        configuration: ServerConfiguration, store: MemberStore, links: MemberLinks, metrics: ServerMetrics,
        loop: EventLoop
    ) {
        self.configuration = configuration
        self.store = store
        self.links = links
        self.metrics = metrics
        self.loop = loop
        ids = links.boot.ids(loop: Switchboard.peersLoop)
    }

    func drawID() -> UInt64 { ids.draw() }

    /// Calls `reply` once, at once or later, on this thread.
    func handle(_ request: LeaderQuery, of asker: Asker? = nil, _ reply: @escaping Reply) {
        if case .change(let change, _) = request { return membership.handle(change, reply) }
        var reply = reply
        if case .promote = request {
            reply = counting(reply)
            // The replica takes this before it gives the read point.
            links.switchboard.deliver(.publishProgress, to: links.switchboard.replica)
        }
        let waiting = Waiting(
            request: request, committed: links.status.standing.committed,
            deadline: loop.now + applyTimeout, reply: reply)
        if links.status.allowsLocalReads {
            answer(waiting)
        } else {
            let subject: ReadSubject =
                switch request {
                case .keepAlive, .timeToLive(_, false): .leases
                default: .keys
                }
            gathered[Group(subject: subject, asker: asker), default: []].append(waiting)
        }
    }

    /// As `handle`, for a request that came over the peer port, which anybody may have sent.
    func admit(_ request: LeaderQuery, of asker: Asker?, isFromMember: Bool, _ reply: @escaping Reply) {
        guard request.changesMembership else { return handle(request, of: asker, reply) }
        guard store.auth.isEnabled else { return handle(request, reply) }
        // The member that asks may have applied the entry of the token before this one.
        let committed = links.status.standing.committed
        attempt(until: loop.now + applyTimeout, late: .applyTooSlow, reply) { [self] in
            guard links.status.appliedIndex >= committed else { return nil }
            if let refusal = refusal(of: request, isFromMember) { return .answered(.failed(refusal)) }
            handle(request, reply)
            return .underWay
        }
    }

    /// Refuses a change of the membership unless root asks for it.
    ///
    /// A member has no token to pass on if its client is known by a certificate, or if it is of an earlier
    /// version. It has checked the client itself. If it cannot be told from a stranger, it is left to propose
    /// the change itself.
    private func refusal(of request: LeaderQuery, _ isFromMember: Bool) -> LeaderAnswer.Failure? {
        guard let token = request.token else {
            if isFromMember { return nil }
            guard case .promote = request else { return .notServed }
            return .refused(GRPCStatus(.userEmpty))
        }
        do {
            try store.auth.checkAdmin(store.auth.identity(token: token, at: leaseTime))
            return nil
        } catch { return .refused(GRPCStatus(error)) }
    }

    /// Calls `proceed` when this member, leader or not, has applied what is committed now, or has given up.
    func whenUpToDate(_ proceed: @escaping () -> Void) { afterReadPoint { _ in proceed() } }

    /// As `whenUpToDate`; `proceed` is told whether the read point was reached.
    func afterReadPoint(_ proceed: @escaping (Bool) -> Void) {
        gathered[Group(), default: []].append(
            Waiting(request: nil, committed: LogIndex(0), deadline: loop.now) {
                proceed($0 != Self.notPrimary)
            })
    }

    /// Counts how a promotion ended.
    private func counting(_ reply: @escaping Reply) -> Reply {
        { [metrics = metrics.member] answer in
            switch answer {
            case .failed(let failure):
                metrics.learnerPromoteFailures.with(GRPCStatus(leader: failure).message).add()
            default: metrics.learnerPromoteSuccesses.add()
            }
            reply(answer)
        }
    }

    /// Asks for a read point for all requests of this pass.
    func endOfPass() {
        if gathered.isEmpty { return }
        for (group, waiting) in gathered {
            let token = drawID()
            rounds[token] = waiting
            links.switchboard.deliver(
                .event(.readIndex(token: token, of: group.subject, asker: group.asker)),
                to: links.switchboard.replica)
            loop.schedule(after: applyTimeout) { [weak self] in self?.giveUp([token]) }
        }
        gathered.removeAll(keepingCapacity: true)
    }

    /// The read points of these tokens are reached.
    func readable(_ tokens: [UInt64]) {
        for token in tokens { for waiting in rounds.removeValue(forKey: token) ?? [] { answer(waiting) } }
    }

    /// These read points were not confirmed: this member no longer leads, or is too slow.
    func giveUp(_ tokens: [UInt64]) {
        for token in tokens {
            for waiting in rounds.removeValue(forKey: token) ?? [] {
                let hasApplied = links.status.appliedIndex >= waiting.committed
                waiting.reply(hasApplied ? Self.notPrimary : .failed(.applyTooSlow))
            }
        }
    }

    private func answer(_ waiting: Waiting) {
        var resetProposed = false
        attempt(until: waiting.deadline, late: .applyTooSlow, waiting.reply) { [self] in
            switch waiting.request {
            case .keepAlive(let lease): renew(lease, &resetProposed)
            case .timeToLive(let lease, let wantsKeys): timeToLive(lease, wantsKeys)
            case .promote(let id, _): promote(id, waiting.reply)
            case nil: .answered(.members(store.membership.members))
            case .change: fatalError("A change of the membership was treated like a read.")
            }
        }
    }

    /// The result of an attempt to handle a request.
    private enum Attempt {
        case answered(LeaderAnswer)
        /// The answer follows later.
        case underWay
    }

    private func attempt(
        until deadline: MonotonicTime, late: LeaderAnswer.Failure, _ reply: @escaping Reply,
        _ body: @escaping () -> Attempt?
    ) {
        switch body() {
        case .answered(let answer)?: reply(answer)
        case .underWay?: break
        case nil where loop.now >= deadline: reply(.failed(late))
        case nil:
            loop.schedule(after: Self.lookInterval) { [weak self] in
                self?.attempt(until: deadline, late: late, reply, body)
            }
        }
    }

    private var leaseTime: Duration { .nanoseconds(MonotonicTime.now().nanoseconds) }

    private func renew(_ lease: Int64, _ resetProposed: inout Bool) -> Attempt? {
        switch store.lessor.renew(id: lease, at: leaseTime) {
        case .renewed(let ttl): return .answered(.renewed(ttl: ttl))
        case .notFound: return .answered(.failed(.leaseNotFound))
        case .notPrimary: return .answered(Self.notPrimary)
        // The revocation of the lease is on its way through the log.
        case .expired: return nil
        case .needsCheckpointReset:
            if !resetProposed { proposeReset(lease) }
            resetProposed = true
            return nil
        }
    }

    /// Proposes a checkpoint with a remaining TTL of 0.
    private func proposeReset(_ lease: Int64) {
        let (id, request) = (
            drawID(), LeaseCheckpointRequest.with { $0.checkpoints = [.with { $0.id = lease }] }
        )
        let data = store.auth.ownIdentity.entry(.leaseCheckpoint, request.encoded, id: id)
        _ = links.switchboard.replica.push(.proposals([ProposedEntry(tag: id, data: data)]))
    }

    private func timeToLive(_ lease: Int64, _ wantsKeys: Bool) -> Attempt? {
        switch store.lessor.standing(of: lease, wantsKeys: wantsKeys, at: leaseTime) {
        case .lives(let found): .answered(.timeToLive(found))
        case .notFound: .answered(.failed(.leaseNotFound))
        case .notPrimary: .answered(Self.notPrimary)
        }
    }

    // Promotion.

    private func promote(_ id: MemberID, _ reply: @escaping Reply) -> Attempt {
        let guardian = MembershipGuard(
            members: store.membership.members, local: store.membership.localID,
            rules: configuration.membershipRules, active: links.soundPeers, now: loop.now)
        if let refusal = guardian.refusalOfPromoting(id, progress: links.engine.progress) {
            return .answered(.failed(refusal))
        }
        let compatibility = Compatibility(store.membership, programs: links.engine.peerPrograms)
        if store.membership.member(id).map(compatibility.isMistaken) == true {
            return .answered(.failed(.refused(.learnerMistaken)))
        }
        let request = drawID()
        promotions[request] = reply
        links.engine.proposeConfigurationChange(request, .promote(id))
        loop.schedule(after: configuration.requestTimeout) { [weak self] in
            self?.promotions.removeValue(forKey: request)?(.failed(.timedOut))
        }
        return .underWay
    }

    /// Has to be called when an entry that this thread proposed is applied.
    func replied(_ answer: Store.Reply) {
        guard let reply = promotions.removeValue(forKey: answer.id) else { return }
        switch answer.outcome {
        case .members(_, let all): reply(.members(all))
        case .failure(.memberNotFound): reply(.failed(.memberNotFound))
        case .failure(.memberNotLearner): reply(.failed(.memberNotLearner))
        case .failure(let error): reply(.failed(.other("\(error)")))
        default:
            fatalError("A promotion was answered with something other than the list of members.")
        }
    }

    /// Has to be called when proposals of this thread were refused.
    func dropped(_ tags: [UInt64]) {
        membership.dropped(tags)
        for tag in tags {
            promotions.removeValue(forKey: tag)?(.failed(.other("raft proposal dropped")))
        }
    }
}
