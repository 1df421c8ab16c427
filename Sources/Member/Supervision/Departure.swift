import Invariants
import Logging
import Raft
import Recovery
import Time

/// Delays the stop of a member until the others have a quorum without it (--shutdown-quorum-timeout). The
/// member serves meanwhile.
///
/// Several members may be told to stop at once, so each announces `going` and then probes a second time. Of
/// two members that go together, at least one sees the announcement of the other, and waits again.
///
/// If all are told to stop and none can be spared, the lowest name goes alone, and the others await its
/// return. In a StatefulSet that shrinks they never start again, and it needs their votes to remove them.
struct Departure {
    private enum Stage {
        /// The signals for other members may still be on their way.
        case gathering
        case waiting
        /// The last round has found the member spare, and the next one has to confirm that.
        case going
        case granted
    }

    /// For whom the member waits. Nil unless the last round has found that the quorum needs it.
    private(set) var awaited: String?

    private var stage = Stage.gathering
    private let settings: Supervisor.Settings
    private let logger: Logger
    private let began: MonotonicTime
    private var lastLeader: MonotonicTime
    /// When a returning member could last have ended the wait.
    private var lastHope: MonotonicTime
    /// Until then the lowest name may bring the quorum back, so the lack of a leader does not end the wait.
    private var returnDeadline: MonotonicTime

    private static let gatheringTime = Duration.seconds(2)
    /// The limit of a wait that no returning member can end. A kubelet takes up to 90 seconds to update a
    /// members file, after which this member may be removed.
    private static let vainWaitMax = Duration.seconds(120)
    /// After so many election timeouts without a leader there is no quorum to keep.
    private static let leaderlessTimeouts = 10

    init(_ settings: Supervisor.Settings, logger: Logger, at now: MonotonicTime) {
        (self.settings, self.logger) = (settings, logger)
        (began, lastLeader, lastHope, returnDeadline) = (now, now, now, now)
    }

    /// What the member tells its peers.
    var announcement: PeerReport.Departure { stage == .going || stage == .granted ? .going : .waiting }
    var needsReports: Bool { stage == .waiting || stage == .going }

    mutating func tick(_ state: MemberState, at now: MonotonicTime, into actions: inout [Supervisor.Action]) {
        guard stage != .granted else { return }
        if state.leader != nil { lastLeader = now }
        let isLeaderless = now - lastLeader > settings.electionTimeout * Self.leaderlessTimeouts
        let hasNoQuorumToKeep = isLeaderless && now > returnDeadline
        if hasNoQuorumToKeep || plan(state) == nil { return grant(into: &actions) }
        if stage == .gathering, now - began >= min(Self.gatheringTime, settings.stopTimeout) {
            stage = .waiting
        }
    }

    /// Judges a round that has begun while `needsReports` was true.
    mutating func endRound(
        _ reports: PeerReports, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        invariant(stage != .gathering, "A stop is judged before the other members can know of it.")
        guard stage != .granted, let plan = plan(state) else { return }
        // Only a member that stays reads a new members file, and can remove this one.
        let heirs = plan.heirs(reports)
        if state.leads, !heirs.isEmpty { actions.append(.handOver(among: heirs)) }
        switch plan.verdict(reports) {
        case .spare where stage == .going: grant(into: &actions)
        case .spare: (stage, awaited) = (.going, nil)
        case .needed(let peers, let isHopeful):
            (stage, awaited) = (.waiting, peers)
            if isHopeful { lastHope = now }
            if plan.yieldsToLowestName(reports) { (lastHope, returnDeadline) = (now, now + Self.vainWaitMax) }
            guard now - began > settings.stopTimeout || now - lastHope > Self.vainWaitMax else { return }
            logger.warning("stopping although the quorum needs this member")
            grant(into: &actions)
        }
    }

    /// Nil if the quorum does not depend on this member.
    private func plan(_ state: MemberState) -> DeparturePlan? {
        state.healing == nil ? DeparturePlan(members: state.members, localID: state.localID) : nil
    }

    private mutating func grant(into actions: inout [Supervisor.Action]) {
        (stage, awaited) = (.granted, nil)
        actions.append(.stop)
    }
}
