import DaemonConfiguration
import Logging
import Peers
import Raft
import Store

extension Booter {
    /// A member without a log: its identity, and the other members of its cluster.
    struct Newcomer {
        var localID: MemberID
        var clusterID: UInt64
        var start: Node.Start
        var others: [PeerAddress]

        init(_ localID: MemberID, _ clusterID: UInt64, _ start: Node.Start, _ members: [ClusterMember]) {
            self.localID = localID
            self.clusterID = clusterID
            self.start = start
            others = members.filter { $0.id != localID }.map { PeerAddress(id: $0.id, urls: $0.peerURLs) }
        }
    }

    /// Finds the identity of this member from --initial-cluster, or from the running members if it joins a
    /// cluster.
    func newcomer() throws(BootError) -> Newcomer {
        let configuration = try discovered()
        switch configuration.cluster.initialState {
        case .new:
            let founding = try Founding(configuration, resolve: resolve)
            try founding.checkFirstStart(security)
            return Newcomer(
                founding.localID, founding.clusterID, .bootstrap(founding.members), founding.founders)
        case .existing:
            let joining = try Joining(configuration, security)
            return Newcomer(joining.localID, joining.clusterID, .join, joining.members)
        }
    }

    /// Returns the configuration with the initial cluster that discovery has found, if discovery is
    /// configured.
    private func discovered() throws(BootError) -> ServerConfiguration {
        var configuration = configuration
        let flags = configuration.cluster.discovery
        let (name, advertised) = (configuration.member.name, configuration.cluster.advertisePeerURLs)
        if !flags.srvDomain.isEmpty {
            let discovery = ServiceDiscovery(
                domain: flags.srvDomain, suffix: flags.srvName, name: name, advertised: advertised,
                resolve: resolve)
            configuration.cluster.initialCluster = try discovery.initialCluster()
        } else if !flags.endpoints.isEmpty, configuration.cluster.initialState == .new {
            let discovery = RegistryDiscovery(
                flags: flags, name: name, advertised: advertised, logger: logger)
            configuration.cluster.initialCluster = try discovery.initialCluster()
            configuration.cluster.token = flags.token
        } else {
            return configuration
        }
        let found = configuration.cluster.initialCluster
        logger.info("found the initial cluster", metadata: ["initial-cluster": "\(found)"])
        return configuration
    }
}
