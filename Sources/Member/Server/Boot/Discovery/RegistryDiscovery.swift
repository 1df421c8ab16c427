import DaemonConfiguration
import Logging
import Net
import Raft
import Recovery
import Store

/// Founds a cluster whose members know only a token and another etcd (v3 discovery):
///
///     /_etcd/registry/TOKEN/_config/size       how many found the cluster
///     /_etcd/registry/TOKEN/members/ID         `name=url,…` of each that wants to
///
/// The members with the lowest create revisions are the founders. Later ones are told that the cluster is
/// full.
struct RegistryDiscovery {
    private static let pause: Duration = .seconds(1)

    let flags: ServerConfiguration.Discovery
    let name: String
    let advertised: [ListenURL]
    let logger: Logger

    /// Slashes around the token do not count.
    private var prefix: String {
        "/_etcd/registry/" + flags.token.split(separator: "/").map { $0 + "/" }.joined()
    }

    /// Registers this member and waits for the others. Returns `name=url,…` of all founders.
    func initialCluster() throws(BootError) -> String {
        var registry = try Registry(flags, logger: logger)
        let urls = advertised.map(\.description)
        let own = prefix + "members/" + MemberID(peerURLs: urls, token: flags.token).hex
        let size = try clusterSize(&registry)
        var founders = try candidates(&registry).prefix(size)
        if !founders.contains(where: { $0.key == own }) {
            if founders.count == size { throw full }
            try registry.put(own, urls.map { "\(name)=\($0)" }.joined(separator: ","))
        }
        var known = -1
        while true {
            founders = try candidates(&registry).prefix(size)
            if founders.count == size { break }
            if founders.count != known {
                known = founders.count
                logger.info(
                    "waiting for the other founders",
                    metadata: ["found": .stringConvertible(known), "size": .stringConvertible(size)])
            }
            Thread.pause(for: Self.pause)
        }
        guard founders.contains(where: { $0.key == own }) else { throw full }
        return founders.map(\.value).joined(separator: ",")
    }

    /// An entry that names no URL is passed over, as every etcd does.
    private func candidates(_ registry: inout Registry) throws(BootError) -> [Registry.Entry] {
        try registry.entries(below: prefix + "members/").filter { $0.value.contains("=") }
    }

    private var full: BootError {
        BootError.cluster(
            "discovery: cluster is full; add this member to the running cluster, or use another token")
    }

    private func clusterSize(_ registry: inout Registry) throws(BootError) -> Int {
        let key = prefix + "_config/size"
        let entries = try registry.entries(below: prefix + "_config/")
        guard let entry = entries.first(where: { $0.key == key }) else {
            throw BootError.cluster("discovery: size key not found; put the number of members at \(key)")
        }
        guard let size = Int(entry.value), size > 0 else {
            throw BootError.cluster("discovery: size key is bad: \(entry.value)")
        }
        return size
    }
}
