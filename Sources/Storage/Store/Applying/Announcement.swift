import EtcdAPI
import Raft
import SwiftProtobuf
import Wire

/// What a member tells the cluster through the log, in the form of etcd 3.5 or in the bare one of 3.4.
///
/// These entries also keep `Membership.hasEtcd`, by who has written them:
///
///     attributes published by                        recognised by                hasEtcd
///     this server                                    field `markNumber`; if bare, stays
///                                                    the loop number of its id
///     a release of this server before that field     the loop number of its id    false
///     etcd                                           neither                      true
///
/// etcd publishes with one of its first ids, whose low bits count from 1.
package enum Announcement: Sendable, Equatable {
    /// Members that have no origin (`History`) adopt the one that is given here.
    case attributes(MemberID, name: String, clientURLs: [String], origin: UInt64? = nil)
    case clusterVersion(ClusterVersion)
    /// Every member runs this server. To other programs it is the present cluster version once more.
    case noEtcdLeft(ClusterVersion)

    /// The loop number in the ids with which every release of this server publishes its attributes.
    package static let loop = RequestIDs.loopsMax - 1
    /// A field that etcd's messages do not have, and that etcd passes over.
    package static let markNumber = 100
    static let originNumber = 101

    /// The data of the entry. `isBare` chooses the only form that etcd 3.4 can apply.
    package func entry(id: UInt64, by asker: AuthIdentity, isBare: Bool) -> [UInt8] {
        if isBare {
            return V2Request.with {
                $0.id = id
                $0.method = "PUT"
                ($0.path, $0.val) = bare
            }.encoded
        }
        let (kind, message) = request
        return asker.entry(kind, message, id: id)
    }

    private var bare: (path: String, value: String) {
        switch self {
        case .attributes(let member, let name, let urls, let origin):
            let json = JSONWriter.object(.stored) { json in
                json.text("name", name)
                json.array("clientURLs", urls) { $0.text(nil, $1) }
                if let origin { json.number("origin", origin) }
            }
            return ("/0/members/\(member.hex)/attributes", json.string)
        case .clusterVersion(let version), .noEtcdLeft(let version): return ("/0/version", version.text)
        }
    }

    private var request: (InternalRaftRequest.Kind, [UInt8]) {
        switch self {
        case .attributes(let member, let name, let urls, let origin):
            var message = MembershipClusterMemberAttrSetRequest.with {
                $0.memberID = member.rawValue
                $0.memberAttributes.name = name
                $0.memberAttributes.clientUrls = urls
            }.encoded
            message.appendField(Self.markNumber, true)
            if let origin { message.appendField(Self.originNumber, origin) }
            return (.clusterMemberAttrSet, message)
        case .clusterVersion(let version), .noEtcdLeft(let version):
            var message = MembershipClusterVersionSetRequest.with { $0.ver = version.text }.encoded
            message.appendField(Self.markNumber, self == .noEtcdLeft(version))
            return (.clusterVersionSet, message)
        }
    }
}
