import Backend
import MVCC
import Raft
import Synchronization

/// What this member is in the cluster.
package enum LocalRole: UInt8, AtomicRepresentable {
    case voter
    /// The member was added as a voter. It is a learner until its log has caught up with that of the leader,
    /// and then becomes a voter without another request.
    case comingVoter
    /// It was added as a learner, and refuses what learners do not serve.
    case learner
}

/// The members of the cluster, as of the last entry that this member has applied.
///
/// The apply thread changes it, and every thread may read it. The voters and learners of Raft's configuration
/// are derived from it. Every change returns the records that have to be written into the buckets.
package final class Membership: Sendable {
    private struct State {
        var clusterID: UInt64
        var members: [MemberID: ClusterMember] = [:]
        var removed: Set<MemberID> = []
        var forcedRemovals: [MemberID: ForcedRemoval] = [:]
        var lastBump: BumpRecord?
        var clusterVersion: ClusterVersion?
        var downgrade = DowngradeTarget(enabled: false, version: "")
        var hasEtcd = false
        /// See `note(_:refusedWith:)`.
        var refusedLearners: [MemberID: ClusterMember] = [:]
    }

    /// The record of bucket `cluster` that exists while `hasEtcd` is true.
    package static let etcdRecord = (key: Array("hasEtcd".utf8), value: Array("true".utf8))

    /// The records of bucket `cluster` for refused learners have this key, followed by the id.
    static let refusedLearnerPrefix = Array("refusedLearner/".utf8)

    /// This member.
    package let localID: MemberID
    private let state: Mutex<State>
    /// Every call reads it, and therefore it is not protected by the lock.
    private let role = Atomic(LocalRole.voter)
    /// The value of `expectsEtcd`, which every write reads.
    private let isEtcdExpected = Atomic(false)
    private let rawLineage = Atomic(Lineage.unknown.rawValue)
    private let rawOrigin = Atomic<UInt64>(0)

    package init(localID: MemberID, clusterID: UInt64) {
        self.localID = localID
        state = Mutex(State(clusterID: clusterID))
    }

    package var clusterID: UInt64 { state.withLock { $0.clusterID } }

    package internal(set) var lineage: Lineage {
        get { Lineage(rawValue: rawLineage.load(ordering: .relaxed)) }
        set { rawLineage.store(newValue.rawValue, ordering: .relaxed) }
    }

    var origin: UInt64 {
        get { rawOrigin.load(ordering: .relaxed) }
        set { rawOrigin.store(newValue, ordering: .relaxed) }
    }

    /// Nil before the first entry is applied: an empty member belongs to no history yet.
    package var history: History? {
        state.withLock { $0.members.isEmpty } ? nil : History(lineage: lineage, origin: origin)
    }

    /// Those of `removedIDs` that --force-new-cluster has removed.
    package internal(set) var forcedRemovals: [MemberID: ForcedRemoval] {
        get { state.withLock { $0.forcedRemovals } }
        set { state.withLock { $0.forcedRemovals = newValue } }
    }

    /// Nil if the cluster has never gone on after a loss of writes.
    package internal(set) var lastBump: BumpRecord? {
        get { state.withLock { $0.lastBump } }
        set { state.withLock { $0.lastBump = newValue } }
    }

    /// All members by ascending id.
    package var members: [ClusterMember] {
        state.withLock { $0.members.values.sorted { $0.id < $1.id } }
    }

    package func member(_ id: MemberID) -> ClusterMember? { state.withLock { $0.members[id] } }

    package func isRemoved(_ id: MemberID) -> Bool { state.withLock { $0.removed.contains(id) } }

    package var removedIDs: [MemberID] { state.withLock { $0.removed.sorted() } }

    /// Whether this member is in the cluster as a learner.
    package var isLocalLearner: Bool { localRole != .voter }

    package var localRole: LocalRole { role.load(ordering: .relaxed) }

    /// The version of the cluster, or nil before it is set.
    package var clusterVersion: ClusterVersion? { state.withLock { $0.clusterVersion } }

    package var downgrade: DowngradeTarget { state.withLock { $0.downgrade } }

    /// Whether members may run etcd, by what the log says: from a takeover or an entry in which an etcd
    /// publishes itself, or from a downgrade, until an operator raises the version. It is the same on all
    /// members of this server at the same index, so it may decide what an entry does.
    package var hasEtcd: Bool { state.withLock { $0.hasEtcd } }

    /// Whether proposals have to allow for etcd: `hasEtcd`, or the cluster has a version before 3.4.
    package var expectsEtcd: Bool { isEtcdExpected.load(ordering: .relaxed) }

    /// Raft's configuration of exactly these members.
    package var configuration: ConfigurationState {
        let all = members
        return ConfigurationState(
            voters: all.filter { !$0.isLearner }.map(\.id), learners: all.filter(\.isLearner).map(\.id))
    }

    // Applying.

    /// Checks a change against the members as they are and makes it.
    ///
    /// Throws `memberNotFound` (for an unknown or removed member), `memberIDExists`, `peerURLExists` or
    /// `memberNotLearner`, and changes nothing then. The number of learners is checked before a change is
    /// proposed, because its limit is a flag of each member, and all members must come to the same result
    /// here. Only beside etcd, which refuses a second learner when it applies the entry, that is
    /// `tooManyLearners` here as well.
    func apply(_ change: MembershipChange) throws(StoreError) -> [BucketChange] {
        let result: Result<[BucketChange], StoreError> = state.withLock { state in
            if case .promote(let id) = change, state.members[id] == nil,
                let learner = state.refusedLearners.removeValue(forKey: id)
            {
                state.members[id] = learner
                return .success(
                    [Membership.storedRefusal(of: id, state)] + Membership.make(change, in: &state))
            }
            if let error = Membership.refusal(of: change, by: state) {
                return .failure(error)
            }
            return .success(Membership.make(change, in: &state))
        }
        noteLocal()
        return try result.get()
    }

    /// Keeps track of the learners that were refused for their number.
    ///
    /// From 3.6 on the limit is a flag of each etcd, which the log does not tell, so etcd may have such a
    /// learner. That changes no quorum until it is promoted. A leader proposes the promotion only of a
    /// learner that it has, so `apply` then admits it here too.
    func note(_ change: MembershipChange, refusedWith error: StoreError) -> [BucketChange] {
        state.withLock { state in
            let id = change.member
            let before = state.refusedLearners[id]
            switch change {
            case .add(let member) where error == .tooManyLearners: state.refusedLearners[id] = member
            case .update(_, let urls): state.refusedLearners[id]?.peerURLs = urls
            case .remove: state.refusedLearners[id] = nil
            case .add, .promote: break
            }
            return state.refusedLearners[id] == before ? [] : [Membership.storedRefusal(of: id, state)]
        }
    }

    var hasRefusedLearners: Bool { state.withLock { !$0.refusedLearners.isEmpty } }

    private static func storedRefusal(of id: MemberID, _ state: State) -> BucketChange {
        BucketChange(
            .cluster, key: refusedLearnerPrefix + id.hex.utf8,
            value: state.refusedLearners[id].map { Array($0.json.utf8) })
    }

    /// The reason for which a change would be refused now, or nil.
    package func refusal(of change: MembershipChange) -> StoreError? {
        state.withLock { Membership.refusal(of: change, by: $0) }
    }

    private func noteLocal() {
        var current = LocalRole.voter
        if let local = member(localID), local.isLearner {
            current = local.becomesVoter ? .comingVoter : .learner
        }
        role.store(current, ordering: .relaxed)
        isEtcdExpected.store(hasEtcd || servedVersion < .v3_4, ordering: .relaxed)
    }

    private static func refusal(of change: MembershipChange, by state: State) -> StoreError? {
        if state.removed.contains(change.member) { return .memberNotFound }
        let present = state.members[change.member]
        func isUsed(_ urls: [String]) -> Bool {
            state.members.values.contains { other in
                other.id != change.member && other.peerURLs.contains { urls.contains($0) }
            }
        }
        switch change {
        case .add(let member):
            if present != nil { return .memberIDExists }
            if isUsed(member.peerURLs) { return .peerURLExists }
            let isSecondLearner = member.isLearner && state.members.values.contains(where: \.isLearner)
            return state.hasEtcd && isSecondLearner ? .tooManyLearners : nil
        case .promote:
            return present.map { $0.isLearner ? nil : .memberNotLearner } ?? .memberNotFound
        case .remove:
            return present == nil ? .memberNotFound : nil
        case .update(_, let urls):
            return present == nil ? .memberNotFound : isUsed(urls) ? .peerURLExists : nil
        }
    }

    private static func make(_ change: MembershipChange, in state: inout State) -> [BucketChange] {
        let id = change.member
        switch change {
        case .add(let member): state.members[id] = member
        case .promote:
            state.members[id]?.isLearner = false
            state.members[id]?.becomesVoter = false
            state.members[id]?.wasUpdated = false
        case .update(_, let urls):
            state.members[id]?.peerURLs = urls
            if state.hasEtcd, state.members[id]?.isLearner == true { state.members[id]?.wasUpdated = true }
        case .remove:
            state.members[id] = nil
            state.removed.insert(id)
            return [
                BucketChange(.members, key: Array(id.hex.utf8), value: nil),
                BucketChange(.membersRemoved, key: Array(id.hex.utf8), value: Array("removed".utf8)),
            ]
        }
        return state.members[id].map { [stored($0)] } ?? []
    }

    private static func stored(_ member: ClusterMember) -> BucketChange {
        BucketChange(.members, key: Array(member.id.hex.utf8), value: Array(member.json.utf8))
    }

    /// Stores the name and client URLs that a member has published. Ignores an unknown member.
    func setAttributes(of id: MemberID, name: String, clientURLs: [String]) -> [BucketChange] {
        state.withLock { state in
            guard var member = state.members[id] ?? state.refusedLearners[id] else { return [] }
            member.name = name
            member.clientURLs = clientURLs
            if state.members[id] == nil {
                state.refusedLearners[id] = member
                return [Membership.storedRefusal(of: id, state)]
            }
            state.members[id] = member
            return [Membership.stored(member)]
        }
    }

    func setClusterVersion(_ version: ClusterVersion) -> [BucketChange] {
        state.withLock { $0.clusterVersion = version }
        noteLocal()
        return [BucketChange(.cluster, key: Array("clusterVersion".utf8), value: Array(version.text.utf8))]
    }

    func setDowngrade(_ target: DowngradeTarget) -> [BucketChange] {
        state.withLock { $0.downgrade = target }
        return [BucketChange(.cluster, key: Array("downgrade".utf8), value: Array(target.json.utf8))]
    }

    func setHasEtcd(_ hasEtcd: Bool) -> [BucketChange] {
        if hasEtcd == self.hasEtcd { return [] }
        state.withLock { $0.hasEtcd = hasEtcd }
        noteLocal()
        return [
            BucketChange(.cluster, key: Self.etcdRecord.key, value: hasEtcd ? Self.etcdRecord.value : nil)
        ]
    }

    /// Takes over what the buckets hold.
    func restore(
        members: [ClusterMember], removed: [MemberID], clusterVersion: ClusterVersion?,
        downgrade: DowngradeTarget, refusedLearners: [MemberID: ClusterMember] = [:]
    ) {
        state.withLock { state in
            state.members = Dictionary(members.map { ($0.id, $0) }, uniquingKeysWith: { $1 })
            state.removed = Set(removed)
            state.clusterVersion = clusterVersion
            state.downgrade = downgrade
            state.refusedLearners = refusedLearners
        }
        noteLocal()
    }
}
