import DaemonConfiguration
import Logging
import MemberCore
import Net
import Raft
import Services
import Store
import TLS

/// Delays the stop of a member until the others have a quorum without it (--shutdown-quorum-timeout). The
/// member serves meanwhile. Runs on the main thread, after SIGTERM.
///
/// A supervisor may stop several members at once, so each announces `going` and then asks a second time. Of
/// two members that go together, at least one sees the announcement of the other, and waits again.
struct Departure {
    let configuration: ServerConfiguration
    let membership: Membership
    let links: MemberLinks
    let ending: Ending
    let security: TLSIdentity?
    let logger: Logger

    /// The signals for several members arrive within this time, so that the first to go knows of all.
    private static let gatheringTime = Duration.seconds(2)
    /// The limit of a wait that no returning member can end. A kubelet takes up to 90 seconds to update a
    /// members file, after which this member may be removed.
    private static let vainWaitMax = Duration.seconds(120)
    /// After so many election timeouts without a leader there is no quorum to keep.
    private static let leaderlessTimeouts = 10

    /// Returns when the member may stop.
    func wait() {
        let timeout = configuration.cluster.shutdownQuorumTimeout
        guard timeout > .zero, plan != nil else { return }
        let began = MonotonicTime.now()
        announce(.waiting)
        Thread.pause(for: min(Self.gatheringTime, timeout))
        var (lastLeader, lastHope) = (began, began)
        var logged: String?
        while let plan {
            guard case .needed(let awaited, let isHopeful) = attempt(plan) else { break }
            let now = MonotonicTime.now()
            if links.status.engineStatus.leader != nil { lastLeader = now }
            if isHopeful { lastHope = now }
            if now - lastLeader > configuration.consensus.electionTimeout * Self.leaderlessTimeouts { break }
            if now - began > timeout || now - lastHope > Self.vainWaitMax {
                logger.warning("stopping although the quorum needs this member")
                break
            }
            if logged != awaited {
                logged = awaited
                logger.warning(
                    "not stopping yet, because the quorum needs this member",
                    metadata: ["waiting-for": "\(awaited)"])
            }
            Thread.pause(for: Supervisor.probeInterval)
        }
        announce(.going)
    }

    /// Nil if the quorum does not depend on this member.
    private var plan: DeparturePlan? {
        if ending.isRemoved || links.status.standing.healing != nil { return nil }
        return DeparturePlan(members: membership.members, localID: membership.localID)
    }

    private func attempt(_ plan: DeparturePlan) -> DeparturePlan.Verdict {
        let reports = ask(plan.urls)
        // Only a member that stays reads a new members file, and can remove this one.
        if links.status.engineStatus.leader == membership.localID, let heir = plan.heir(reports) {
            links.engine.transferLeadership(to: heir)
        }
        var verdict = plan.verdict(reports)
        guard verdict == .spare else { return verdict }
        announce(.going)
        verdict = plan.verdict(ask(plan.urls))
        if verdict != .spare { announce(.waiting) }
        return verdict
    }

    private func announce(_ stage: PeerReport.Departure) { links.status.departure = stage }

    private func ask(_ urls: [String]) -> PeerReports {
        let time = PeerReport.timeout + configuration.latencyAllowance * 2
        return PeerReports(PeerReport.ask(urls, .confirmation, security: security, within: time))
    }
}
