import EtcdAPI
import FoundationEssentials

/// What the clients do wrong, or will suffer. A client may be connected to each member, and is named once.
extension ClusterExamination {
    /// So many leases without keys are a leak: of one client, and of clients that are not known.
    private static let keylessMax: (ofOne: Int64, ofAll: Int64) = (1000, 10_000)
    /// Further clients with the same trouble are only counted.
    private static let namedMax = 3

    func clients() -> [Finding] { troubledConnections() + leakedLeases() }

    private func troubledConnections() -> [Finding] {
        var callers: [String: [CallerRow]] = [:]
        for connection in members.flatMap(\.usage.connections) {
            if let trouble = connection.trouble { callers[trouble, default: []].append(connection.caller) }
        }
        // Those that could not connect again come first.
        return callers.sorted { $0.key < $1.key }.prefix(2 * Self.namedMax).map { trouble, all in
            let byName = Dictionary(grouping: all) { [$0.user, $0.certificate] }
            let named = byName.values.map { $0.map(\.text).min() ?? "" }.sorted().prefix(Self.namedMax)
            let rest =
                all.count > named.count ? ", and \(counted(all.count - named.count, "more connection"))" : ""
            return .warning(
                nil, "has a client that \(trouble): \(named.joined(separator: ", "))\(rest)",
                next: etcdctl("top --connections --cluster")
                    + "  # give the client the present certificates, and restart it")
        }
    }

    private func leakedLeases() -> [Finding] {
        let owners = members.flatMap(\.usage.leaseOwners).map { ($0.caller, $0.keyless) }
        let all = members.map(\.usage.leases.keyless).max() ?? 0
        // A lease counts at each member at which it was renewed.
        let leaking = Dictionary(owners) { min(all, $0 + $1) }.filter { $0.value >= Self.keylessMax.ofOne }
        guard !leaking.isEmpty || all >= Self.keylessMax.ofAll else { return [] }
        let named = leaking.sorted { $0.value > $1.value }.prefix(Self.namedMax).map { "\($1) of \($0.text)" }
        return [
            .warning(
                nil,
                "has \(all) leases without keys"
                    + (named.isEmpty ? "" : ": " + named.joined(separator: ", ")),
                next: etcdctl("top --once --cluster")
                    + "  # the client has to reuse its leases, or revoke them")
        ]
    }
}
