import EtcdAPI
import Logging
import MVCC
import MemberCore
import Net
import Peers
import Raft
import Services
import Store
import Synchronization
import Wire

/// Gives free space of the database back, and ends the alarm NOSPACE (--reclaim-space). Belongs to the peers
/// thread.
///
/// A member first says that it reclaims, and then asks the others whether they do. So of two that begin
/// together at least one sees the other, and tries again after a random time.
final class Reclaimer {
    private let tools: UpkeepTools
    private var isBusy = false
    private var askDue = MonotonicTime.now()
    private var reclaimDue = MonotonicTime.now()
    /// The id under which the flush thread answers.
    private var request: UInt64?

    private static let pauseAfterSuccess = Duration.seconds(10)
    private static let pauseAfterFailure = Duration.seconds(600)

    init(_ tools: UpkeepTools) { self.tools = tools }

    func tick(now: MonotonicTime) {
        guard !isBusy, now >= askDue, tools.links.status.engineStatus.leader != nil else { return }
        // No reader is hurried for work that can wait.
        let claims =
            now >= reclaimDue && tools.upkeep.isReclaimDue && !tools.store.keyspace.isCompactionHeldBack
        let alarms = tools.upkeep.policy.hasRoom ? tools.store.alarms.list(.noSpace) : []
        guard claims || !alarms.isEmpty else { return }
        isBusy = true
        tools.upkeep.isReclaiming.store(claims, ordering: .relaxed)
        let membership = tools.store.membership
        let others = membership.members.filter { $0.id != membership.localID && $0.isStarted }
        tools.client.reports(of: others.flatMap(\.peerURLs)) { [self] byURL in
            let reports = others.map { (id: $0.id, report: PeerReports(byURL)[$0.peerURLs]) }
            // An etcd never says that it has room, so its alarm stays.
            if reports.allSatisfy({ $0.report.running?.hasRoom == true }) { alarms.forEach(disarm) }
            let active = tools.links.engine.activePeers
            let isTaken = reports.contains {
                $1.running?.isReclaiming == true || ($1.isSilent && active[$0] != nil)
            }
            guard claims, !isTaken else { return rest() }
            let id = tools.queries.drawID()
            request = id
            tools.links.engine.perform(id, .defragment)
        }
    }

    /// Has to be called when a maintenance operation that this thread has requested is finished.
    func performed(_ id: UInt64, _ result: MaintenanceResult) {
        guard id == request else { return }
        let pause = if case .defragmented = result { Self.pauseAfterSuccess } else { Self.pauseAfterFailure }
        reclaimDue = .now() + pause
        rest()
    }

    private func rest() {
        tools.upkeep.isReclaiming.store(false, ordering: .relaxed)
        (isBusy, request) = (false, nil)
        askDue = .now() + Upkeep.interval * Double.random(in: 1...3)
    }

    private func disarm(_ alarm: AlarmRecord) {
        tools.logger.info(
            "every member is well below its quota, so NOSPACE is disarmed",
            metadata: ["member-id": "\(alarm.member.hex)"])
        tools.queries.propose(.alarm, alarm.deactivation)
    }
}

/// What the `Reclaimer` and the `SupervisorDriver` use of their member and of the peers thread.
struct UpkeepTools {
    let upkeep: Upkeep
    let store: MemberStore
    let links: MemberLinks
    let client: PeerClient
    let queries: LeaderQueryHandler
    let logger: Logger
}
