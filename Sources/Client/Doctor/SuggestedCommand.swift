import Wire

/// Writes a command of etcdctl so that it reaches the cluster that was asked. Without the flags of that call
/// it would go to the default address, where another cluster may be.
package struct SuggestedCommand: Sendable {
    /// The name of a flag without its dashes, and its value.
    package typealias Setting = (flag: String, value: String)

    private let address: [Setting]
    private var access: [Setting]
    private let hasEndpointsVariable: Bool

    /// - Parameters:
    ///   - endpoints: nil if the command finds them without a flag.
    ///   - tls: the flags that name certificates, without their dashes.
    ///   - user: a name without the password, for which the command will ask.
    ///   - discovery: the flags that find the endpoints in DNS.
    ///   - hasEndpointsVariable: whether `ETCDCTL_ENDPOINTS` is set where the command will be typed.
    package init(
        endpoints: [String]?, tls: [(flag: String, file: String)] = [], user: String? = nil,
        discovery: [Setting] = [], hasEndpointsVariable: Bool = false
    ) {
        address = (endpoints.map { [("endpoints", $0.joined(separator: ","))] } ?? []) + discovery
        access = tls.map { ($0.flag, $0.file) }
        if let user { access.append(("user", user)) }
        self.hasEndpointsVariable = hasEndpointsVariable
    }

    package func callAsFunction(_ words: String) -> String { "etcdctl \(words)\(text(address + access))" }

    /// The command for one member. etcdctl refuses a flag whose variable is set.
    func callAsFunction(_ words: String, at endpoint: String) -> String {
        hasEndpointsVariable
            ? "ETCDCTL_ENDPOINTS=\(endpoint.shellWord) etcdctl \(words)\(text(access))"
            : "etcdctl \(words) --endpoints=\(endpoint.shellWord)\(text(access))"
    }

    /// Returns a copy in which these flags are added, or have these values in place of their own.
    package func with(_ settings: [Setting]) -> SuggestedCommand {
        var copy = self
        copy.access = access.filter { own in !settings.contains { $0.flag == own.flag } } + settings
        return copy
    }

    private func text(_ settings: [Setting]) -> String {
        settings.map { " --\($0.flag)=\($0.value.shellWord)" }.joined()
    }
}
