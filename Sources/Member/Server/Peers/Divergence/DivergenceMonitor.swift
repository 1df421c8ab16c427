import Logging
import MVCC
import MemberCore
import Net
import Raft
import Services
import Store
import Telemetry

/// Finds members whose state has parted from this one's while etcd is in the cluster, and says in the log and
/// in a metric which to replace (docs/protocol/peers.md). If that is this member, it stops serving. Belongs
/// to the peers thread.
///
/// It runs on followers too, because etcd may lead. It raises no alarm: that would stop all writes, and some
/// releases of etcd part under an alarm.
final class DivergenceMonitor {
    private let store: MemberStore
    private let engine: any Engine
    private let status: MemberStatus
    private let telemetry: MemberTelemetry
    private let comparison: MemberComparison
    private var schedules: [MemberID: ComparisonSchedule] = [:]
    private var doubt = ComparisonSchedule.Doubt()
    private var lastEtcd: MonotonicTime?
    /// The members that have run etcd since the start of this one, and so have its results.
    private var etcdMembers: Set<MemberID> = []
    private var told: [MemberID: ReplacementReason] = [:]
    private var warnings: [MemberID: Set<String>] = [:]

    /// For how long members are still compared after the last etcd, from which one may have its state.
    private static let aftermath: Duration = .seconds(600)
    private static let advice =
        "move the leadership to a member that stays, remove this one, and add it again with an empty data "
        + "directory; `etcdctl doctor` prints the commands"

    init(
        _ store: MemberStore, _ links: MemberLinks, _ telemetry: MemberTelemetry,
        _ comparison: MemberComparison
    ) {
        self.store = store
        engine = links.engine
        status = links.status
        self.telemetry = telemetry
        self.comparison = comparison
        comparison.warn = { [weak self] member, text in
            guard self?.warnings[member.id, default: []].insert(text).inserted == true else { return }
            telemetry.logger.warning(
                "\(text)", metadata: ["member": "\(member.id.hex)", "name": "\(member.name)"])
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
            if program.isEtcd { etcdMembers.insert(other.id) }
            var schedule = schedules[other.id] ?? ComparisonSchedule(at: now)
            let hashed = program.tellsHash ? engine.backendSize.inUse : 0
            let isDue = schedule.begin(at: now, doubt, megabytes: hashed >> 20)
            schedules[other.id] = schedule
            guard isDue else { continue }
            comparison.compare(other, program, turn: schedule.turn) { [weak self] result in
                self?.compared(other.id, result)
            }
        }
        if status.hasDiverged { leaveLeadership(among: members) }
        let isOpen = schedules.contains { ($1.isSuspect || $1.isWanted) && (programs[$0] ?? nil) != nil }
        if isOpen, 2 * schedules.count(where: { $1.difference != nil }) <= members.count { return }
        var verdict = Self.verdict(
            schedules, local: store.membership.localID, size: members.count, etcd: etcdMembers)
        setDiverged(verdict[store.membership.localID] != nil)
        for member in members where compatibility.isMistaken(member) { verdict[member.id] = .updatedLearner }
        if verdict != told { tell(verdict, members) }
    }

    private func setDiverged(_ hasDiverged: Bool) {
        guard hasDiverged != status.hasDiverged else { return }
        status.hasDiverged = hasDiverged
        guard hasDiverged else { return telemetry.logger.info("this member serves clients again") }
        telemetry.logger.error(
            "this member holds other data than the cluster, and stops serving clients",
            metadata: ["next": "\(Self.advice)"])
    }

    /// As the leader it would spread its state by snapshots, and end leases by it.
    private func leaveLeadership(among members: [ClusterMember]) {
        guard engine.status.leader == store.membership.localID else { return }
        let active = engine.activePeers
        let heir = members.first {
            !$0.isLearner && active[$0.id] != nil && schedules[$0.id]?.difference != nil
        }
        if let heir { engine.transferLeadership(to: heir.id) }
    }

    private func compared(_ id: MemberID, _ result: MemberComparison.Result) {
        schedules[id]?.end(result, at: .now())
        guard case .different = result, schedules[id]?.isSuspect == true else { return }
        for other in schedules.keys { schedules[other]?.isWanted = true }
    }

    /// The members to replace. Clients must see one history, and a member of `etcd` never stops serving. So
    /// the side of this member stays against one only if it is the larger, whoever has applied an entry
    /// rightly.
    static func verdict(
        _ schedules: [MemberID: ComparisonSchedule], local: MemberID, size: Int, etcd: Set<MemberID> = []
    ) -> [MemberID: ReplacementReason] {
        func all(_ ids: [MemberID], _ reason: ReplacementReason) -> [MemberID: ReplacementReason] {
            Dictionary(uniqueKeysWithValues: ids.map { ($0, reason) })
        }
        let differing = schedules.compactMapValues(\.difference)
        let (theirs, ours) = (Array(differing.keys), [local] + schedules.filter(\.value.agrees).keys)
        if 2 * theirs.count > size { return all(ours, .minority) }
        if theirs.count >= ours.count, !etcd.isDisjoint(with: theirs) { return all(ours, .undecided) }
        if differing.values.contains(where: \.isExplained) { return all(theirs, .misapplied) }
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
            if let difference = schedules[member.id]?.difference
                ?? schedules.values.compactMap(\.difference).first
            {
                fields["difference"] = "\(difference.what), at revision \(difference.revision) or before"
            }
            telemetry.logger.error("a member has to be replaced", metadata: fields)
        }
        if verdict.isEmpty { telemetry.logger.info("no member has to be replaced any more") }
        told = verdict
    }
}
