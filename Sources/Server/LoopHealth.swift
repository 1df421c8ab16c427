import MemberCore
import Raft
import Services
import Store
import Wire

/// The state of the member as the health pages of one event loop need it.
final class LoopHealth: HealthSource {
    private let membership: Membership
    private let status: MemberStatus
    private let alarms: Alarms
    private let probe: HealthProbe
    private let healing: HealingProgress?

    init(
        membership: Membership, status: MemberStatus, alarms: Alarms, probe: HealthProbe,
        healing: HealingProgress?
    ) {
        self.membership = membership
        self.status = status
        self.alarms = alarms
        self.probe = probe
        self.healing = healing
    }

    var isLeaderKnown: Bool { status.engineStatus.leader != nil }
    var isLearner: Bool { membership.isLocalLearner }
    var versions: String { membership.versionsJSON }

    var raisedAlarms: [HealthAlarm] {
        alarms.list().map { alarm in
            switch alarm.kind {
            case .noSpace: .noSpace
            case .corrupt: .corrupt
            }
        }
    }

    var raftStatus: String {
        let now = status.engineStatus
        return JSONWriter.object { json in
            json.text("id", membership.localID.hex)
            json.number("term", now.term.rawValue)
            json.number("commit", now.committed.rawValue)
            json.text("lead", now.leader?.hex ?? "0")
            json.text("raftState", now.leader == membership.localID ? "StateLeader" : "StateFollower")
            json.number("applied", now.applied.rawValue)
        }.string
    }

    func readSerializable() -> String? { probe.readSerializable() }

    func readLinearizable(_ completion: @escaping (String?) -> Void) {
        if healing?.isUnderWay == true { return completion("member is healing from damage") }
        if status.hasDiverged { return completion("member holds other data than the cluster") }
        probe.readLinearizable(completion)
    }
}
