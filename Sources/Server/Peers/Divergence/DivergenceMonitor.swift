import Logging
import MVCC
import Net
import Raft
import Services
import Store
import Telemetry

/// Finds members whose state has parted from this one's while etcd is in the cluster, and says in the log and
/// in a metric which to replace (docs/protocol/peers.md). Belongs to the peers thread.
///
/// It runs on followers too, because etcd may lead. It raises no alarm: that would stop all writes, and some
/// releases of etcd part under an alarm.
final class DivergenceMonitor {
    private let store: MemberStore
    private let engine: any Engine
    private let telemetry: MemberTelemetry
    private let comparison: MemberComparison
    private var schedules: [MemberID: ComparisonSchedule] = [:]
    private var doubt = ComparisonSchedule.Doubt()
    private var lastEtcd: MonotonicTime?
    private var told: [MemberID: ReplacementReason] = [:]
    private var unreadable: Set<MemberID> = []

    /// For how long members are still compared after the last etcd, from which one may have its state.
    private static let aftermath: Duration = .seconds(600)
    private static let advice =
        "move the leadership to a member that stays, remove this one, and add it again with an empty data "
        + "directory; `etcdctl doctor` prints the commands"

    init(
        _ store: MemberStore, engine: any Engine, _ telemetry: MemberTelemetry, _ comparison: MemberComparison
    ) {
        self.store = store
        self.engine = engine
        self.telemetry = telemetry
        self.comparison = comparison
        comparison.usersUnknown = { [weak self] member in
            guard self?.unreadable.insert(member.id).inserted == true else { return }
            telemetry.logger.warning(
                "users and roles are not compared with a member: /metrics of its client URLs cannot be read",
                metadata: ["member": "\(member.id.hex)", "name": "\(member.name)"])
        }
    }

    func tick(now: MonotonicTime) {
        let programs = engine.peerPrograms
        let compatibility = Compatibility(store.membership, programs: programs)
        if compatibility.meetsEtcd || compatibility.hasEtcd && lastEtcd == nil { lastEtcd = now }
        guard let lastEtcd, now - lastEtcd < Self.aftermath || !told.isEmpty else { return }
        let count = store.doubtfulEntries.count
        if count > doubt.count {
            doubt = .init(count: count, revision: store.keyspace.currentRevision, time: now)
        }
        let members = store.membership.members
        schedules = schedules.filter { id, _ in members.contains { $0.id == id } }
        for other in members where engine.status.leader != nil {
            guard let program = programs[other.id] ?? nil else { continue }
            var schedule = schedules[other.id] ?? ComparisonSchedule(at: now)
            let isDue = schedule.begin(at: now, doubt, megabytes: engine.backendSize.inUse >> 20)
            schedules[other.id] = schedule
            guard isDue else { continue }
            comparison.compare(other, program, turn: schedule.turn) { [weak self] result in
                self?.compared(other.id, result)
            }
        }
        let isOpen = schedules.contains { ($1.isSuspect || $1.isWanted) && (programs[$0] ?? nil) != nil }
        if isOpen, !schedules.values.contains(where: { $0.difference?.isExplained == true }) { return }
        var verdict = Self.verdict(schedules, local: store.membership.localID, size: members.count)
        for member in members where compatibility.isMistaken(member) { verdict[member.id] = .updatedLearner }
        if verdict != told { tell(verdict, members) }
    }

    private func compared(_ id: MemberID, _ result: MemberComparison.Result) {
        schedules[id]?.end(result, at: .now())
        guard case .different = result, schedules[id]?.isSuspect == true else { return }
        for other in schedules.keys { schedules[other]?.isWanted = true }
    }

    /// The members to replace. The result of this server is kept even against a majority, but only where a
    /// doubtful entry explains the difference: otherwise this member's disk may be at fault.
    static func verdict(
        _ schedules: [MemberID: ComparisonSchedule], local: MemberID, size: Int
    ) -> [MemberID: ReplacementReason] {
        func all(_ ids: [MemberID], _ reason: ReplacementReason) -> [MemberID: ReplacementReason] {
            Dictionary(uniqueKeysWithValues: ids.map { ($0, reason) })
        }
        let differing = schedules.compactMapValues(\.difference)
        let (theirs, ours) = (Array(differing.keys), [local] + schedules.filter(\.value.agrees).keys)
        if differing.values.contains(where: \.isExplained) { return all(theirs, .misapplied) }
        if 2 * theirs.count > size { return all(ours, .minority) }
        return all(theirs, 2 * ours.count > size ? .minority : .undecided)
    }

    private func tell(_ verdict: [MemberID: ReplacementReason], _ members: [ClusterMember]) {
        let metric = telemetry.metrics.member.toReplace
        metric.removeAll()
        for member in members {
            guard let reason = verdict[member.id] else { continue }
            metric.with(member.id.hex, reason.rawValue).set(1)
            if told[member.id] == reason { continue }
            var fields: Logger.Metadata = [
                "member": "\(member.id.hex)", "name": "\(member.name)", "reason": "it \(reason.text)",
                "next": "\(Self.advice)",
            ]
            if let difference = schedules[member.id]?.difference {
                fields["difference"] = "\(difference.what), at revision \(difference.revision) or before"
            }
            telemetry.logger.error("a member has to be replaced", metadata: fields)
        }
        if verdict.isEmpty { telemetry.logger.info("no member has to be replaced any more") }
        told = verdict
    }
}
