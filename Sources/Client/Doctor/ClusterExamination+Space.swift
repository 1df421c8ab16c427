import EtcdAPI
import Wire

/// How full the cluster is. All members hold the same keys, so a full store is one finding.
extension ClusterExamination {
    private static let quotaShareMax = 0.8
    /// Below this size free pages are no matter.
    private static let sizeMin: Int64 = 100_000_000

    private var crowded: [Examination] { answering.filter { $0.quotaShare ?? 0 > Self.quotaShareMax } }
    private var fullest: Examination? { answering.max { $0.quotaShare ?? 0 < $1.quotaShare ?? 0 } }

    func space() -> [Finding] {
        if isRaised(.nospace) { return [noSpace()] }
        guard let fullest, !crowded.isEmpty else { return answering.compactMap(freePages) }
        let isAlone = crowded.count == 1
        let defragment = isAlone ? etcdctl("defrag", at: fullest.endpoint) : etcdctl("defrag --cluster")
        let hasFreePages =
            Double(fullest.status?.dbSizeInUse ?? 0) < (fullest.quota ?? 0) * Self.quotaShareMax
        return [
            .warning(
                isAlone ? fullest.name : nil,
                "has filled \(share(of: fullest))" + (hasFreePages ? ", much of it with free pages" : ""),
                next: hasFreePages ? defragment : "\(compact); \(defragment)")
        ]
    }

    private func noSpace() -> Finding {
        let raisers = alarms.filter { $0.alarm == .nospace }.map(\.memberID)
        let areMeasured = raisers.allSatisfy { id in
            members.contains { $0.member.id == id && $0.quotaShare != nil }
        }
        let disarm = etcdctl("alarm disarm")
        if let fullest, crowded.isEmpty, !raisers.isEmpty, areMeasured {
            return .problem(
                nil,
                "takes no writes until the alarm NOSPACE is disarmed. It uses only \(share(of: fullest))",
                next: disarm)
        }
        let name = raisers.count == 1 ? name(of: raisers[0]) : nil
        // The compaction fails if it was done before, and the rest is needed all the same.
        return .problem(
            name,
            "has no space left, and \(name == nil ? "" : "the cluster ")takes no writes (alarm NOSPACE)",
            next: "\(compact); \(etcdctl("defrag --cluster")) && \(disarm)")
    }

    private func freePages(of member: Examination) -> Finding? {
        guard let status = member.status, status.dbSize > Self.sizeMin,
            (1..<status.dbSize / 2).contains(status.dbSizeInUse)
        else { return nil }
        return .warning(
            member.name,
            "keeps \(sizeText(UInt64(status.dbSize - status.dbSizeInUse))) of free pages in its database",
            next: etcdctl("defrag", at: member.endpoint))
    }

    private var compact: String {
        let revision = answering.compactMap(\.status?.header.revision).max()
        return etcdctl("compact \(revision.map { "\($0)" } ?? "REVISION") --physical")
    }

    private func share(of member: Examination) -> String {
        "\(whole((member.quotaShare ?? 0) * 100)) % of its quota of "
            + sizeText(UInt64(clamping: whole(member.quota ?? 0)))
    }
}
