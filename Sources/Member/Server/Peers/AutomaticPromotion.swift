import HTTP
import Logging
import Net
import Peers
import Raft
import Services
import Store

/// Promotes learners that were added to become voters (`ClusterMember.becomesVoter`). The leader does this
/// when the learner is started and keeps up, one at a time. Belongs to the peers thread.
///
/// A learner keeps up when it has everything that the leader had a second ago. Nine tenths of the log, which
/// is enough for `member promote`, may be minutes behind. Writes would then wait if the new voter is needed
/// for the quorum.
final class AutomaticPromotion {
    private let membership: Membership
    private let links: MemberLinks
    private let electionTimeout: Duration
    private let logger: Logger
    private let queries: LeaderQueryHandler
    private let transport: PeerTransport
    /// The last index of this member at the last ticks, the oldest first.
    private var marks: [LogIndex] = []
    private var isAsking = false
    private var due: MonotonicTime
    /// The reason for which each learner was not promoted, as it was logged.
    private var refusals: [MemberID: String] = [:]

    /// Ticks of `PeersThread` in a second, or in more where members are far apart.
    private var marksMax: Int {
        Int((.seconds(1) + transport.client.latencyAllowance) / PeersThread.tickInterval)
    }
    private static let pause: Duration = .seconds(1)

    init(
        membership: Membership, links: MemberLinks, electionTimeout: Duration, logger: Logger,
        queries: LeaderQueryHandler, transport: PeerTransport, now: MonotonicTime
    ) {
        self.membership = membership
        self.links = links
        self.electionTimeout = electionTimeout
        self.logger = logger
        self.queries = queries
        self.transport = transport
        due = now
    }

    func tick(now: MonotonicTime) {
        let progress = links.engine.progress
        guard links.status.engineStatus.leader == membership.localID,
            let own = progress[membership.localID]
        else { return marks.removeAll() }
        marks.append(own)
        if marks.count <= marksMax { return }
        let mark = marks.removeFirst()
        let candidates = membership.members.filter { $0.becomesVoter && $0.isStarted }
        guard !isAsking, now >= due,
            let next = candidates.first(where: { progress[$0.id].map { $0 >= mark } ?? false })
        else { return }
        due = now + Self.pause
        if let refusal = refusal(of: next, progress, now) { return note(refusal, next) }
        isAsking = true
        queries.handle(.promote(next.id)) { [weak self] answer in self?.promoted(next, answer) }
    }

    /// Refuses promotions that would cost the quorum, whatever --strict-reconfig-check says.
    private func refusal(
        of candidate: ClusterMember, _ progress: [MemberID: LogIndex], _ now: MonotonicTime
    ) -> LeaderAnswer.Failure? {
        let heard = transport.lastHeard.filter {
            now - $0.value < electionTimeout
        }
        return MembershipGuard(
            members: membership.members, local: membership.localID,
            rules: MembershipRules(isStrict: true, learnersMax: 0),
            active: links.engine.activePeers.filter { heard[$0.key] != nil }, now: now
        ).refusalOfPromoting(candidate.id, progress: progress)
    }

    private func promoted(_ candidate: ClusterMember, _ answer: LeaderAnswer) {
        isAsking = false
        if case .failed(let failure) = answer { return note(failure, candidate) }
        refusals[candidate.id] = nil
        logger.info(
            "a member that was added as a learner keeps up and is a voter now",
            metadata: ["member": "\(candidate.id.hex)", "name": "\(candidate.name)"])
    }

    /// Logs each reason once, because the promotion is tried again every second.
    private func note(_ failure: LeaderAnswer.Failure, _ candidate: ClusterMember) {
        let reason = GRPCStatus(leader: failure).message
        if refusals.updateValue(reason, forKey: candidate.id) == reason { return }
        logger.info(
            "a member that was added as a learner is no voter yet",
            metadata: ["member": "\(candidate.id.hex)", "name": "\(candidate.name)", "reason": "\(reason)"])
    }
}
