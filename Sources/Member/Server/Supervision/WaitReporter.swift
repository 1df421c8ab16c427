import Logging
import Net
import Raft
import Recovery
import RunningMember
import Store
import Supervision
import Telemetry

/// Says when a text that describes a wait is told: when it has changed, at most once a second, and again
/// every half minute.
struct Reminder {
    private var last: (text: String, time: MonotonicTime)?
    private let interval: Duration

    init(every interval: Duration = .seconds(30)) { self.interval = interval }

    var hasTold: Bool { last != nil }

    mutating func isDue(_ text: String) -> Bool {
        let now = MonotonicTime.now()
        if let last, now - last.time < (last.text == text ? interval : .seconds(1)) { return false }
        last = (text, now)
        return true
    }
}

/// Tells what a running member waits for: in the server's log, to systemd, and in the metrics, from which
/// `etcdctl doctor` has it.
struct WaitReporter {
    private let links: MemberLinks
    private let gauges: [Supervisor.Need: Labelled<Gauge>]
    private let silentPeers: Labelled<Gauge>
    private let waitingPeers: Labelled<Gauge>

    private let followsFile: Bool
    private var reminders: [Supervisor.Need: Reminder] = [:]
    private var told: [Supervisor.Need: String] = [:]
    private var toldToReplace: [MemberID: ReplacementReason] = [:]
    private var toldAbsent: [MemberID: PeerReport] = [:]

    init(_ links: MemberLinks, _ registry: MetricsRegistry, followsFile: Bool) {
        (self.links, self.followsFile) = (links, followsFile)
        gauges = [
            .oneCluster: registry.gauges(
                "etcd_server_foreign_peers", "1 while peers of this member serve another cluster.", "peers"),
            .members: registry.gauges(
                "etcd_server_member_change_waiting", "1 while this leader cannot change the members.", "for"),
        ]
        silentPeers = registry.gauges(
            "etcd_server_silent_peers", "1 for a member whose peer URL does not respond.", "member", "reason")
        waitingPeers = registry.gauges(
            "etcd_server_waiting_peers", "1 for a member whose process waits without its data.", "member",
            "reason")
    }

    /// Sets the line that `systemctl status` shows.
    static func tellSystemd(_ line: String) {
        _ = ServiceNotifier.status(line, socket: Daemon.environment("NOTIFY_SOCKET"))
    }

    mutating func report(_ supervisor: Supervisor) {
        report(supervisor.waits, advice: supervisor.advice)
        report(absent: supervisor.absentPeers)
        guard exchange(&toldToReplace, with: supervisor.toReplace) != supervisor.toReplace else { return }
        let metric = links.metrics.member.toReplace
        metric.removeAll()
        for (id, reason) in toldToReplace { metric.with(id.hex, reason.rawValue).set(1) }
    }

    private mutating func report(_ waits: [Supervisor.Need: String], advice: [Supervisor.Need: Advice]) {
        for (need, text) in waits {
            let ends = (need == .healing ? links.logEnds : []).map {
                "\($0.name) at term \($0.last.term.rawValue), index \($0.last.index.rawValue)"
            }.joined(separator: "; ")
            guard reminders[need, default: Reminder()].isDue(text + ends) else { continue }
            var fields: Logger.Metadata = ["waiting-for": "\(text)"]
            if need == .oneCluster { fields["see"] = "docs/operating/troubleshooting.md" }
            if !ends.isEmpty { fields["logs-end"] = "\(ends)" }
            if let advice = ends.isEmpty ? advice[need] : .regainMajority {
                fields["advice"] = "\(advice.text)"
            }
            links.logger.log(
                level: need == .members ? .info : .warning, "\(headline(need))", metadata: fields)
        }
        if waits == told { return }
        told = waits
        for (need, gauge) in gauges {
            gauge.removeAll()
            if let text = waits[need] { gauge.with(text).set(1) }
        }
        let lines = Supervisor.Need.allCases.compactMap { need in
            waits[need].map { "\(headline(need)): \($0)" }
        }
        Self.tellSystemd(lines.joined(separator: ". "))
    }

    private mutating func report(absent: [MemberID: PeerReport]) {
        if absent == toldAbsent { return }
        toldAbsent = absent
        silentPeers.removeAll()
        waitingPeers.removeAll()
        for (id, report) in absent {
            switch report {
            case .silent(let reason): silentPeers.with(id.hex, reason).set(1)
            case .waiting(let waiting): waitingPeers.with(id.hex, waiting.awaited ?? "its peers").set(1)
            case .running, .foreign: break
            }
        }
    }

    private func headline(_ need: Supervisor.Need) -> String {
        switch need {
        case .leader: "the member has no leader, and waits"
        case .healing: "the member is healing"
        case .oneCluster: "peers of this member serve another cluster"
        case .members: followsFile ? "the members differ from --members-file" : "a member is not replaced yet"
        case .quorum: "not stopping yet, because the quorum needs this member"
        }
    }
}
