import EtcdAPI
import Telemetry

extension Examination {
    enum Program { case etcd, earlierRelease, thisRelease }

    fileprivate var versionHeld: Double? { metrics.value("etcd_cluster_version_held") }

    /// Metrics tell the programs apart, because all tell a version of etcd.
    var program: Program? {
        guard let runtime = metrics.values("etcd_server_go_version", by: "server_go_version").first else {
            // Old releases of etcd lack that metric.
            return metrics.value("go_memstats_alloc_bytes") == nil ? nil : .etcd
        }
        if runtime.label.hasPrefix("go") { return .etcd }
        return versionHeld == nil ? .earlierRelease : .thisRelease
    }
}

/// How far a move from etcd, an upgrade or a downgrade is, and what comes next.
extension ClusterExamination {
    func members(running program: Examination.Program) -> [Examination] {
        answering.filter { $0.program == program }
    }

    /// Empty if the members that answer run one program, and nothing waits for the operator.
    func mixture() -> [Finding] {
        let (etcd, earlier) = (members(running: .etcd), members(running: .earlierRelease))
        let current = members(running: .thisRelease)
        if let target = answering.compactMap(\.status).first(where: \.downgradeInfo.enabled) {
            return [downgrade(to: target.downgradeInfo.targetVersion, etcd: etcd)]
        }
        if !etcd.isEmpty, !(current + earlier).isEmpty {
            return [
                .warning(
                    nil,
                    "runs etcd on \(names(etcd)) and swift-etcd on \(names(current + earlier)): "
                        + order(of: etcd),
                    next:
                        "etcd --check  # on \(nextMember(of: etcd)), with its flags; then swap its program, "
                        + "see docs/operating/migrate.md")
            ]
        }
        if !earlier.isEmpty, !current.isEmpty {
            return [
                .warning(
                    nil, "runs an earlier release of swift-etcd on \(names(earlier)): \(order(of: earlier))",
                    next: supervisor.upgrade(nextMember(of: earlier))
                        + ", see docs/operating/upgrade.md")
            ]
        }
        guard let held = current.first(where: { $0.versionHeld == 1 }) else { return [] }
        let version = Self.short(held.status?.version ?? "")
        // The version of this server is 3.7, so raising it to that only ends the hold.
        let (text, effect) =
            version == Self.short(Version.etcd)
            ? (
                "is held at version \(version), and still allows for members of etcd",
                "the way back to etcd \(version) stays open"
            )
            : (
                "is held at version \(version), so that its members can go back to etcd \(version)",
                "it closes the way back"
            )
        return [.warning(nil, text, next: "\(etcdctl("raise-version"))  # when you want to stay: \(effect)")]
    }

    private func downgrade(to target: String, etcd: [Examination]) -> Finding {
        let version = Self.short(target)
        let left = etcd.filter { Self.short($0.status?.version ?? "") != version }
        let condition =
            left.isEmpty ? "every member answers" : "etcd \(version) or swift-etcd runs on \(names(left))"
        return .warning(
            nil, "is being downgraded to \(version), which ends when \(condition)",
            next: "\(etcdctl("downgrade cancel"))  # only if you want to give the downgrade up")
    }

    /// The leader comes last, so that the leadership moves once.
    private func nextMember(of left: [Examination]) -> String {
        (left.first { $0.member.id != leader?.member.id } ?? left[0]).name
    }

    private func order(of left: [Examination]) -> String {
        let text = "\(left.count) of \(members.count) members left, \(nextMember(of: left)) is next"
        guard left.count > 1, let leader, left.contains(where: { $0.member.id == leader.member.id }) else {
            return text
        }
        return text + ", and the leader \(leader.name) comes last"
    }

    /// `3.5` for `3.5.33`.
    private static func short(_ version: String) -> String {
        version.split(separator: ".").prefix(2).joined(separator: ".")
    }
}
