import EtcdClient
import Wire

/// A question that got no answer for a reason that is no fault of the cluster.
struct Unasked: Sendable {
    let text: String
    /// The command that would get the answer.
    let next: String

    init(_ question: String, because reason: String, next: String) {
        text = "could not be asked \(question): \(reason)".oneLine
        self.next = next.oneLine
    }
}

extension ClusterExamination {
    /// Whether each member has answered, or was seen to fail.
    var isConclusive: Bool { !members.contains(where: \.isUnasked) }

    /// What is missing from the examination, once for each reason.
    var unasked: [Unasked] { Obstacle.allCases.compactMap(unasked) + unlisted + unreadPages }

    private func unasked(for obstacle: Obstacle) -> Unasked? {
        let hindered = members.filter { $0.isUnasked && $0.obstacle == obstacle }
        let questions = failedQuestions.filter { Obstacle($0.error) == obstacle }
        guard let failure = hindered.first?.failure ?? questions.first?.error.cause else { return nil }
        return Unasked(
            hindered.isEmpty ? "for \(questions.map(\.subject).joined(separator: " and "))" : at(hindered),
            because: obstacle.reason(failure),
            next: obstacle.remedy(at: hindered.first?.endpoint ?? "", etcdctl))
    }

    private var unlisted: [Unasked] {
        guard roster == .proxies || roster == .endpoints && isConclusive else { return [] }
        let reason = roster == .proxies ? "a gRPC proxy lists only itself" : "no endpoint told the list"
        let next = etcdctl("doctor", at: "URLS") + "  # with the client URLs of the members"
        return [Unasked("for its members", because: reason, next: next)]
    }

    private var unreadPages: [Unasked] {
        let lacking = answering.filter(\.metrics.isEmpty)
        guard roster == .members, !lacking.isEmpty else { return [] }
        return [
            Unasked(
                "about disks, files, certificates and archives \(at(lacking))",
                because: "the member's page /metrics is not served there",
                next: "curl URL/metrics  # at its --listen-metrics-urls or --listen-client-http-urls")
        ]
    }

    private func at(_ some: [Examination]) -> String {
        let places = some.map { roster == .members ? "\($0.endpoint) (\($0.name))" : $0.endpoint }
        return "at " + places.joined(separator: ", ")
    }
}
