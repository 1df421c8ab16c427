import Net
import Raft
import Replication
import RunningMember
import Services
import Store
import Telemetry
import Wire

/// The state of the member as the health pages of one event loop need it.
final class LoopHealth: HealthSource {
    private let membership: Membership
    private let status: MemberStatus
    private let alarms: Alarms
    private let probe: HealthProbe

    private let calls: CallMetrics
    private let loop: EventLoop
    private let loopBells: [Doorbell]
    /// Whether the client ports are open.
    var isServing = false

    /// How long a scrape waits for a busy loop. It then shows the counters that this loop published last.
    private static let counterPatience: Duration = .milliseconds(250)

    init(
        links: MemberLinks, probe: HealthProbe, calls: CallMetrics, loop: EventLoop
    ) {
        membership = links.store.membership
        status = links.status
        alarms = links.store.alarms
        loopBells = links.switchboard.loopBells
        self.calls = calls
        self.loop = loop
        self.probe = probe

    }

    var isLeaderKnown: Bool { status.standing.leader != nil }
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
        let now = status.standing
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
        if let fault = status.health.fault { return completion(fault.text) }
        guard isServing else { return completion("member does not serve clients yet") }
        switch status.health.hungDisk {
        case .wal: completion(HealthProbe.hangingWAL)
        case .database: completion("the disk of the database hangs")
        case nil: probe.readLinearizable(completion)
        }
    }

    func refreshCounters(_ completion: @escaping () -> Void) {
        let scrape = calls.beginScrape()
        for bell in loopBells { bell.ring() }
        awaitCounters(for: scrape, until: loop.now + Self.counterPatience, completion)
    }

    private func awaitCounters(
        for scrape: UInt64, until deadline: MonotonicTime, _ completion: @escaping () -> Void
    ) {
        if calls.isPublished(for: scrape) || loop.now >= deadline { return completion() }
        loop.schedule(after: .milliseconds(1)) { [self] in
            awaitCounters(for: scrape, until: deadline, completion)
        }
    }
}
