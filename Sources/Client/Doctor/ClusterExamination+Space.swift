import EtcdAPI
import EtcdClient
import FoundationEssentials
import Wire

/// How full the cluster is. All members hold the same keys, so a full store is one finding.
extension ClusterExamination {
    private static let quotaShareMax = 0.8
    /// If the present keys are this much of the quota, a compaction is not worth the history.
    private static let liveShareMax = 0.75
    /// What the database takes for a record beyond the size that a prefix counts (docs/formats.md).
    private static let recordOverhead = 22.0
    private static let namedPrefixesMax = 3
    /// Below this size free pages are no matter.
    private static let sizeMin: Int64 = 100_000_000

    private var crowded: [Examination] { answering.filter { $0.quotaShare ?? 0 > Self.quotaShareMax } }
    private var fullest: Examination? { answering.max { $0.quotaShare ?? 0 < $1.quotaShare ?? 0 } }

    /// Asks a member that is short of space what its present keys take. etcd does not tell that, and this
    /// server counts only the keys that the user may read.
    mutating func weighKeys(_ configuration: Configuration) async {
        guard let fullest, !crowded.isEmpty, fullest.program != .etcd else { return }
        var request = PrefixesRequest()
        request.depth = 2
        let response: PrefixesResponse? = try? await Client(configuration.at([fullest.endpoint]))
            .ask(.prefixes, request)
        // What a user with few rights gets would blame the wrong keys.
        guard let rows = response?.prefixes, let all = rows.first,
            Double(all.bytes) + Double(all.historyBytes) > Double(fullest.status?.dbSizeInUse ?? 0) / 4
        else { return }
        prefixes = rows
    }

    func space() -> [Finding] {
        if isRaised(.nospace) { return [noSpace()] }
        guard let fullest, !crowded.isEmpty else { return answering.compactMap(freePages) }
        let isAlone = crowded.count == 1
        let defragment = isAlone ? etcdctl("defrag", at: fullest.endpoint) : etcdctl("defrag --cluster")
        let (cause, next) = remedy(endingWith: defragment)
        return [
            .warning(isAlone ? fullest.name : nil, "has filled \(share(of: fullest))\(cause)", next: next)
        ]
    }

    /// Returns what takes the space, and the commands that free it while they destroy least.
    private func remedy(endingWith defragment: String) -> (cause: String, next: String) {
        // The compaction fails if it was done before, and the rest is needed all the same.
        let compaction = "\(compact); \(defragment)  # compact deletes all old revisions, which undo needs"
        guard let fullest, !crowded.isEmpty, let status = fullest.status else { return ("", compaction) }
        if Double(status.dbSizeInUse) < (fullest.quota ?? 0) * Self.quotaShareMax {
            return (". Free pages take much of the space", defragment)
        }
        let compacted = fullest.metrics.value("etcd_debugging_mvcc_compact_revision") ?? 0
        let liveSize = prefixes.first.map { Double($0.bytes) + Double($0.keys) * Self.recordOverhead }
        let liveShare = (liveSize ?? 0) / (fullest.quota ?? .infinity)
        guard liveShare >= Self.liveShareMax || whole(compacted) >= status.header.revision else {
            return (
                history(of: fullest),
                compaction + (fullest.neverCompacts ? "; then set --auto-compaction-retention" : "")
            )
        }
        let look = etcdctl(prefixes.isEmpty ? "get '' --prefix --keys-only --limit=100" : "top --once")
        return (
            ". Its present keys fill the quota of \(quotaText(of: fullest)), not old revisions"
                + largest(\.bytes) { " in \(counted(Int($0.keys), "key"))" },
            "\(look)  # raise --quota-backend-bytes on every member, or delete keys; then run doctor again"
        )
    }

    /// Says whose history takes the space, since the compaction deletes that evidence.
    private func history(of member: Examination) -> String {
        let owners = largest(\.historyBytes) { _ in "" }
        return (owners.isEmpty ? "" : ". Old revisions take the space\(owners)")
            + (member.neverCompacts ? ". Automatic compaction is off" : "")
    }

    /// Leaves out a prefix of which a longer one takes most, and those with less than a twentieth of all.
    private func largest(_ size: (PrefixRow) -> Int64, detail: (PrefixRow) -> String) -> String {
        guard let all = prefixes.first, size(all) > 0 else { return "" }
        let rows = prefixes.dropFirst().filter { size($0) > size(all) / 20 }.sorted { size($0) > size($1) }
        let named = rows.filter { row in
            !rows.contains {
                $0.prefix != row.prefix && $0.prefix.starts(with: row.prefix) && size($0) > size(row) / 2
            }
        }
        let texts = (named.isEmpty ? [all] : named).prefix(Self.namedPrefixesMax).map {
            sizeText(UInt64(clamping: size($0))) + detail($0)
                + ($0.prefix.isEmpty ? "" : " below \(goQuoted($0.prefix))")
        }
        return ": " + texts.joined(separator: ", ")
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
        let (cause, next) = remedy(endingWith: "\(etcdctl("defrag --cluster")) && \(disarm)")
        return .problem(
            name,
            "has no space left, and \(name == nil ? "" : "the cluster ")takes no writes (alarm NOSPACE)"
                + cause,
            next: next)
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
        "\(whole((member.quotaShare ?? 0) * 100)) % of its quota of \(quotaText(of: member))"
    }

    private func quotaText(of member: Examination) -> String {
        sizeText(UInt64(clamping: whole(member.quota ?? 0)))
    }
}
