import Logging
import Pacing
import Raft
import Recovery
import Store
import Time

/// Gives free space of the database back, and ends the alarm NOSPACE (--reclaim-space).
///
/// A member first says that it reclaims, and then asks the others whether they do. So of two that begin
/// together at least one sees the other, and tries again after a random time.
struct Reclaiming {
    private enum Stage: Equatable {
        case resting(until: MonotonicTime)
        /// A round of probes is under way.
        case asking(claims: Bool)
        case copying
    }

    private var stage: Stage
    private var verdict = DatabaseSpace.Verdict.keep
    private var lastSample: (time: MonotonicTime, inUse: PlainSize)?
    private var nextCopy: MonotonicTime
    private var random: SeededGenerator
    private let logger: Logger

    private static let sampleInterval = Duration.milliseconds(500)
    private static let pauseAfterSuccess = Duration.seconds(10)
    private static let pauseAfterFailure = Duration.seconds(600)

    init(seed: UInt64, logger: Logger, at now: MonotonicTime) {
        (stage, nextCopy, random, self.logger) = (
            .resting(until: now), now, SeededGenerator(seed: seed), logger
        )
    }

    /// What the member tells its peers.
    var isClaimed: Bool { stage == .asking(claims: true) || stage == .copying }

    mutating func sample(_ space: DatabaseSpace, at now: MonotonicTime) {
        if let last = lastSample {
            guard now - last.time >= Self.sampleInterval else { return }
            let found = space.verdict(growth: space.inUse - last.inUse, in: now - last.time)
            if found == .diskFull, verdict != found, !isClaimed {
                logger.warning(
                    "space is not reclaimed, because the disk has no room for a copy of the database")
            }
            verdict = found
        }
        lastSample = (now, space.inUse)
    }

    func needsReports(_ state: MemberState, at now: MonotonicTime) -> Bool {
        guard case .resting(let end) = stage, now >= end, state.leader != nil else { return false }
        return claims(state, at: now) || !needlessAlarms(state).isEmpty
    }

    /// Has to be called when a round of probes of all members begins.
    mutating func beginRound(_ state: MemberState, at now: MonotonicTime) {
        if needsReports(state, at: now) { stage = .asking(claims: claims(state, at: now)) }
    }

    mutating func endRound(
        _ reports: PeerReports, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        guard case .asking(let claims) = stage else { return }
        let peers = state.others.filter(\.isStarted).map { (id: $0.id, report: reports[$0.peerURLs]) }
        // An etcd never says that it has room, so its alarm stays.
        for alarm in needlessAlarms(state) where peers.allSatisfy({ $0.report.running?.hasRoom == true }) {
            logger.info(
                "every member is well below its quota, so NOSPACE is disarmed",
                metadata: ["member-id": "\(alarm.member.hex)"])
            actions.append(.disarm(alarm))
        }
        let isTaken = peers.contains {
            $1.running?.isReclaiming == true || ($1.isSilent && state.connected.contains($0))
        }
        guard claims, !isTaken else { return rest(at: now) }
        stage = .copying
        actions.append(.defragment)
    }

    mutating func defragmented(succeeded: Bool, at now: MonotonicTime) {
        nextCopy = now + (succeeded ? Self.pauseAfterSuccess : Self.pauseAfterFailure)
        rest(at: now)
    }

    /// No reader is hurried for work that can wait.
    private func claims(_ state: MemberState, at now: MonotonicTime) -> Bool {
        now >= nextCopy && verdict == .reclaim && !state.isCompactionHeldBack
    }

    private func needlessAlarms(_ state: MemberState) -> [AlarmRecord] {
        state.space.hasRoom ? state.alarms.filter { $0.kind == .noSpace } : []
    }

    private mutating func rest(at now: MonotonicTime) {
        stage = .resting(until: now + .milliseconds(Int.random(in: 500...1500, using: &random)))
    }
}
