import Logging
import MemberCore
import Net
import Raft
import Services
import Store
import Synchronization

/// Ends a healing: compares the state of this member with that of the other voters before it serves. Belongs
/// to the peers thread.
///
/// Raft compares only terms and indexes. Those of a database from an earlier cluster at the same addresses
/// may fit the log of the present one.
final class HealingComparison {
    private let membership: Membership
    private let links: MemberLinks
    private let findings: PeerFindings
    private let comparison: MemberComparison
    private let logger: Logger
    private var results: [MemberComparison.Result] = []
    private var awaited = 0
    private var round = 0
    private var notBefore = MonotonicTime(nanoseconds: 0)
    private var rounds = HealingRounds()

    private static let pause = Duration.seconds(1)

    init(
        _ membership: Membership, _ links: MemberLinks, _ findings: PeerFindings,
        _ comparison: MemberComparison, _ logger: Logger
    ) {
        self.membership = membership
        self.links = links
        self.findings = findings
        self.comparison = comparison
        self.logger = logger
    }

    func tick(now: MonotonicTime) {
        guard let healing = findings.uncompared.withLock({ $0 }), awaited == 0, now >= notBefore else {
            return
        }
        let (standing, members) = (links.status.standing, membership.members)
        guard standing.healing == nil, standing.leader != nil else { return }
        // Where the others are no majority, nothing could tell which side is right.
        guard members.canSpare(membership.localID) else { return pass() }
        let (voters, programs) = (members.filter { !$0.isLearner }, links.engine.peerPrograms)
        let others = voters.compactMap { voter in (programs[voter.id] ?? nil).map { (voter, $0) } }
        (results, awaited, round) = ([], others.count, round + 1)
        comparison.isHealing = true
        if others.isEmpty { judge(voterCount: voters.count, healing) }
        for (other, program) in others {
            comparison.compare(other, program, turn: round) { [self] result in
                results.append(result)
                awaited -= 1
                if awaited == 0 { judge(voterCount: voters.count, healing) }
            }
        }
    }

    private func judge(voterCount: Int, _ healing: Healing) {
        notBefore = .now() + Self.pause
        switch rounds.judge(results, voterCount: voterCount) {
        case .undecided: break
        case .same: pass()
        case .outvoted(let what):
            healing.found(.state(reason: "it differs from a majority of the voters in: \(what)"))
        case .incomparable:
            logger.warning(
                "the state could not be compared with that of another member",
                metadata: ["advice": "run `etcdctl endpoint hashkv --cluster`"])
            pass()
        }
    }

    private func pass() {
        comparison.isHealing = false
        findings.uncompared.withLock { $0 = nil }
    }
}
