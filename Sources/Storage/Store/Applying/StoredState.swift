import Backend
import MVCC
import Raft
import Wire

/// What the buckets beside the keys hold when the database is opened (docs/formats.md).
///
/// Meta: `consistent_index` and `term` as 8 big-endian bytes, `confState` as JSON like etcd's:
/// `{"voters":[1,2],"learners":[3],"auto_leave":false}`, empty lists left out.
package struct StoredState: Sendable, Equatable {
    /// The last entry whose effects are in the database; 0 in a fresh one.
    package var consistentIndex = LogIndex(0)
    package var consistentTerm = Term(0)
    /// Nil in a state of etcd or of an earlier release.
    package var stamp: HistoryStamp?
    /// Raft's configuration at that entry; nil when none was applied.
    package var configuration: ConfigurationState?
    package var leases: [LeaseRecord] = []
    package var alarms: [AlarmRecord] = []
    package var members: [ClusterMember] = []
    package var removed: [MemberID] = []
    package var forcedRemovals: [MemberID: ForcedRemoval] = [:]
    package var clusterVersion: ClusterVersion?
    package var downgrade = DowngradeTarget(enabled: false, version: "")
    package var hasEtcd = false
    package var lastBump: BumpRecord?
    var refusedLearners: [MemberID: ClusterMember] = [:]
    package var auth = StoredAuth()

    /// A fresh store's.
    package init() {}

    enum Key {
        static let configuration = Array("confState".utf8)
    }

    /// A value of a bucket that cannot be read: the database is damaged or of another kind.
    package enum LoadError: Error, Equatable, CustomStringConvertible {
        case backend(BackendError)
        case keys(MVCCError)
        case damaged(Bucket, key: [UInt8])
        /// It stands for this entry, not for the one it was said to stand for.
        case position(EntryID)

        package var description: String {
            switch self {
            case .backend(let error): "\(error)"
            case .keys(let error): "\(error)"
            case .damaged(let bucket, let key):
                "the record of bucket \(bucket.name) with key \(String(decoding: key, as: UTF8.self)) "
                    + "is damaged"
            case .position(let id):
                "its entry is index \(id.index.rawValue) of term \(id.term.rawValue), not what its name says"
            }
        }
    }

    /// Reads all of it.
    package static func load(from environment: Environment) throws(LoadError) -> StoredState {
        let transaction: ReadTransaction
        do { transaction = try environment.read() } catch { throw .backend(error) }
        return try load(from: transaction)
    }

    /// Reads all of it in one view.
    package static func load(from transaction: borrowing ReadTransaction) throws(LoadError) -> StoredState {
        var state = StoredState()
        for bucket in Bucket.allCases where bucket != .key {
            var damaged: [UInt8]?
            do {
                try transaction.forEach(bucket) { key, value in
                    let isRead = state.take(bucket, key.copied(), value.copied())
                    if !isRead { damaged = key.copied() }
                    return isRead
                }
            } catch { throw .backend(error) }
            if let damaged { throw .damaged(bucket, key: damaged) }
        }
        return state
    }

    /// Adds one record of any bucket but `key`. False when it cannot be read.
    package mutating func take(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) -> Bool {
        switch bucket {
        case .meta: return takeMeta(key, value)
        case .lease:
            guard let record = StoredState.lease(value), record.bucketKey == key else { return false }
            leases.append(record)
        case .auth, .authUsers, .authRoles: return auth.take(bucket, key, value)
        case .alarm:
            guard let alarm = unsafe AlarmRecord(decoding: key.span.bytes) else { return false }
            alarms.append(alarm)
        case .members:
            guard let member = ClusterMember(json: value) else { return false }
            members.append(member)
        case .membersRemoved:
            guard let id = MemberID(hex: String(decoding: key, as: UTF8.self)) else { return false }
            removed.append(id)
            forcedRemovals[id] = ForcedRemoval(value)
        case .cluster:
            if key == Array("clusterVersion".utf8) {
                clusterVersion = ClusterVersion(String(decoding: value, as: UTF8.self))
                return clusterVersion != nil
            }
            if key == Membership.etcdRecord.key { hasEtcd = true }
            if key == BumpRecord.key { lastBump = BumpRecord(decoding: value) }
            if key.starts(with: Membership.refusedLearnerPrefix) {
                guard let learner = ClusterMember(json: value) else { return false }
                refusedLearners[learner.id] = learner
            }
            if key == Array("downgrade".utf8) {
                guard let target = DowngradeTarget(json: value) else { return false }
                downgrade = target
            }
        case .key: break
        }
        return true
    }

    private mutating func takeMeta(_ key: [UInt8], _ value: [UInt8]) -> Bool {
        let number = value.count == 8 ? value.reduce(0 as UInt64) { $0 << 8 | UInt64($1) } : nil
        switch key {
        case MetaKey.consistentIndex:
            consistentIndex = LogIndex(number ?? 0)
            return number != nil
        case MetaKey.term:
            consistentTerm = Term(number ?? 0)
            return number != nil
        case MetaKey.stamp:
            // Its key sorts behind that of the index.
            stamp = HistoryStamp(record: value, at: consistentIndex.rawValue)
            return true
        case Key.configuration:
            configuration = StoredState.configuration(value)
            return configuration != nil
        default:
            return true
        }
    }

    private static func lease(_ value: [UInt8]) -> LeaseRecord? {
        do { return try unsafe LeaseRecord(decoding: value.span.bytes) } catch { return nil }
    }

    static func stored(_ configuration: ConfigurationState) -> BucketChange {
        BucketChange(.meta, key: Key.configuration, value: Array(configuration.json.utf8))
    }

    static func configuration(_ value: [UInt8]) -> ConfigurationState? {
        guard let json = JSONValue(parsing: value), case .object = json else { return nil }
        func list(_ name: String) -> [MemberID] {
            guard case .array(let values)? = json[name] else { return [] }
            return values.compactMap(\.unsigned).map { MemberID($0) }.sorted()
        }
        return ConfigurationState(
            voters: list("voters"), learners: list("learners"), votersOutgoing: list("voters_outgoing"),
            learnersNext: list("learners_next"), autoLeave: json["auto_leave"]?.flag ?? false)
    }

    /// Hands all but the accounts to the parts that keep it, and attaches every live key with a lease to it.
    func restore(
        lessor: Lessor, membership: Membership, alarms: Alarms, keyspace: Keyspace
    ) throws(LoadError) {
        let history: History
        do { history = try self.history(beside: keyspace) } catch { throw .keys(error) }
        (membership.lineage, membership.origin) = (history.lineage, history.origin ?? 0)
        (membership.forcedRemovals, membership.lastBump) = (forcedRemovals, lastBump)
        membership.restore(
            members: members, removed: removed, clusterVersion: clusterVersion, downgrade: downgrade,
            refusedLearners: refusedLearners)
        _ = membership.setHasEtcd(hasEtcd)
        alarms.restore(self.alarms)
        var attached: [(key: [UInt8], lease: Int64)] = []
        if !leases.isEmpty {
            do {
                try StoredState.forEachLeasedKey(keyspace) { key, lease in attached.append((key, lease)) }
            } catch { throw .keys(error) }
        }
        lessor.restore(leases, attached: attached)
    }

    package static func forEachLeasedKey(
        _ keyspace: Keyspace, _ body: (_ key: [UInt8], _ lease: Int64) -> Void
    ) throws(MVCCError) {
        var options = SelectionOptions()
        options.use = .leases
        let selection = try keyspace.beginWrite().select(.all, options: options)
        defer { selection.release() }
        func attach(_ record: borrowing RawSpan) {
            if let pair = StoredPair(record) { body(record.copied(pair.key), pair.lease) }
        }
        for (position, match) in selection.matches.enumerated() where match.hasLease {
            do throws(MVCCError) { try selection.withRecord(position, attach) } catch {
                // The key must still go with its lease.
                guard let likely = keyspace.likelyRecord(of: match) else { throw error }
                unsafe attach(likely.span.bytes)
            }
        }
    }
}
