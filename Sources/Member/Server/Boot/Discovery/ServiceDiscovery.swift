import DaemonConfiguration
import Logging
import Net
import Recovery
import Wire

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
    let logger: Logger
    var find: (String) -> [ServiceRecord]? = ServiceRecord.find

    /// `name=url,…`
    func initialCluster(resolve: (String) -> [String]) throws(BootError) -> String {
        let urls = try recordedURLs()
        let own = urls.filter { url in advertised.contains { $0.isSame(as: url, resolve: resolve) } }
        if own.isEmpty {
            throw BootError.cluster(
                "cannot find local etcd member \(goQuoted(name)) in SRV records: none of "
                    + "\(goList(urls.map(\.description))) leads to --initial-advertise-peer-urls")
        }
        // If this member has a URL of each scheme, the others have too. Otherwise each record is a member.
        let isPaired = Set(own.map(\.scheme)).count > 1
        var numbers: [String: Int] = [:]
        var seen: [ListenURL] = []
        let members = urls.map { url in
            if own.contains(url) { return "\(name)=\(url)" }
            let rank = seen.count { $0.scheme == url.scheme && $0.host == url.host }
            seen.append(url)
            let member = isPaired ? "\(url.host) \(rank)" : url.description
            let number = numbers[member] ?? numbers.count
            numbers[member] = number
            return "\(number)=\(url)"
        }
        return members.joined(separator: ",")
    }

    private func recordedURLs() throws(BootError) -> [ListenURL] {
        var urls: [ListenURL] = []
        var (asked, failed): ([String], [String]) = ([], [])
        for (service, scheme) in [("etcd-server-ssl", ListenURL.Scheme.https), ("etcd-server", .http)] {
            let query = "_\(service)\(suffix.isEmpty ? "" : "-\(suffix)")._tcp.\(domain)"
            let records = find(query)
            asked.append(query)
            if records == nil { failed.append(query) }
            urls += (records ?? []).map { ListenURL(scheme: scheme, host: $0.target, port: $0.port) }
        }
        if urls.isEmpty {
            throw BootError.cluster(
                failed.first.map { "--discovery-srv: no name server answered for \($0)" }
                    ?? "--discovery-srv: there are no SRV records of \(asked.joined(separator: " or "))")
        }
        for query in failed {
            logger.warning("failed to resolve during SRV discovery", metadata: ["name": "\(query)"])
        }
        // A port that both services name speaks only one scheme, which is taken to be that of this member.
        return urls.filter { url in
            advertised.contains { $0.scheme == url.scheme }
                || !urls.contains { $0.address == url.address && $0.scheme != url.scheme }
        }
    }
}
