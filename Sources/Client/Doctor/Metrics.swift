/// A page in Prometheus' text format, as far as this program reads it.
package struct Metrics: Sendable {
    /// By name with labels, as they stand there.
    private var samples: [Substring: Double] = [:]

    package init(_ page: String) {
        for line in page.split(separator: "\n") where !line.hasPrefix("#") {
            guard let blank = line.lastIndex(of: " "), let value = Double(line[line.index(after: blank)...])
            else {
                continue
            }
            samples[line[..<blank]] = value
        }
    }

    var isEmpty: Bool { samples.isEmpty }

    package func value(_ name: String) -> Double? { samples[name[...]] }

    /// The values of one label of a metric: `file` of `days{file="a.crt"} 12`.
    func values(_ name: String, by label: String) -> [(label: String, value: Double)] {
        samples.compactMap { key, value in
            guard key.hasPrefix(name + "{"), let start = key.firstRange(of: label + "=\"")?.upperBound else {
                return nil
            }
            return (label: String(key[start...].prefix { $0 != "\"" }), value: value)
        }.sorted { $0.label < $1.label }
    }

    /// Below which seconds this share of a histogram's values lies, as its buckets tell; nil: it has none.
    func quantile(_ name: String, _ share: Double) -> Double? {
        guard let total = value(name + "_count"), total > 0 else { return nil }
        let buckets = values(name + "_bucket", by: "le").compactMap { bucket in
            Double(bucket.label).map { (bound: $0, count: bucket.value) }
        }
        return buckets.sorted { $0.bound < $1.bound }.first { $0.count >= total * share }?.bound ?? .infinity
    }
}

/// What the page of a member tells of its place in the cluster.
extension Metrics {
    var memberID: UInt64? { ids("etcd_server_id", by: "server_id").first }
    /// That of swift-etcd; nil for etcd.
    var release: String? { values("etcd_server_release", by: "release").first?.label }
    var isHealing: Bool { value("etcd_server_is_healing") == 1 }
    /// Nil if the page does not tell, or the member is healing and so takes no part yet.
    var hasLeader: Bool? { isHealing ? nil : value("etcd_server_has_leader").map { $0 == 1 } }
    var connectedPeers: Set<UInt64> { ids("etcd_network_active_peers", by: "Remote") }
    /// The other members of its cluster. Older releases of etcd do not tell them.
    var knownPeers: Set<UInt64> { ids("etcd_network_known_peers", by: "Remote").filter { $0 != memberID } }

    var supervisor: ProcessSupervisor? {
        values("etcd_server_supervisor", by: "name").first.flatMap { ProcessSupervisor(rawValue: $0.label) }
    }

    /// The values of the flags that all members should have alike.
    var settings: [String: String] {
        var own = self
        own.samples = samples.filter { $0.key.hasPrefix("etcd_server_setting{") }
        let flags = own.values("etcd_server_setting", by: "flag").map { flag, _ in
            (flag, own.having("flag", flag).values("etcd_server_setting", by: "value").first?.label ?? "")
        }
        return Dictionary(flags) { first, _ in first }
    }

    var unreachablePeerURLs: [String] {
        values("etcd_network_peer_url_unreachable", by: "URL").filter { $0.value == 1 }.map(\.label)
    }

    /// The label `reason` that a metric has for one member.
    func reason(_ name: String, of member: UInt64) -> String? {
        having("member", String(member, radix: 16)).values(name, by: "reason").first?.label
    }

    private func having(_ label: String, _ value: String) -> Metrics {
        var own = self
        let pair = "\(label)=\"\(value)\""
        own.samples = samples.filter { $0.key.contains(pair) }
        return own
    }

    private func ids(_ name: String, by label: String) -> Set<UInt64> {
        Set(values(name, by: label).compactMap { $0.value >= 1 ? UInt64($0.label, radix: 16) : nil })
    }
}
