import Raft
import Store
import Wire

/// The v2 store that etcd keeps in `snapshot.data`, with nothing in it but the cluster.
///
/// etcd 3.4 and 3.5 take the members and the cluster version from it alone, and 3.6 must be able to parse it.
///
///     /0/members/ID/raftAttributes    {"peerURLs":[…],"isLearner":true}
///     /0/members/ID/attributes        {"name":"…","clientURLs":[…]}, once the member has published them
///     /0/removed_members/ID           empty
///     /0/version                      3.5.0
///     /1                              the keys of the v2 API: none
///
/// `RecoveredMembership.init(etcdStore:)` reads it. Source: etcd server/etcdserver/api/membership/storev2.go.
package enum V2Tree {
    private enum Node {
        case value(String)
        case directory([(name: String, node: Node)])
    }

    /// The JSON of the store. etcd keeps its own defaults for the watchers and statistics, which are left
    /// out.
    package static func encode(
        members: [ClusterMember], removed: [MemberID], clusterVersion: ClusterVersion?
    ) -> [UInt8] {
        var cluster: [(name: String, node: Node)] = [
            ("members", .directory(members.map { ($0.id.hex, node(of: $0)) })),
            ("removed_members", .directory(removed.map { ($0.hex, .value("")) })),
        ]
        if let clusterVersion { cluster.append(("version", .value(clusterVersion.text))) }
        let root = Node.directory([("0", .directory(cluster)), ("1", .directory([]))])
        return JSONWriter.object(.stored) { json in
            write(root, named: "Root", path: "", to: &json)
            json.number("CurrentIndex", 0)
            json.number("CurrentVersion", 2)
        }.bytes
    }

    private static func node(of member: ClusterMember) -> Node {
        let raft = JSONWriter.object(.stored) { json in
            json.array("peerURLs", member.peerURLs) { $0.text(nil, $1) }
            json.flag("isLearner", omitEmpty: member.isLearner)
        }
        let published = JSONWriter.object(.stored) { json in
            json.text("name", omitEmpty: member.name)
            json.texts("clientURLs", omitEmpty: member.clientURLs)
        }
        var children: [(name: String, node: Node)] = [("raftAttributes", .value(raft.string))]
        if member.isStarted || !member.clientURLs.isEmpty {
            children.append(("attributes", .value(published.string)))
        }
        return .directory(children)
    }

    /// etcd tells a value from an empty directory by `Children`, which is null for a value.
    private static func write(_ node: Node, named name: String, path: String, to json: inout JSONWriter) {
        json.object(name) { json in
            json.text("Path", path.isEmpty ? "/" : path)
            json.number("CreatedIndex", 0)
            json.number("ModifiedIndex", 0)
            json.text("ExpireTime", "0001-01-01T00:00:00Z")
            switch node {
            case .value(let value):
                json.text("Value", value)
                json.raw("Children", "null")
            case .directory(let children):
                json.text("Value", "")
                json.object("Children") { json in
                    for (name, child) in children {
                        write(child, named: name, path: path + "/" + name, to: &json)
                    }
                }
            }
        }
    }
}
