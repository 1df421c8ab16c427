import EtcdAPI
import FoundationEssentials
import Telemetry

/// What the clients do wrong, or will suffer. A client may be connected to each member, and is named once.
extension ClusterExamination {
    /// So many leases without keys are a leak: of one client, and of clients that are not known.
    private static let keylessMax: (ofOne: Int64, ofAll: Int64) = (1000, 10_000)
    /// Further clients with the same trouble are only counted.
    private static let namedMax = 3
    /// A client whose handshake has failed less often may have given up.
    private static let triesMin: Int64 = 3

    func clients() -> [Finding] { lockedOut() + troubledConnections() + leakedLeases() }

    /// A certificate that is refused again and again is one that worked before, mostly. The other causes are
    /// also those of scanners, and the tries from the operator's own host may be those of a mistyped flag.
    private func lockedOut() -> [Finding] {
        let byCause = Dictionary(grouping: members.flatMap(\.usage.failedHandshakes), by: \.cause)
        return byCause.sorted { $0.key < $1.key }.compactMap { name, rows in
            let tries = Dictionary(rows.map { ($0.host, $0.count) }, uniquingKeysWith: +)
            let hosts = tries.filter { $0.value >= Self.triesMin }.sorted {
                ($1.value, $0.key) < ($0.value, $1.key)
            }
            guard let cause = FailedHandshakes.Cause(rawValue: name), let remedy = cause.remedy,
                !hosts.isEmpty
            else { return nil }
            let more = hosts.count > Self.namedMax ? " and \(hosts.count - Self.namedMax) more" : ""
            let text =
                "has locked out clients at \(hosts.prefix(Self.namedMax).map(\.key).joined(separator: ", "))"
                + "\(more) within the last 3 minutes: \(rows[0].error)"
            let next = etcdctl("top --once --cluster") + "  # \(remedy); see docs/operating/tls.md"
            let isOfCertificate = cause == .clientCertificate || cause == .memberCertificate
            let isOfOthers = rows.contains { !$0.isOfAsker && tries[$0.host, default: 0] >= Self.triesMin }
            return isOfCertificate && isOfOthers
                ? .problem(nil, text, next: next) : .warning(nil, text, next: next)
        }
    }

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

extension FailedHandshakes.Cause {
    /// Nil for what load balancers do to check a port.
    fileprivate var remedy: String? {
        switch self {
        case .clientCertificate: "give them a certificate that the members accept, and restart them"
        case .memberCertificate: "give them the authority of the members, and restart them"
        case .noCertificate: "give them a certificate"
        case .scheme: "give them the scheme of the client URLs"
        case .negotiation: "compare their versions and ciphers of TLS with those of the members"
        case .unfinished: nil
        }
    }
}
