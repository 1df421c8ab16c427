import EtcdAPI
import Glibc

/// What is wrong with a cluster, the worst first.
extension ClusterExamination {
    /// Pages tell the time in whole seconds.
    private static let clockSecondsMax = 2.0

    var findings: [Finding] {
        // Any other command might reach the wrong cluster, or remove a member that holds writes.
        if let split = split() { return [split] }
        let own = Self.joined(members.flatMap { $0.findings(leader: leader, etcdctl) })
        if let foreign = foreignPeers() {
            // The stray member explains what else is missing, but not a full store or a member's own fault.
            let outage = isServing ? [] : availability().prefix(1)
            return [foreign] + outage + (space() + own).filter { $0.severity == .problem }
        }
        // Versions differ during a move, whose finding says more.
        let move = mixture()
        // Hashes that differ say less than an alarm, or than what the members have found.
        let parted = corrupt() + diverged()
        let data = (parted.isEmpty ? differing() : parted) + space() + recentBump()
        let machines = settings() + slowDisks() + clocks() + unreachablePeerURLs()
        let all =
            waits() + availability() + data + clients() + own + (move.isEmpty ? versions() : move) + machines
        return all.filter { $0.severity == .problem } + all.filter { $0.severity == .warning }
    }

    /// Members that are set up alike get the same warning, which has one cause.
    private static func joined(_ findings: [Finding]) -> [Finding] {
        findings.compactMap { finding in
            let alike = findings.filter { $0.severity == .warning && $0.text == finding.text }
            guard alike.count > 1 else { return finding }
            guard alike[0].member == finding.member else { return nil }
            let others = alike.dropFirst().compactMap(\.member).joined(separator: ", ")
            return .warning(
                finding.member, "\(finding.text). The same holds for \(others)", next: finding.next)
        }
    }

    /// The page `/health` tells of an alarm without a login and without a majority.
    func isRaised(_ kind: AlarmType) -> Bool {
        alarms.contains { $0.alarm == kind }
            || members.contains { $0.health == .unwell(reason: "ALARM \(kind.text)") }
    }

    func name(of id: UInt64) -> String {
        members.first { $0.member.id == id && roster == .members }?.name ?? String(id, radix: 16)
    }

    func names(_ members: [Examination]) -> String { members.map(\.name).joined(separator: ", ") }

    private func corrupt() -> [Finding] {
        // Without an id the leader could not tell which member is right.
        let ids = alarms.filter { $0.alarm == .corrupt && $0.memberID != 0 }.map(\.memberID)
        if ids.isEmpty, isRaised(.corrupt) {
            let next = etcdctl("endpoint hashkv --cluster")
            return [.problem(nil, "has members whose data differ (alarm CORRUPT)", next: next)]
        }
        return ids.map { id in
            let remove = etcdctl("member remove \(String(id, radix: 16))")
            return .problem(
                name(of: id), "has other data than the rest of the cluster (alarm CORRUPT)",
                next: "\(remove) && \(etcdctl("alarm disarm"))  # then move its data aside, and add it anew")
        }
    }

    private func differing() -> [Finding] {
        guard Set(hashes.map(\.hash)).count > 1 else { return [] }
        let list = hashes.map { "\($0.name) \($0.hash)" }.joined(separator: ", ")
        return [
            .problem(
                nil, "holds different data at revision \(hashRevision): \(list)",
                next: etcdctl("endpoint hashkv --cluster --rev=\(hashRevision)"))
        ]
    }

    private func versions() -> [Finding] {
        let versions = answering.map { (name: $0.name, version: $0.status?.version ?? "") }
        guard Set(versions.map(\.version)).count > 1 else { return [] }
        let list = versions.map { "\($0.name) \($0.version)" }.joined(separator: ", ")
        return [
            .warning(
                nil, "runs different versions: \(list)",
                next: "etcd --version  # on each machine; end the upgrade that was begun")
        ]
    }

    /// A client gets other results, depending on the member that it asks or that leads.
    private func settings() -> [Finding] {
        let known = answering.map { member in
            var settings = member.metrics.settings
            settings["quota-backend-bytes"] = member.quota.map { "\(whole($0))" }
            return (name: member.name, settings: settings)
        }
        let differences: [String] = Set(known.flatMap(\.settings.keys)).sorted().compactMap { flag in
            let groups = Dictionary(grouping: known.filter { $0.settings[flag] != nil }) {
                $0.settings[flag] ?? ""
            }
            guard groups.count > 1 else { return nil }
            let texts = groups.sorted { ($0.value.count, $0.key) < ($1.value.count, $1.key) }.map {
                value, members in
                "\(value) at \(members.map(\.name).joined(separator: ", "))"
            }
            return "--\(flag) is \(texts.joined(separator: " and "))"
        }
        if differences.isEmpty { return [] }
        return [
            .warning(
                nil, "has members with different settings: \(differences.joined(separator: "; "))",
                next: supervisor.log(of: "each member", matching: "starting an etcd server")
                    + "; give all the same values, and restart one at a time")
        ]
    }

    /// Members often share a kind of disk, and so its fault.
    private func slowDisks() -> [Finding] {
        let slow = members.filter { $0.diskDelay != nil && !$0.isHealing && !$0.isSilent }
        guard let first = slow.first, let delay = first.diskDelay else { return [] }
        let text =
            slow.count == 1 ? "has a slow disk:" : "has a slow disk at \(names(slow)): at \(first.name),"
        return [
            .warning(
                slow.count == 1 ? first.name : nil, "\(text) \(delay)",
                next: "iostat -x 1 5  # on the machine of \(names(slow))")
        ]
    }

    private func clocks() -> [Finding] {
        let known = answering.compactMap { examination in examination.clock.map { (examination.name, $0) } }
        guard let first = known.min(by: { $0.1 < $1.1 }), let last = known.max(by: { $0.1 < $1.1 }),
            last.1 - first.1 > Self.clockSecondsMax
        else { return [] }
        return [
            .warning(
                nil, "has clocks that are \(Int(last.1 - first.1)) s apart: \(last.0) is ahead of \(first.0)",
                next: "timedatectl status  # on both machines")
        ]
    }
}

extension ContinuousClock {
    /// Seconds since 1970.
    static var wallSeconds: Double { Double(time(nil)) }
}
