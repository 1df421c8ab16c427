import Raft
import Store

/// The calls of the transport to its owner, always on the transport's event loop.
///
/// They come while a socket is being read. So the owner collects them, and acts at the end of the pass
/// (`EventLoop.atEndOfPass`). It may call the transport at once.
package protocol PeerHost: AnyObject {
    /// Comes before the messages of each connection. `version` is that of the etcd which the member runs,
    /// and nil for this server.
    func met(_ id: MemberID, etcd version: ClusterVersion?)
    /// A message for this member, from one that is not removed. Never `.snapshot`.
    func received(_ message: Message)
    /// A `.snapshot` message whose file is complete. Its digest was verified, it has its final name, `path`,
    /// and the file and its folder are synced.
    func received(snapshot message: Message, at path: String)
    /// The index of the newest snapshot that is on its way in, and for how long it has waited for its sender.
    /// It is nil when there is none any more, which is told after the message of one that has arrived.
    func receiving(snapshot index: LogIndex?, idle: Duration)
    /// The members from which a stream is up have changed.
    func connected(to members: Set<MemberID>)
    /// A message to this member was dropped, or its last stream was lost.
    func unreachable(_ id: MemberID)
    /// A `PeerTransport.sendSnapshot` has ended. There is one such call for each that no later one for the
    /// same member has superseded. It never comes from within `sendSnapshot`.
    func snapshotSent(to id: MemberID, hasArrived: Bool)
    /// `id` said (403 to a message, 410 to a stream) that this member was removed from the cluster for good.
    /// It is called once for each member that says so. This member has to stop.
    func removed(by id: MemberID)
    /// A member of another cluster or history, which has these peer URLs, has asked `member` for a stream and
    /// was refused.
    func called(byCluster id: UInt64, from urls: [String], as member: MemberID)
}

extension PeerHost {
    package func receiving(snapshot index: LogIndex?, idle: Duration) {}
    package func connected(to members: Set<MemberID>) {}
    package func called(byCluster id: UInt64, from urls: [String], as member: MemberID) {}
}
