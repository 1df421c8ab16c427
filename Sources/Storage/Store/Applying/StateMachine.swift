import Backend
import EtcdAPI
import MVCC
import Raft
import Wire

/// The results of a batch of applied entries for the other threads.
package struct ApplyResults: Sendable {
    /// Answers to requests that this member has proposed since its start, in the order of the log.
    package var replies: [Reply] = []
    /// For each configuration entry the change that Raft has to make. Nil when the change was refused or is
    /// part of the state already.
    package var configurations: [(index: LogIndex, change: ConfigurationChange?)] = []
    /// The empty entries, which new leaders append first. The leader of that term promotes its lessor now.
    package var leaderEntries: [EntryID] = []
    /// In the order of the log; mostly none.
    package var events: [StateEvent] = []

    package init() {}

    package mutating func removeAll() {
        // Mostly there are none of the latter three, and finding that out costs less than removing them.
        replies.removeAll(keepingCapacity: true)
        if !configurations.isEmpty { configurations.removeAll(keepingCapacity: true) }
        if !leaderEntries.isEmpty { leaderEntries.removeAll(keepingCapacity: true) }
        if !events.isEmpty { events.removeAll() }
    }
}

/// Everything that the log determines: keys, leases, members, alarms and users. Only `apply` and `restore`
/// change it.
///
/// The apply thread owns it. Invariants:
/// 1. The state after entry i depends on the entries up to i alone: no clock, random number or flag of this
///    member influences what is stored. (The leader uses the time for expiries, which are not stored.)
/// 2. An entry is refused before its first change or not at all. Only a failure of the database interrupts
///    it, and then the member stops. So does a damaged value, because another replay would have it.
/// 3. Each batch ends with one batch for the flush: keys, buckets and the consistent index of the same
///    entry become durable in one transaction, so a replay starts exactly behind it.
package final class StateMachine {
    package let keyspace: Keyspace
    package let lessor: Lessor
    package let membership: Membership
    package let alarms: Alarms
    package let auth: AuthStore
    let doubtfulEntries: DoubtfulEntries
    private let boot: RequestIDs.Boot
    let compacted: @Sendable (Int64) -> Void
    /// The last entry applied. Entries at or below it are passed over.
    package private(set) var consistentIndex: LogIndex
    package private(set) var consistentTerm: Term
    private var stamp: HistoryStamp?
    /// Counts of the applied requests since `counts.removeAll()`.
    package var counts = ApplyCounts()
    /// The largest previous pair that the outcome of a write to one key holds. A larger one is deferred.
    package var previousBytesMax = 4096
    /// While true, all previous pairs are deferred, and the records that a batch needs are read together.
    package var isDatabaseCold = false
    /// Changes of other buckets since the last batch for the flush.
    var changes: [BucketChange] = []
    /// What `apply` has to tell besides its answers.
    var events: [StateEvent] = []
    /// The keys at the top of etcd's v2 API whose creation has been told.
    var toldVersion2Keys: Set<String> = []
    /// Those that the entry which is being applied lists.
    private var listedDifferences: EtcdDifferences = []

    /// `state` is the one from which `store` was made.
    /// `compacted` is called on the flush thread when the records below a revision are gone for good.
    package init(
        _ store: MemberStore, _ state: StoredState, boot: RequestIDs.Boot,
        compacted: @escaping @Sendable (Int64) -> Void = { _ in }
    ) {
        keyspace = store.keyspace
        lessor = store.lessor
        membership = store.membership
        alarms = store.alarms
        auth = store.auth
        doubtfulEntries = store.doubtfulEntries
        self.boot = boot
        self.compacted = compacted
        consistentIndex = state.consistentIndex
        consistentTerm = state.consistentTerm
        stamp = state.stamp
        storeFirstAuthRevision(state)
    }

    /// A database that has no auth revision gets the first one with the next entry.
    private func storeFirstAuthRevision(_ state: StoredState) {
        if state.auth.revision == nil { changes.append(StoredAuth.revisionChange(auth.revision)) }
    }

    /// Applies committed entries in the order of their indexes; `now` is the lessor's time.
    ///
    /// After an error the member must stop, and nothing of this batch is flushed.
    package func apply(
        _ entries: [Entry], at now: Duration, into results: inout ApplyResults
    ) throws(ApplyError) {
        if isDatabaseCold { prefetch(for: entries) }
        var isChanged = false
        let growth = counts.puts + counts.grantedTTLs.count
        for entry in entries {
            guard entry.index > consistentIndex else {
                if entry.kind != .normal { results.configurations.append((entry.index, nil)) }
                continue
            }
            // Raft hands out each entry once per start, in order, from the one behind `consistentIndex` on.
            storedInvariant(
                consistentIndex == LogIndex(0) || entry.index == consistentIndex + 1,
                "Entry \(entry.index.rawValue) was to be applied right after entry "
                    + "\(consistentIndex.rawValue).")
            let obstacle: InapplicableEntry.Reason?
            do { obstacle = try apply(entry, at: now, into: &results) } catch { throw .keyspace(error) }
            if let obstacle { throw .entry(InapplicableEntry(index: entry.index, reason: obstacle)) }
            followLineage(entry)
            consistentIndex = entry.index
            consistentTerm = entry.term
            isChanged = true
        }
        if counts.puts + counts.grantedTTLs.count > growth { alarms.noteGrowth() }
        if isChanged { enqueueFlush(after: entries) }
        if !events.isEmpty {
            results.events += events
            events.removeAll()
        }
    }

    /// Returns why the entry cannot be applied, or nil when it was applied or refused.
    private func apply(
        _ entry: Entry, at now: Duration, into results: inout ApplyResults
    ) throws(MVCCError) -> InapplicableEntry.Reason? {
        guard entry.kind == .normal else { return applyConfiguration(entry, into: &results) }
        if entry.data.isEmpty {
            results.leaderEntries.append(entry.id)
            return nil
        }
        // Bytes have no padding; so everywhere a span of bytes becomes a raw span.
        let bytes = unsafe entry.data.span.bytes
        guard let request = try? EntryRequest(decoding: bytes) else { return .unreadable }
        if !request.hasHeader, let bare = BareRequest(decoding: bytes) {
            return applyV2(bare, into: &results)
        }
        listedDifferences = request.differences
        guard let kind = request.kind else {
            guard let bump = RevisionBump(entry) else { return .unknownRequest }
            apply(bump, at: entry.index)
            return nil
        }
        if kind == .v2 {
            guard let bare = BareRequest(decoding: bytes.extracting(request.at)) else { return .unreadable }
            return applyV2(bare, into: &results)
        }
        let isAwaited = boot.issued(request.id)
        // Neither changes anything. Only etcd proposes them, the second for its tests.
        if kind == .range || kind == .downgradeVersionTest { return nil }
        var outcome = try apply(request, in: bytes, of: entry.index, isAwaited: isAwaited, at: now)
        if outcome == nil, let plain = request.inPlainForm(bytes) {
            // The span does not outlive `plain`.
            outcome = try unsafe apply(
                plain.request, in: plain.bytes.span.bytes, of: entry.index, isAwaited: isAwaited, at: now)
        }
        guard let outcome else { return .unreadable }
        counts.count(kind, outcome)
        noteDoubt(about: request, outcome)
        if isAwaited { results.replies.append(Reply(id: request.id, outcome: outcome)) }
        return nil
    }

    /// Returns nil, and has changed nothing, if the request cannot be decoded.
    private func apply(
        _ request: EntryRequest, in bytes: borrowing RawSpan, of index: LogIndex, isAwaited: Bool,
        at now: Duration
    ) throws(MVCCError) -> Outcome? {
        if auth.isEnabled, let refusal = refusal(of: request, in: bytes) { return .failure(refusal) }
        return switch request.kind {
        case .put: try applyPut(in: bytes, request.at, isAwaited: isAwaited)
        case .txn: try applyTransaction(request, in: bytes, isAwaited: isAwaited)
        case .deleteRange: try applyDeleteRange(in: bytes, request.at, isAwaited: isAwaited)
        case .compaction: try applyCompaction(in: bytes, request.at)
        case .leaseGrant: applyLeaseGrant(in: bytes, request.at, at: now)
        case .leaseRevoke: applyLeaseRevoke(in: bytes, request.at)
        case .leaseCheckpoint: applyLeaseCheckpoint(in: bytes, request.at, at: now)
        case .alarm: applyAlarm(in: bytes, request.at)
        case .clusterVersionSet: applyClusterVersion(in: bytes, request.at)
        case .clusterMemberAttrSet: applyMemberAttributes(request, in: bytes)
        case .downgradeInfoSet: applyDowngrade(in: bytes, request.at)
        case .authEnable, .authDisable, .authenticate, .authStatus, .authUserAdd, .authUserDelete,
            .authUserGet, .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authUserList,
            .authRoleList, .authRoleAdd, .authRoleDelete, .authRoleGet, .authRoleGrantPermission,
            .authRoleRevokePermission:
            applyAuth(request, in: bytes, entry: index.rawValue, at: now)
        case .v2, .range, .downgradeVersionTest, nil:
            fatalError("An entry without a request of the v3 API was applied as one.")
        }
    }

    /// Whether the present entry is applied by that rule of an etcd before 3.4. Ordinary requests to such a
    /// member meet these rules, and the version of the cluster tells them. An entry that lists the difference
    /// was proposed without such a member.
    func follows(_ difference: EtcdDifference) -> Bool {
        membership.hasEtcd && !listedDifferences.contains(.init(difference))
            && EtcdRelease(membership.servedVersion).has(difference)
    }

    /// Whether a call of this member waits for the request with this id.
    func isAwaited(_ id: UInt64) -> Bool { boot.issued(id) }

    /// Replaces the state by a later one of the same log.
    ///
    /// When it returns, the new database is in place and durable, and nothing of the old state is left.
    /// Entries up to its index are skipped from then on. It waits for a flush that is in progress. An error
    /// means that the database has failed, and the member must stop.
    package func restore(_ received: consuming ReceivedState) throws(StoredState.LoadError) {
        let (metadata, state) = (received.metadata, received.state)
        let (new, old) = (metadata.id.index.rawValue, consistentIndex.rawValue)
        // Raft takes no snapshot that ends at or before what is committed.
        storedInvariant(
            new > old, "A snapshot at index \(new) was to replace the later state at index \(old).")
        // No permission that has ended may show one of the new keys.
        auth.restore(state.auth)
        do throws(MVCCError) {
            try keyspace.replace(with: received.keys, position: metadata.id.index.rawValue)
        } catch {
            throw .keys(error)
        }
        try state.restore(lessor: lessor, membership: membership, alarms: alarms, keyspace: keyspace)
        changes.removeAll(keepingCapacity: true)
        storeFirstAuthRevision(state)
        consistentIndex = metadata.id.index
        consistentTerm = metadata.id.term
        stamp = state.stamp
    }

    private func followLineage(_ entry: Entry) {
        if entry.index == LogIndex(1) { membership.lineage = .founded }
        // The entries that name the founders are the same at every founding.
        guard membership.lineage.isPending, entry.kind == .normal, !entry.data.isEmpty else { return }
        membership.lineage = membership.lineage.settled(byRequest: entry.data, at: entry.index.rawValue)
    }

    private func enqueueFlush(after entries: [Entry]) {
        // A restore by etcd's etcdutl has no stamp, and is recognised only by its position. So its history
        // has to be stored with the first entry, even if that is the empty one of a new leader.
        let isUnstampedRestore = stamp == nil && membership.lineage == .restored
        if let last = entries.last(where: { !$0.data.isEmpty || isUnstampedRestore }) {
            stamp = HistoryStamp(
                index: last.index.rawValue, term: last.term.rawValue, data: last.data,
                lineage: membership.lineage, origin: membership.origin)
        }
        // A change of a role also changes the auth revision.
        if !changes.isEmpty { changes += auth.takeUnstoredRoles() }
        keyspace.enqueueFlush(
            changes, position: consistentIndex.rawValue, term: consistentTerm.rawValue, stamp: stamp)
        if !changes.isEmpty { changes.removeAll(keepingCapacity: true) }
    }

    /// Makes a write: `body` makes the changes, and they become visible when it returns. After an error the
    /// write is closed as well, because the member stops then.
    func write<R>(
        _ body: (inout KeyspaceWrite) throws(MVCCError) -> R
    ) throws(MVCCError) -> R {
        var write = keyspace.beginWrite()
        let result: R
        do {
            result = try body(&write)
        } catch {
            write.commit()
            throw error
        }
        write.commit()
        return result
    }
}

extension UInt64 {
    var bigEndianBytes: [UInt8] { unsafe withUnsafeBytes(of: bigEndian) { unsafe [UInt8]($0) } }
}
