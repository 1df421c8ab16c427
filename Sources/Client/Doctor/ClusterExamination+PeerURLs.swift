import EtcdAPI
import Wire

/// Members with several peer URLs go on when one network fails, so nothing else shows that it has.
extension ClusterExamination {
    func unreachablePeerURLs() -> [Finding] {
        members.flatMap { target in
            target.member.peerUrls.compactMap { url -> Finding? in
                let callers = members.filter { $0.metrics.unreachablePeerURLs.contains(url) }
                guard let first = callers.first else { return nil }
                return .warning(
                    target.name, "is not reached at its peer URL \(url) by \(names(callers))",
                    next: "curl --max-time 5 \((url + "/version").shellWord)  # on \(first.name)")
            }
        }
    }
}
