import Terminal
import Wire

/// Writes a command of etcdctl so that it reaches the cluster that `doctor` has examined. Without the flags
/// of that call it would go to the default address, where another cluster may be.
struct SuggestedCommand: Sendable {
    /// Empty unless the endpoints were given by their flag.
    private let endpoints: String
    private let tls: String

    /// Has to be called before the environment is read, which the next command reads by itself.
    init(_ invocation: Invocation) {
        let given = invocation[GlobalFlags.endpoints].texts.joined(separator: ",")
        endpoints = invocation.isGiven(GlobalFlags.endpoints) ? " --endpoints=\(given.shellWord)" : ""
        tls = [GlobalFlags.cacert, GlobalFlags.cert, GlobalFlags.key].filter { invocation.isGiven($0) }
            .map { " --\($0.name)=\(invocation.text($0).shellWord)" }.joined()
    }

    func callAsFunction(_ words: String) -> String { "etcdctl \(words)\(endpoints)\(tls)" }

    /// The command for one member. etcdctl refuses a flag whose variable is set.
    func callAsFunction(_ words: String, at endpoint: String) -> String {
        (environmentValue("ETCDCTL_ENDPOINTS") ?? []).isEmpty
            ? "etcdctl \(words) --endpoints=\(endpoint.shellWord)\(tls)"
            : "ETCDCTL_ENDPOINTS=\(endpoint.shellWord) etcdctl \(words)\(tls)"
    }
}
