import Backend
import MVCC
import Raft
import Recovery
import Replication
import RunningMember
import Store

/// What a running member knows without asking a peer. The driver of the `Supervisor` fills it anew for every
/// input.
package struct MemberState {
    let membership: Membership
    var localID: MemberID
    var clusterID: UInt64
    var members: [ClusterMember]
    var removed: [MemberID]
    var history: History?
    var leader: MemberID?
    /// On a leader: the index up to which the log of each member equals its own.
    var progress: [MemberID: LogIndex] = [:]
    /// What Raft waits for while it heals.
    var healing: HealingStage?
    var health = Health()
    var isStopRequested = false
    /// How often a leader has asked this member to take over.
    var handoverCount = 0

    var revisions = Revisions(keys: 1, compaction: -1, auth: 1)
    /// See `DoubtfulEntries`.
    var doubtCount: UInt64 = 0
    var intrusion: UInt64 = 0
    var alarms: [AlarmRecord] = []
    /// Whether an entry has made the database larger since the alarms last changed.
    var hasGrown = false
    var isAuthEnabled = false
    var isCompactionHeldBack = false
    var isDamaged = false
    var durableIndex: LogIndex?

    /// Nil while --members-file cannot be used.
    package var list: MemberList?
    /// The members from which a stream is up.
    package var connected: Set<MemberID> = []
    /// Every other member, with nil for one that is not connected.
    package var programs: [MemberID: PeerProgram?] = [:]
    package var space = DatabaseSpace()
    /// Seconds since 1970. It may be wrong or jump, so nothing but `HashRota` goes by it.
    package var timeOfDay: Int64 = 0

    init(_ membership: Membership, leader: MemberID?) {
        (self.membership, self.leader) = (membership, leader)
        (localID, clusterID) = (membership.localID, membership.clusterID)
        (members, removed, history) = (membership.members, membership.removedIDs, membership.history)
    }

    package init(_ store: MemberStore, _ status: MemberStatus) {
        let (standing, keyspace) = (status.standing, store.keyspace)
        self.init(store.membership, leader: standing.leader)
        history = status.toldHistory(of: store.membership)
        (progress, healing, health) = (status.progress, standing.healing, standing.health)
        (isStopRequested, handoverCount) = (status.stop != .running, standing.handoverCount)
        revisions = Revisions(
            keys: keyspace.currentRevision, compaction: keyspace.compactedRevision, auth: store.auth.revision)
        (doubtCount, isAuthEnabled) = (store.doubtfulEntries.count, store.auth.isEnabled)
        intrusion = store.doubtfulEntries.intrusion
        (alarms, hasGrown) = (store.alarms.list(), store.alarms.hasGrown)
        isCompactionHeldBack = keyspace.isCompactionHeldBack
        (isDamaged, durableIndex) = (keyspace.environment.damage != nil, status.durableIndex)
    }

    var provenance: Provenance { Provenance(membership, history: history) }
    var leads: Bool { leader == localID }
    var local: ClusterMember? { members.first { $0.id == localID } }
    /// The leader, if that is another member and this one could take its place.
    var leadingPeer: ClusterMember? { local?.isLearner == false ? others.first { $0.id == leader } : nil }
    var others: [ClusterMember] { members.filter { $0.id != localID } }
    var unconnected: [ClusterMember] { others.filter { !connected.contains($0.id) } }
    var isWhole: Bool { leader != nil && unconnected.isEmpty }
    var voterCount: Int { members.count { !$0.isLearner } }
    /// Whether members may run etcd, which refuses a second learner.
    var hasEtcd: Bool { membership.hasEtcd }
    var compatibility: Compatibility { Compatibility(membership, programs: programs) }

    /// What has to happen before a leader can add a learner that becomes a voter. Nil if it can.
    var obstacleToSuccessors: String? {
        let peers = compatibility
        if peers.meetsEtcd { return "the last member of etcd to be migrated" }
        if peers.obstacle(to: .init(.learner)) != nil { return "a cluster version that has learners" }
        guard let learner = obstructingLearner else { return nil }
        return "the promotion or removal of "
            + NamedPeer(learner).described("is the one learner that etcd allows")
    }

    /// The learner beside which etcd allows no other, in a cluster that may go back to etcd.
    var obstructingLearner: ClusterMember? {
        hasEtcd ? members.first { $0.isLearner && !$0.becomesVoter } : nil
    }

    /// Nil unless the member is connected.
    func program(of id: MemberID) -> PeerProgram? { programs[id] ?? nil }
}

/// The numbers of a member that only grow.
struct Revisions {
    var keys: Int64
    /// These two are nil for a peer that has not told them.
    var compaction: Int64?
    var auth: UInt64?

    /// The name of the first number that is above that of `other`.
    func excess(over other: Revisions) -> String? {
        if keys > other.keys { return "revision" }
        if let compaction, let theirs = other.compaction, compaction > theirs { return "compacted revision" }
        if let auth, let theirs = other.auth, auth > theirs { return "auth revision" }
        return nil
    }
}
