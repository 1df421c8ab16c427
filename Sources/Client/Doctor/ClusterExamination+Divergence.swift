import EtcdAPI
import Telemetry
import Wire

/// What the members of this server have found by comparing themselves with the others.
extension ClusterExamination {
    /// One finding for each member to replace, by the member that has the best reason.
    func diverged() -> [Finding] {
        let reasons = ReplacementReason.allCases.filter { $0 != .updatedLearner }
        let parted = reasons.lazy.map(replacements).first { !$0.isEmpty } ?? []
        return parted + replacements(for: .updatedLearner)
    }

    private func replacements(for reason: ReplacementReason) -> [Finding] {
        func named(by witness: Examination) -> [Examination] {
            members.filter { each in
                let labels =
                    "reason=\"\(reason.rawValue)\",server_id=\"\(String(each.member.id, radix: 16))\""
                return witness.metrics.value("etcd_server_member_to_replace{\(labels)}") == 1
            }
        }
        guard let witness = answering.max(by: { named(by: $0).count < named(by: $1).count }) else {
            return []
        }
        let doomed = named(by: witness)
        let keepers = ([witness] + answering).filter { each in
            each.isVoter && !doomed.contains { $0.member.id == each.member.id }
        }
        // The new member gets the state of the leader.
        var handOver = ""
        if let leader, let keeper = keepers.first,
            !keepers.contains(where: { $0.member.id == leader.member.id })
        {
            handOver =
                etcdctl("move-leader \(String(keeper.member.id, radix: 16))", at: leader.endpoint) + " && "
        }
        return doomed.enumerated().map { place, each in
            let endpoint = keepers.first?.endpoint ?? witness.endpoint
            let urls = each.member.peerUrls.joined(separator: ",").shellWord
            let remove = etcdctl("member remove \(String(each.member.id, radix: 16))", at: endpoint)
            let add = etcdctl("member add \(each.name) --peer-urls=\(urls) --learner", at: endpoint)
            // The other program would replay the entry at which the members have parted.
            let isEtcdKept = members(running: .etcd).contains { $0.member.id == keepers.first?.member.id }
            let isOfEtcd = reason == .misapplied || reason == .intruded
            let program = isOfEtcd ? "swift-etcd" : isEtcdKept ? "etcd" : "it"
            return .problem(
                each.name, "\(reason.text), as \(witness.name) has found",
                next: (place == 0 ? handOver : "") + "\(remove) && \(add)  # "
                    + (place == 0 ? "" : "after the one above; ")
                    + "then start \(program) there with an empty data directory, and promote it. First read "
                    + "\"Members differ\" in docs/operating/troubleshooting.md")
        }
    }
}
