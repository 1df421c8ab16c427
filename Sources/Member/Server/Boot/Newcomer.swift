import DaemonConfiguration
import Logging
import Raft
import Recovery
import Store

extension Booter {
    private var names: NameWait { NameWait(resolve: resolve, logger: logger, patience: namePatience) }

    /// Finds the identity of this member from --initial-cluster, or from the running members if it joins a
    /// cluster.
    func newcomer() throws(BootError) -> Newcomer {
        let configuration = try discovered()
        switch configuration.cluster.initialState {
        case .new, .auto:
            let bootstrap = try bootstrap(configuration)
            // `AutomaticStart` has asked the others already.
            if configuration.cluster.initialState == .new { try bootstrap.checkFirstStart(security) }
            return Newcomer(
                localID: bootstrap.localID, clusterID: bootstrap.clusterID,
                start: .bootstrap(bootstrap.members),
                members: bootstrap.founders)
        case .existing:
            let joining = try Joining(configuration, security, names: names)
            return Newcomer(
                localID: joining.localID, clusterID: joining.clusterID, start: .join, members: joining.members
            )
        }
    }

    func bootstrap(_ configuration: ServerConfiguration) throws(BootError) -> Bootstrap {
        try names.attempt { resolve throws(BootError) in try Bootstrap(configuration, resolve: resolve) }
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
                logger: logger)
            configuration.cluster.initialCluster = try names.attempt(discovery.initialCluster)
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
