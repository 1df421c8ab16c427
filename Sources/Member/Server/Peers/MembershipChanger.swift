import HTTP
import Net
import Peers
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store

/// Checks changes of the membership on the leader and proposes them, one at a time. Belongs to the peers
/// thread.
///
/// The check needs to know which members are running. A closed connection shows at once that a member is
/// down, but a process that hangs keeps its connections for seconds. So a request waits until every connected
/// member has sent something since, which takes about a heartbeat. A member that is silent for an election
/// timeout counts as down, and so does one whose disk stalls.
final class MembershipChanger {
    typealias Reply = (LeaderAnswer) -> Void

    /// A change that was proposed and is not applied yet.
    private struct Proposed {
        var request: MembershipRequest
        var change: MembershipChange
        /// The tag with which the replica refuses the proposal.
        var tag: UInt64
        var note: String?
        var asked: MonotonicTime
        var reply: Reply
    }

    /// Knows which members are connected. It has to be set before the first request.
    weak var transport: PeerTransport?
    private let membership: Membership
    private let links: MemberLinks
    private let requestTimeout: Duration
    private let electionTimeout: Duration
    private let loop: EventLoop
    private let drawID: () -> UInt64
    private var proposed: Proposed?

    /// The interval between two looks at waiting requests.
    private static let lookInterval: Duration = .milliseconds(2)
    /// An applied change is recognised by its effect. After this time without one it is no longer waited for.
    private var applyTimeout: Duration { max(.seconds(1), electionTimeout) }

    init(
        membership: Membership, links: MemberLinks, requestTimeout: Duration, electionTimeout: Duration,
        loop: EventLoop, drawID: @escaping () -> UInt64
    ) {
        self.membership = membership
        self.links = links
        self.requestTimeout = requestTimeout
        self.electionTimeout = electionTimeout
        self.loop = loop
        self.drawID = drawID
    }

    /// Calls `reply` once, at once or later, on this thread.
    func handle(_ request: MembershipRequest, _ reply: @escaping Reply) {
        look(at: request, committed: links.status.standing.committed, asked: loop.now, reply)
    }

    private func look(
        at request: MembershipRequest, committed: LogIndex, asked: MonotonicTime, _ reply: @escaping Reply
    ) {
        guard links.status.standing.leader == membership.localID else {
            return reply(.failed(.notLeading))
        }
        if loop.now >= asked + requestTimeout { return reply(.failed(.timedOut)) }
        guard proposed == nil, links.status.appliedIndex >= committed, let active = activePeers(since: asked)
        else {
            loop.schedule(after: Self.lookInterval) { [weak self] in
                self?.look(at: request, committed: committed, asked: asked, reply)
            }
            return
        }
        judge(request, active, asked: asked, reply)
    }

    /// The time since which each other member is connected. Nil while a connected member may still send
    /// something.
    func activePeers(since time: MonotonicTime) -> [MemberID: MonotonicTime]? {
        let lastHeard = transport?.lastHeard ?? [:]
        let patience = electionTimeout
        let silent = lastHeard.filter { $0.value <= time }
        if silent.contains(where: { loop.now - $0.value < patience }) { return nil }
        return links.soundPeers.filter { id, _ in lastHeard[id] != nil && silent[id] == nil }
    }

    private func judge(
        _ request: MembershipRequest, _ active: [MemberID: MonotonicTime], asked: MonotonicTime,
        _ reply: @escaping Reply
    ) {
        if let error = membership.refusal(of: request.change) {
            return reply(.failed(.refused(GRPCStatus(error))))
        }
        let guardian = MembershipGuard(
            members: membership.members, local: membership.localID, rules: request.rules,
            active: active, now: loop.now)
        let compatibility = Compatibility(membership, programs: links.engine.peerPrograms)
        switch guardian.judge(request.change, beside: compatibility) {
        case .refuse(let status): reply(.failed(.refused(status)))
        case .propose(let change, let note):
            let tag = drawID()
            proposed = Proposed(
                request: request, change: change, tag: tag, note: note, asked: asked, reply: reply)
            // The entry carries the id that the asked member has given it, because its client waits for that.
            let event = Replica.Event.proposeConfigurationChange(tag: tag, change.proposal(id: request.id))
            links.switchboard.deliver(.event(event), to: links.switchboard.replica)
            awaitEffect(of: tag, until: loop.now + applyTimeout)
        }
    }

    private func awaitEffect(of tag: UInt64, until deadline: MonotonicTime) {
        guard let current = proposed, current.tag == tag else { return }
        if membership.refusal(of: current.change) != nil || hasEffect(current.change)
            || loop.now >= deadline
        {
            proposed = nil
            return current.reply(.proposed(note: current.note))
        }
        loop.schedule(after: Self.lookInterval) { [weak self] in self?.awaitEffect(of: tag, until: deadline) }
    }

    /// Whether an update is applied; any other change is refused the second time.
    private func hasEffect(_ change: MembershipChange) -> Bool {
        guard case .update(let id, let urls) = change else { return false }
        return membership.member(id)?.peerURLs == urls
    }

    /// Has to be called when proposals were refused: another change was not applied yet, or the leadership
    /// was being transferred.
    func dropped(_ tags: [UInt64]) {
        guard let current = proposed, tags.contains(current.tag) else { return }
        proposed = nil
        loop.schedule(after: Self.lookInterval) { [weak self] in
            self?.look(
                at: current.request, committed: LogIndex(0), asked: current.asked, current.reply)
        }
    }
}
