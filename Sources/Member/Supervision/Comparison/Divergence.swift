import Logging
import Pacing
import Raft
import Store
import Telemetry
import Time

/// Finds the members that have diverged from this one while etcd is in the cluster, and says which to replace
/// (docs/protocol/peers.md). If that is this member, it stops serving.
///
/// It runs on followers too, because etcd may lead. It raises no alarm: that would stop all writes, and some
/// releases of etcd diverge under an alarm.
struct Divergence {
    private(set) var toReplace: [MemberID: ReplacementReason] = [:]
    private(set) var hasDiverged = false

    private var schedules: [MemberID: ComparisonSchedule] = [:]
    private var doubt = ComparisonSchedule.Doubt()
    private var rota = HashRota()
    private var lastEtcd: MonotonicTime?
    /// The members that have run etcd since the start of this one, and so have its results.
    private var etcdMembers: Set<MemberID> = []
    private let logger: Logger

    /// For how long members are still compared after the last etcd, from which one may have its state.
    private static let aftermath: Duration = .seconds(600)
    private static let advice =
        "move the leadership to a member that stays, remove this one, and add it again with an empty data "
        + "directory; `etcdctl doctor` prints the commands"

    init(logger: Logger) { self.logger = logger }

    /// Returns the comparisons to begin now. `compared` has to be called for each of them.
    mutating func tick(
        _ state: MemberState, at now: MonotonicTime, into actions: inout [Supervisor.Action]
    ) -> [Comparison] {
        let compatibility = state.compatibility
        if compatibility.meetsEtcd || compatibility.hasEtcd && lastEtcd == nil { lastEtcd = now }
        guard let lastEtcd, now - lastEtcd < Self.aftermath || !toReplace.isEmpty else { return [] }
        if state.doubtCount > doubt.count {
            doubt = .init(
                count: state.doubtCount, intrusion: state.intrusion, revision: state.revisions.keys, time: now
            )
        }
        schedules = schedules.filter { id, _ in state.members.contains { $0.id == id } }
        if let id = rota.due(state, at: now) { schedules[id]?.isHashDue = true }
        var due: [Comparison] = []
        for peer in state.others where state.leader != nil {
            guard let program = state.program(of: peer.id) else { continue }
            if program.isEtcd { etcdMembers.insert(peer.id) }
            let megabytes = program.tellsHash ? Int64(state.space.inUse.bytes >> 20) : 0
            var schedule = schedules[peer.id] ?? ComparisonSchedule(at: now)
            if schedule.begin(at: now, doubt, megabytes: megabytes, isEtcd: program.isEtcd) {
                due.append(Comparison(stateOf: peer, program, state, sparesHash: schedule.sparesHash))
            }
            schedules[peer.id] = schedule
        }
        // As the leader it would spread its state by snapshots, and end leases by it.
        if toReplace[state.localID] != nil, state.leads { actions.append(.handOver(among: heirs(state))) }
        judge(state, compatibility)
        return due
    }

    mutating func compared(_ id: MemberID, _ result: Comparison.Result, at now: MonotonicTime) {
        schedules[id]?.end(result, at: now)
        guard case .different = result, schedules[id]?.isSuspect == true else { return }
        for other in schedules.keys { schedules[other]?.isWanted = true }
    }

    private func heirs(_ state: MemberState) -> [MemberID] {
        state.others.map(\.id).filter { schedules[$0]?.difference != nil }
    }

    private mutating func judge(_ state: MemberState, _ compatibility: Compatibility) {
        let size = state.members.count
        let isOpen = schedules.contains { ($1.isSuspect || $1.isWanted) && state.program(of: $0) != nil }
        if isOpen, 2 * schedules.count(where: { $1.difference != nil }) <= size { return }
        var verdict = Self.verdict(schedules, local: state.localID, size: size, etcd: etcdMembers)
        setDiverged(verdict[state.localID] != nil)
        // Its clients must not see a second history, but the rights that a user has taken must not stay.
        let intruded = schedules.filter {
            etcdMembers.contains($0) && $1.difference?.followsIntrusion == true
        }
        if !intruded.isEmpty {
            verdict = schedules.compactMapValues(\.difference).mapValues { _ in .intruded }
        }
        for member in state.members where compatibility.isMistaken(member) {
            verdict[member.id] = .updatedLearner
        }
        if verdict != toReplace { log(verdict, state.members) }
        toReplace = verdict
    }

    private mutating func setDiverged(_ hasDiverged: Bool) {
        guard hasDiverged != self.hasDiverged else { return }
        self.hasDiverged = hasDiverged
        guard hasDiverged else { return logger.info("this member serves clients again") }
        logger.error(
            "this member holds other data than the cluster, and stops serving clients",
            metadata: ["next": "run `etcdctl doctor`, which names the members to replace"])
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

    private func log(_ verdict: [MemberID: ReplacementReason], _ members: [ClusterMember]) {
        for member in members {
            guard let reason = verdict[member.id], toReplace[member.id] != reason else { continue }
            var fields: Logger.Metadata = [
                "member": "\(member.id.hex)", "name": "\(member.name)", "reason": "it \(reason.text)",
                "next": "\(Self.advice)",
            ]
            if let difference = schedules[member.id]?.difference
                ?? schedules.values.compactMap(\.difference).first
            {
                fields["difference"] = "\(difference.what), at revision \(difference.revision) or before"
            }
            logger.error("a member has to be replaced", metadata: fields)
        }
        if verdict.isEmpty { logger.info("no member has to be replaced any more") }
    }
}
