import EtcdAPI
import Glibc

/// What is wrong with a cluster, the worst first.
extension ClusterExamination {
    /// Pages tell the time in whole seconds.
    private static let clockSecondsMax = 2.0

    var findings: [Finding] {
        let own = members.flatMap { $0.findings(leader: leader, etcdctl) }
        // Versions differ during a move, whose finding says more.
        let move = mixture()
        let data = alarmed() + diverged() + differing()
        let all =
            (stalemate().map { [$0] } ?? majority()) + data + own + (move.isEmpty ? versions() : move)
            + clocks()
        return all.filter { $0.severity == .problem } + all.filter { $0.severity == .warning }
    }

    /// Whether it works, and what it can lose.
    private func majority() -> [Finding] {
        let voters = members.filter(\.isVoter)
        let alive = voters.filter { $0.status != nil }.count
        let needed = voters.count / 2 + 1
        if alive < needed {
            // A read needs a majority, so the silent members work, and only this client does not hear them.
            if !answering.isEmpty, readFailure == nil { return [] }
            let count = "\(alive) of \(voters.count) members answer"
            if alive + voters.count(where: \.isSlow) >= needed {
                return [
                    .problem(
                        nil, "has no majority that answers in time, and may be overloaded: \(count)",
                        next: etcdctl("doctor --command-timeout=60s"))
                ]
            }
            return [
                .problem(
                    nil, "has no majority: \(count), \(needed) must",
                    next: "systemctl start etcd  # on the machines of the others; if they are lost for good, "
                        + "see docs/operating/members.md")
            ]
        }
        if let readFailure {
            return [
                .problem(
                    nil, "answers no reads: \(readFailure)",
                    next: etcdctl("endpoint status --cluster -w table"))
            ]
        }
        if voters.count == 1 {
            return [
                .warning(
                    nil, "has one member: without it nothing works, and its disk holds the only copy",
                    next: etcdctl("member add NAME --peer-urls=URL --learner"))
            ]
        }
        if alive == needed {
            return [
                .warning(
                    nil, "cannot lose another member: \(alive) of \(voters.count) answer, and \(needed) must",
                    next: voters.count > alive
                        ? "systemctl start etcd  # on the machines of the others"
                        : etcdctl("member add NAME --peer-urls=URL --learner"))
            ]
        }
        return []
    }

    private func alarmed() -> [Finding] {
        alarms.map { alarm in
            let name =
                members.first { $0.member.id == alarm.memberID }?.name ?? String(alarm.memberID, radix: 16)
            if alarm.alarm == .corrupt {
                // Without an id the leader could not tell which member is right.
                let remove = etcdctl("member remove \(String(alarm.memberID, radix: 16))")
                return .problem(
                    name, "has other data than the rest of the cluster (alarm CORRUPT)",
                    next: alarm.memberID == 0
                        ? etcdctl("endpoint hashkv --cluster")
                        : "\(remove) && \(etcdctl("alarm disarm"))  # then add it anew, on an empty disk")
            }
            // The compaction fails if it was done before, and the rest is needed all the same.
            let compact = etcdctl("compact \(leader?.status?.header.revision ?? 0) --physical")
            return .problem(
                name, "has no space left, and the cluster takes no writes (alarm \(alarm.alarm.text))",
                next: "\(compact); \(etcdctl("defrag --cluster")) && \(etcdctl("alarm disarm"))")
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
