import Raft
import Recovery
import Replication
import Store

/// The names and connections of a member.
extension Member {
    var name: String { "m\(address)" }
    var url: String { "http://10.0.0.\(address + 1):2380" }

    /// A stream needs both directions of its link.
    var linkedPeers: [Member] {
        cluster.members.filter {
            $0 !== self && isConnected(to: $0) && cluster.network.reaches(from: place, to: $0.place)
        }
    }

    func isConnected(to peer: Member) -> Bool {
        peer.running != nil && cluster.network.reaches(from: peer.place, to: place) && !refuses(peer)
            && cluster.strangers[peer.url] == nil
    }

    /// Whether the transport refuses what `sender` sends, because it is of another history. In other runs the
    /// later guards against foreign files are tried, which etcd and earlier releases depend on.
    func refuses(_ sender: Member) -> Bool {
        guard cluster.scenario.isDrill || isLeftOut || sender.isLeftOut,
            let own = running?.membership.history,
            let told = sender.running?.membership.history ?? sender.lastHistory
        else { return false }
        return own.contradicts(told)
    }
}

extension Cluster {
    /// The --members-file of all machines, once the members are started with --initial-cluster-state=auto.
    var list: MemberList? {
        let listed = scenario.liveness == nil ? administrator?.members : members
        guard let listed, members.contains(where: \.isAutomatic) else { return drillList }
        return MemberList(peers: listed.map(\.line), checksum: listed.map(\.name).joined())
    }

    /// A URL leads to the newest machine that has it.
    func process(at url: String) -> Member? { strangers[url] == nil ? members.last { $0.url == url } : nil }
}
