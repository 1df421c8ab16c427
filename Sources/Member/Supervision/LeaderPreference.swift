import Logging
import Raft
import Recovery
import Store
import Time

/// Moves the leadership to the healthy voter with the highest --leader-priority.
///
/// That voter asks the leader for a transfer. So a cluster without priorities sends nothing, and the leader
/// may run etcd. A voter is healthy and caught up when it has reached a ReadIndex within each of ten election
/// timeouts in a row.
///
/// A member that has lost the leadership, was handed it or has asked for it *pins* the leader for some
/// minutes, in which nobody asks. So a stall, a stop and `move-leader` hold, and nothing flaps. `Probations`
/// do the same for a voter that keeps crashing.
struct LeaderPreference {
    private let settings: Supervisor.Settings
    private let logger: Logger
    private var pinnedUntil: MonotonicTime
    private var lastSeen: (leader: MemberID?, handoverCount: Int) = (nil, 0)
    private var reads: Recurrence
    private var isReading = false
    /// The ReadIndexes in a row that were reached in time under the present leader.
    private var streak = 0
    private(set) var needsReports = false
    private(set) var probations = Probations()

    private static let streakMin = 10
    static let pinTime = Duration.seconds(180)

    init(_ settings: Supervisor.Settings, logger: Logger, at now: MonotonicTime) {
        (self.settings, self.logger, pinnedUntil) = (settings, logger, now)
        reads = Recurrence(every: settings.electionTimeout)
    }

    /// A handover counts at once, because a peer may ask before the next tick.
    func pinsLeader(_ state: MemberState, at now: MonotonicTime) -> Bool {
        now < pinnedUntil || state.handoverCount != lastSeen.handoverCount
    }

    /// A voter that lags tells no priority, so that it does not keep the next best from leading.
    func toldPriority(_ state: MemberState) -> UInt {
        state.leads || lastSeen.leader == state.localID || streak > 0 ? settings.leaderPriority : 0
    }

    /// `isServing` is false while the member starts, heals or stops.
    mutating func tick(
        _ state: MemberState, isServing: Bool, at now: MonotonicTime, into actions: inout [Supervisor.Action]
    ) {
        probations.tick(state, at: now)
        let hasLostLeadership = lastSeen.leader == state.localID && !state.leads
        if hasLostLeadership || state.handoverCount != lastSeen.handoverCount {
            pinnedUntil = now + Self.pinTime
        }
        let isCandidate = settings.leaderPriority > 0 && isServing && state.leadingPeer != nil
        if !isCandidate || state.leader != lastSeen.leader { endStreak() }
        lastSeen = (state.leader, state.handoverCount)
        guard reads.isDue(at: now, while: isCandidate) else { return }
        if isReading { return endStreak() }
        isReading = true
        actions.append(.ask(Question(subject: .readIndex, peer: nil, trigger: nil, place: nil)))
    }

    mutating func take(_ response: Question.Response?) {
        isReading = false
        guard case .caughtUp = response else { return endStreak() }
        streak += 1
        if streak.isMultiple(of: Self.streakMin) { needsReports = true }
    }

    mutating func endRound(
        _ reports: PeerReports, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        guard exchange(&needsReports, with: false), !pinsLeader(state, at: now),
            let leader = state.leadingPeer, leader.id == lastSeen.leader,
            !state.others.contains(where: { reports[$0.peerURLs].running?.pinsLeader == true }),
            succession(of: leader, reports, state)?.successor(for: .preference) == state.localID
        else { return }
        logger.info(
            "asking for the leadership, because this member has a higher --leader-priority",
            metadata: ["leader": "\(leader.id.hex)"])
        pinnedUntil = now + Self.pinTime
        actions.append(.askForLeadership)
    }

    /// Nil if the leader has not responded. etcd does not tell whom it reaches, so that may be all voters.
    private func succession(of leader: ClusterMember, _ reports: PeerReports, _ state: MemberState)
        -> Succession?
    {
        let voters = state.members.filter { !$0.isLearner }
        func remarks(of id: MemberID, priority: UInt, reached: Set<MemberID>?) -> Remarks {
            var remarks = Remarks()
            remarks.priority = UInt64(priority)
            remarks.reach = UInt64(voters.count { $0.id == id || reached?.contains($0.id) != false })
            return remarks
        }
        var told: [MemberID: Remarks] = [:]
        for voter in voters {
            guard let report = reports[voter.peerURLs].running else { continue }
            told[voter.id] = remarks(of: voter.id, priority: report.leaderPriority, reached: report.reached)
        }
        // A stream stays up for seconds behind a new firewall, but the probe has failed.
        let reached = state.connected.intersection(told.keys)
        told[state.localID] = remarks(of: state.localID, priority: settings.leaderPriority, reached: reached)
        guard let leading = told.removeValue(forKey: leader.id) else { return nil }
        for id in reports.running.flatMap(\.onProbation) { told[id]?.isUnfit = true }
        return Succession(leader: leading, candidates: told.map { Succession.Candidate($0.key, $0.value) })
    }

    private mutating func endStreak() { (streak, needsReports) = (0, false) }
}
