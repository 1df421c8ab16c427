import EtcdAPI
import EtcdClient
import Wire

/// The members of a cluster and what is wrong with it, as text, as a table and as JSON.
package struct DoctorReport: Sendable {
    let cluster: ClusterExamination
    let findings: [Finding]
    /// It has no effect on `isHealthy`.
    let checklist: [Finding]

    /// Asks every member. With `comparesData` each of them reads its whole database for a hash.
    package init(
        examining configuration: Configuration, _ etcdctl: SuggestedCommand, comparesData: Bool
    ) async throws(EtcdError) {
        cluster = try await ClusterExamination.make(configuration, etcdctl, comparesData: comparesData)
        (findings, checklist) = (cluster.findings, cluster.checklist)
    }

    /// Whether every member could be asked, and nothing is wrong now.
    package var isHealthy: Bool { cluster.isConclusive && !findings.contains { $0.severity == .problem } }

    package var columns: [String] { ["SEVERITY", "MEMBER", "FINDING", "NEXT COMMAND"] }
    package var rows: [[String]] {
        (findings + checklist).map { [$0.severity.rawValue, $0.member ?? "", $0.text, $0.next] }
            + cluster.unasked.map { ["unknown", "", $0.text, $0.next] }
    }

    package var lines: [String] {
        var summary =
            cluster.roster == .members ? counted(cluster.members.count, "member") : "members unknown"
        if cluster.roster == .members, let leader = cluster.leader, let status = leader.status {
            summary +=
                ", \(leader.name) leads, version \(status.version), revision \(status.header.revision), "
                + sizeText(UInt64(max(0, status.dbSize)))
        }
        var lines = [summary.oneLine]
        for member in cluster.members {
            guard let client = member.busiestClient else { continue }
            lines.append("\(member.name) is busy with \(client.text): \(client.load) of a processor")
        }
        for finding in findings + checklist {
            lines.append("")
            lines.append("\(finding.severity.rawValue): \(finding.member ?? "the cluster") \(finding.text)")
            lines.append("  next: \(finding.next)")
        }
        for question in cluster.unasked {
            lines += ["", "unknown: the cluster \(question.text)", "  next: \(question.next)"]
        }
        return lines + ["", verdict]
    }

    private var verdict: String {
        let problems = findings.count { $0.severity == .problem }
        let counts = "\(counted(problems, "problem")), \(counted(findings.count - problems, "warning"))"
        if problems == 0, !cluster.isConclusive { return "no verdict: not every member could be asked" }
        return (findings.isEmpty ? "nothing is wrong" : counts)
            + (cluster.unasked.isEmpty ? "" : " in what could be asked")
            + (checklist.isEmpty
                ? "" : "; it lacks \(counted(checklist.count, "point")) of docs/operating/production.md")
    }

    package func writeFields(_ json: inout JSONWriter) {
        json.flag("healthy", isHealthy)
        json.flag("conclusive", cluster.isConclusive)
        json.array("members", cluster.members) { json, member in
            json.object { json in
                json.text("id", String(member.member.id, radix: 16))
                json.text("name", member.member.name)
                json.text("endpoint", member.endpoint)
                json.flag("answers", member.status != nil)
                json.flag("unasked", omitEmpty: member.isUnasked)
                json.flag(
                    "leader", member.status.map { $0.leader == member.member.id } ?? false)
                json.text("version", omitEmpty: member.status?.version ?? "")
                json.text("release", omitEmpty: member.metrics.release ?? "")
                json.number("revision", omitEmpty: member.status?.header.revision ?? 0)
                json.number("dbSize", omitEmpty: member.status?.dbSize ?? 0)
                json.number("dbSizeInUse", omitEmpty: member.status?.dbSizeInUse ?? 0)
                json.number("dbSizeQuota", omitEmpty: whole(member.quota ?? 0))
                json.number("quotaUsed", omitEmpty: member.quotaUsed ?? 0)
                json.number("entriesBehind", omitEmpty: member.entriesBehind(cluster.leader))
                json.text("busiestClient", omitEmpty: member.busiestClient?.text ?? "")
                json.text("error", omitEmpty: member.failure ?? "")
            }
        }
        json.number("comparedRevision", omitEmpty: cluster.hashRevision)
        for (name, list) in [("findings", findings), ("checklist", checklist)] {
            json.array(name, list) { json, finding in
                json.object { json in
                    json.text("severity", finding.severity.rawValue)
                    json.text("member", omitEmpty: finding.member ?? "")
                    json.text("text", finding.text)
                    json.text("next", finding.next)
                }
            }
        }
        json.array("unasked", cluster.unasked) { json, question in
            json.object { json in
                json.text("text", question.text)
                json.text("next", question.next)
            }
        }
    }
}
