import EtcdAPI
import Raft

/// A rare change of the cluster that is written to the server's log when it is applied.
package enum StateEvent: Sendable, Equatable {
    /// `before`: the member as it was, nil when it is new.
    case membership(MembershipChange, before: ClusterMember?)
    /// A member told its name and its client URLs.
    case published(ClusterMember)
    /// `before` is nil when the cluster had no version yet.
    case clusterVersion(ClusterVersion, before: ClusterVersion?)
    case downgrade(DowngradeTarget)
    case alarmRaised(AlarmRecord)
    case alarmDisarmed(AlarmRecord)
    /// The first entry since the start that writes at or below this key of etcd's v2 API, which is not kept.
    case version2Write(LogIndex, key: String)
    /// History before this revision cannot be read any more.
    case compacted(Int64)
    case bumped(BumpRecord)
    /// A request of the Auth service that changed something, with its first two fields: the user or role it
    /// is about, and what that one got or lost.
    case auth(InternalRaftRequest.Kind, subject: [UInt8], object: [UInt8])
}
