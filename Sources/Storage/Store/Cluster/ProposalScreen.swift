import EtcdAPI
import MVCC
import Wire

/// Examines a request before it is proposed in a cluster that may have members of etcd.
///
/// Elsewhere a request is judged when its entry is applied. But etcd applies many entries that this server
/// refuses (`EtcdDifference`), so beside it they must stay out of the log. The state may change before the
/// entry is applied; `DoubtfulEntries` covers that.
package struct ProposalScreen {
    private let keyspace: Keyspace
    private let lessor: Lessor
    private let alarms: Alarms
    private let auth: AuthStore

    package init(_ keyspace: Keyspace, _ lessor: Lessor, _ alarms: Alarms, _ auth: AuthStore) {
        (self.keyspace, self.lessor, self.alarms, self.auth) = (keyspace, lessor, alarms, auth)
    }

    /// Throws the refusal that the entry would get now, if some etcd might not share it. Otherwise it returns
    /// the differences on which the result depends.
    package func examine(
        _ kind: InternalRaftRequest.Kind, _ bytes: borrowing RawSpan, by asker: AuthIdentity
    ) throws(StoreError) -> EtcdDifferences {
        switch kind {
        case .put:
            guard let put = try? PutCommand(decoding: bytes) else { return [] }
            return try examine(Transaction(only: .put(put)), in: bytes, by: asker)
        case .deleteRange:
            guard let deletion = try? DeleteRangeCommand(decoding: bytes) else { return [] }
            // A reversed range deletes nothing, whether it is allowed or not.
            return try examine(Transaction(only: .deleteRange(deletion)), in: bytes, by: asker)
                .subtracting(.init(.reversedRange))
        case .txn:
            guard let transaction = try? Transaction(decoding: bytes), !transaction.isReadOnly else {
                return []
            }
            return try examine(transaction, in: bytes, by: asker)
        default:
            guard let fields = try? Fields(decoding: bytes) else { return [] }
            return try examine(kind, fields, by: asker)
        }
    }

    private func examine(
        _ transaction: Transaction, in bytes: borrowing RawSpan, by asker: AuthIdentity
    ) throws(StoreError) -> EtcdDifferences {
        var found = transaction.differences(in: bytes)
        if auth.isEnabled, !transaction.namesNoKey {
            let permissions = try auth.permissions(of: asker)
            try permissions.check(transaction, in: bytes, lessor)
            found.formUnion(.init(.reversedRange, if: !permissions.isRoot && transaction.hasReversedRange))
            if permissions.hasOpenEnd, let bounded = auth.read({ $0.boundedPermissions(of: asker.user) }) {
                do { try bounded.check(transaction, in: bytes, nil) } catch {
                    found.formUnion(.init(.openEndedPermission))
                }
            }
        }
        try checkAlarms(needsSpace: transaction.quotaCost > 0)
        let mayFail =
            writesBesideFailingRange(transaction.success) || writesBesideFailingRange(transaction.failure)
        return found.union(.init(.failingRange, if: mayFail))
    }

    private func writesBesideFailingRange(_ branch: [Transaction.Operation]) -> Bool {
        let (current, compacted) = (keyspace.currentRevision, keyspace.compactedRevision)
        var (ranges, fails) = (0, false)
        for case .range(let query) in branch {
            ranges += 1
            fails = fails || query.refusal(current: current, compacted: compacted) != nil
        }
        return fails && ranges < branch.count
    }

    private func checkAlarms(needsSpace: Bool) throws(StoreError) {
        if alarms.isActive(.corrupt) { throw .corruptCluster }
        if needsSpace, alarms.isActive(.noSpace) { throw .noSpace }
    }

    private func examine(
        _ kind: InternalRaftRequest.Kind, _ request: Fields, by asker: AuthIdentity
    ) throws(StoreError) -> EtcdDifferences {
        switch kind {
        case .compaction: try checkAlarms(needsSpace: false)
        case .leaseGrant:
            try checkAlarms(needsSpace: true)
            if request.number(LeaseGrantRequest.Field.ttl) > Lessor.ttlMax { throw .leaseTTLTooLarge }
        case .leaseRevoke:
            let lease = request.number(LeaseRevokeRequest.Field.id)
            if auth.isEnabled, lessor.keyBounds(of: lease) != nil {
                try auth.permissions(of: asker).checkLease(lease, of: lessor)
            }
            try checkAlarms(needsSpace: false)
        case .alarm:
            let isRaised = request.number(1) == AlarmRequest.AlarmAction.activate.rawValue
            return .init(
                .corruptAlarm, if: isRaised && request.number(3) == AlarmRecord.Kind.corrupt.rawValue)
        case .authEnable, .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword,
            .authUserGrantRole, .authUserRevokeRole, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission,
            .authRoleRevokePermission:
            if auth.isEnabled { try auth.checkAdmin(asker) }
            return try examineAuthChange(kind, request)
        default: break
        }
        return []
    }

    private func examineAuthChange(
        _ kind: InternalRaftRequest.Kind, _ request: Fields
    ) throws(StoreError) -> EtcdDifferences {
        let name = request.bytes(1)
        let concernsRoot = auth.isEnabled && name == AuthState.root
        switch kind {
        case .authUserAdd: return .init(.noPassword, if: (request.message(3)?.number(1) ?? 0) != 0)
        case .authUserChangePassword: return .init(.noPassword, if: request.bytes(3).isEmpty)
        case .authUserDelete where concernsRoot, .authRoleDelete where concernsRoot,
            .authUserRevokeRole where concernsRoot && request.bytes(2) == AuthState.root:
            throw .invalidAuthManagement
        case .authRoleDelete:
            return .init(.heldRole, if: auth.read { $0.users.values.contains { $0.roles.contains(name) } })
        // Old releases end on a role without a name, and on a grant without a permission.
        case .authRoleAdd where name.isEmpty: throw .roleEmpty
        case .authRoleGrantPermission:
            guard let permission = request.message(2) else { throw .permissionNotGiven }
            guard AuthPermission(permission).isValid else { throw .invalidAuthManagement }
            return []
        default: return []
        }
    }
}
