import EtcdAPI
import Glibc

/// What is wrong with a cluster, the worst first.
extension ClusterExamination {
    /// Pages tell the time in whole seconds.
    private static let clockSecondsMax = 2.0

    var findings: [Finding] {
        // Any other command might reach the wrong cluster, or remove a member that holds writes.
        if let split = split() { return [split] + waits() }
        let own = members.flatMap { $0.findings(leader: leader, etcdctl) }
        // Versions differ during a move, whose finding says more.
        let move = mixture()
        // Hashes that differ say less than an alarm, or than what the members have found.
        let parted = corrupt() + diverged()
        let data = (parted.isEmpty ? differing() : parted) + space()
        let machines = clocks() + unreachablePeerURLs()
        let all = waits() + availability() + data + own + (move.isEmpty ? versions() : move) + machines
        return all.filter { $0.severity == .problem } + all.filter { $0.severity == .warning }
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
