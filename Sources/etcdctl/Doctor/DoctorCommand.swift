import EtcdAPI
import EtcdClient
import Terminal
import Wire

extension Etcdctl {
    static let doctor = Command(
        use: "doctor", short: "Says what is wrong with the cluster, or will be, and what to do next",
        long: """
            Asks every member of the cluster how it is, compares what they say, and prints in plain words
            what is wrong or will be, each with the next command to type.

            Ends with status 1 if anything is wrong now. `--write-out=json` is for programs.
            """,
        group: .utility
    ) { invocation in
        var invocation = invocation
        try invocation.expect(0, "doctor accepts no arguments")
        let etcdctl = SuggestedCommand(invocation)
        let (configuration, printer) = try await invocation.prepare()
        let report = DoctorReport(cluster: try await ClusterExamination.make(configuration, etcdctl))
        try printer.print(report)
        if !report.isHealthy { throw Exit(.error, nil) }
    }
}

struct DoctorReport: Tabular {
    let cluster: ClusterExamination
    let findings: [Finding]

    init(cluster: ClusterExamination) {
        self.cluster = cluster
        findings = cluster.findings
    }

    var isHealthy: Bool { !findings.contains { $0.severity == .problem } }

    var columns: [String] { ["SEVERITY", "MEMBER", "FINDING", "NEXT COMMAND"] }
    var rows: [[String]] { findings.map { [$0.severity.rawValue, $0.member ?? "", $0.text, $0.next] } }

    func writeSimple(_ printer: Printer) {
        let count = cluster.members.count
        var summary = "\(count) member\(count == 1 ? "" : "s")"
        if let leader = cluster.leader, let status = leader.status {
            summary +=
                ", \(leader.name) leads, version \(status.version), revision \(status.header.revision), "
                + sizeText(UInt64(max(0, status.dbSize)))
        }
        printer.line(summary.oneLine)
        for member in cluster.members {
            guard let client = member.busiestClient else { continue }
            printer.line("\(member.name) is busy with \(client.text): \(client.load) of a processor")
        }
        for finding in findings {
            printer.line("")
            printer.line("\(finding.severity.rawValue): \(finding.member ?? "the cluster") \(finding.text)")
            printer.line("  next: \(finding.next)")
        }
        printer.line("")
        let problems = findings.filter { $0.severity == .problem }.count
        let warnings = findings.count - problems
        if findings.isEmpty { return printer.line("nothing is wrong") }
        printer.line(
            "\(problems) problem\(problems == 1 ? "" : "s"), \(warnings) warning\(warnings == 1 ? "" : "s")")
    }

    func writeFields(_ json: inout JSONWriter) {
        json.flag("healthy", isHealthy)
        json.array("members", cluster.members) { json, member in
            json.object { json in
                json.text("id", String(member.member.id, radix: 16))
                json.text("name", member.member.name)
                json.text("endpoint", member.endpoint)
                json.flag("answers", member.status != nil)
                json.flag(
                    "leader", member.status.map { $0.leader == member.member.id } ?? false)
                json.text("version", omitEmpty: member.status?.version ?? "")
                json.number("revision", omitEmpty: member.status?.header.revision ?? 0)
                json.number("dbSize", omitEmpty: member.status?.dbSize ?? 0)
                json.text("busiestClient", omitEmpty: member.busiestClient?.text ?? "")
                json.text("error", omitEmpty: member.failure ?? "")
            }
        }
        json.array("findings", findings) { json, finding in
            json.object { json in
                json.text("severity", finding.severity.rawValue)
                json.text("member", omitEmpty: finding.member ?? "")
                json.text("text", finding.text)
                json.text("next", finding.next)
            }
        }
    }
}
