import Wire

/// Writes a command of etcdctl so that it reaches the cluster that `doctor` has examined. Without the flags
/// of that call it would go to the default address, where another cluster may be.
package struct SuggestedCommand: Sendable {
    private let endpoints: String
    private let tls: String
    private let hasEndpointsVariable: Bool

    /// - Parameters:
    ///   - endpoints: nil if the command finds them without a flag.
    ///   - tls: the flags that name certificates, without their dashes.
    ///   - hasEndpointsVariable: whether `ETCDCTL_ENDPOINTS` is set where the command will be typed.
    package init(
        endpoints: [String]?, tls: [(flag: String, file: String)] = [], hasEndpointsVariable: Bool = false
    ) {
        self.endpoints = endpoints.map { " --endpoints=\($0.joined(separator: ",").shellWord)" } ?? ""
        self.tls = tls.map { " --\($0.flag)=\($0.file.shellWord)" }.joined()
        self.hasEndpointsVariable = hasEndpointsVariable
    }

    func callAsFunction(_ words: String) -> String { "etcdctl \(words)\(endpoints)\(tls)" }

    /// The command for one member. etcdctl refuses a flag whose variable is set.
    func callAsFunction(_ words: String, at endpoint: String) -> String {
        hasEndpointsVariable
            ? "ETCDCTL_ENDPOINTS=\(endpoint.shellWord) etcdctl \(words)\(tls)"
            : "etcdctl \(words) --endpoints=\(endpoint.shellWord)\(tls)"
    }
}
