import DaemonConfiguration
import MemberCore
import Net

/// Finds the founders of a cluster in the SRV records of a domain (--discovery-srv):
///
///     _etcd-server-ssl._tcp.DOMAIN    peer URLs of https
///     _etcd-server._tcp.DOMAIN        peer URLs of http
///
/// With --discovery-srv-name `N` they are `_etcd-server-N`. The record that leads to this member's advertised
/// URL takes its name, the others are numbered.
struct ServiceDiscovery {
    let domain: String
    /// --discovery-srv-name
    let suffix: String
    let name: String
    let advertised: [ListenURL]
    let resolve: (String) -> [String]
    var find: (String) -> [ServiceRecord]? = ServiceRecord.find

    /// `name=url,…`
    func initialCluster() throws(BootError) -> String {
        var members: [String] = []
        var unnamed = 0
        var asked: [String] = []
        for (service, scheme) in [("etcd-server-ssl", ListenURL.Scheme.https), ("etcd-server", .http)] {
            let query = "_\(service)\(suffix.isEmpty ? "" : "-\(suffix)")._tcp.\(domain)"
            asked.append(query)
            guard let records = find(query) else {
                throw BootError.cluster("--discovery-srv: no name server answered for \(query)")
            }
            for record in records {
                let url = ListenURL(scheme: scheme, host: record.target, port: record.port)
                if isOwn(url) {
                    members.append("\(name)=\(url)")
                } else {
                    members.append("\(unnamed)=\(url)")
                    unnamed += 1
                }
            }
        }
        if members.isEmpty {
            throw BootError.cluster(
                "--discovery-srv: there are no SRV records of \(asked.joined(separator: " or "))")
        }
        return members.joined(separator: ",")
    }

    private func isOwn(_ url: ListenURL) -> Bool {
        let addresses = Set(addresses(of: url.host))
        return advertised.contains { own in
            own.scheme == url.scheme && own.port == url.port
                && !addresses.isDisjoint(with: self.addresses(of: own.host))
        }
    }

    private func addresses(of host: String) -> [String] { [host] + resolve(host) }
}
