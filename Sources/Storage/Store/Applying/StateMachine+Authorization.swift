import EtcdAPI
import Wire

/// Checks whether the user of an entry has the permissions for it. The check uses the state before the entry,
/// so that every member comes to the same result.
extension StateMachine {
    /// Returns the refusal of a request, or nil if it is allowed or needs no permission.
    func refusal(of request: EntryRequest, in bytes: borrowing RawSpan) -> StoreError? {
        let asker = AuthIdentity(user: bytes.copied(request.username), revision: request.authRevision)
        do {
            switch request.kind {
            case .leaseRevoke: try checkRevocation(request, in: bytes, by: asker)
            case .authStatus where membership.servedVersion >= .v3_7: break
            case .put, .deleteRange: try checkKeys(of: request, in: bytes, by: asker)
            // A Txn is checked while it is decoded, and a Range is never applied.
            case .txn, .range: break
            case .authEnable, .authDisable, .authStatus, .authUserAdd, .authUserDelete,
                .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authUserList,
                .authRoleList, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission,
                .authRoleRevokePermission:
                try auth.checkAdmin(asker)
            case .authUserGet, .authRoleGet:
                try checkOwn(request, in: bytes, by: asker)
            // Judged by the member that was asked, or by the password, or proposed by the members themselves.
            case .compaction, .leaseGrant, .alarm, .authenticate, .leaseCheckpoint, .clusterVersionSet,
                .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest, .v2, nil:
                break
            }
            return nil
        } catch {
            return error
        }
    }

    /// A request that cannot be decoded is not applied, and needs no permission.
    private func checkKeys(
        of request: EntryRequest, in bytes: borrowing RawSpan, by asker: AuthIdentity
    ) throws(StoreError) {
        let permissions = try auth.permissions(of: asker)
        if request.kind == .put {
            guard let put = try? PutCommand(decoding: bytes, at: request.at) else { return }
            try permissions.check(put, in: bytes, follows(.leasePermission) ? nil : lessor)
        } else if let command = try? DeleteRangeCommand(decoding: bytes, at: request.at) {
            try permissions.check(command)
        }
    }

    /// Decodes a Txn without the Ranges that cannot refuse it, and checks the permissions for the rest.
    /// Returns nil if it cannot be decoded.
    func permittedTransaction(_ request: EntryRequest, in bytes: borrowing RawSpan) throws(StoreError)
        -> Transaction?
    {
        guard auth.isEnabled else {
            return try? Transaction(decoding: bytes, at: request.at, omitsRanges: true)
        }
        let asker = AuthIdentity(user: bytes.copied(request.username), revision: request.authRevision)
        let permissions: UserPermissions
        do { permissions = try auth.permissions(of: asker) } catch {
            let transaction = try? Transaction(decoding: bytes, at: request.at, omitsRanges: true)
            guard transaction?.namesNoKey == true else { throw error }
            return transaction
        }
        guard
            let transaction = try? Transaction(
                decoding: bytes, at: request.at, omitsRanges: true, for: permissions)
        else { return nil }
        try permissions.check(transaction, in: bytes, follows(.leasePermission) ? nil : lessor)
        if membership.hasEtcd, !permissions.isRoot, transaction.hasReversedRange { doubtfulEntries.add() }
        return transaction
    }

    /// For etcd a lease without keys needs no user, and the role root is enough at any auth revision. The
    /// latter came with 3.4.27 and 3.5.10; a cluster of 3.4 is taken for one of Debian's 3.4.23. Before 3.3
    /// nothing is checked, and the leader revokes expired leases without a user.
    ///
    /// Earlier releases of this server refuse both. Their logs must give the same state here, and they may be
    /// members of this cluster, so etcd's rule holds only beside etcd. What this server proposes as root
    /// passes under both rules (`AuthIdentity.lasting`).
    private func checkRevocation(
        _ request: EntryRequest, in bytes: borrowing RawSpan, by asker: AuthIdentity
    ) throws(StoreError) {
        guard let numbers = numbers(in: bytes, request.at), !follows(.leasePermission) else { return }
        let lease = numbers[LeaseRevokeRequest.Field.id] ?? 0
        if membership.hasEtcd {
            let trustsRoot = membership.servedVersion > .v3_4
            if trustsRoot && auth.hasRootRole(asker.user) || lessor.keyBounds(of: lease) == nil { return }
        }
        try auth.permissions(of: asker).checkLease(lease, of: lessor)
    }

    /// A user may read its own record and the roles it has.
    private func checkOwn(
        _ request: EntryRequest, in bytes: borrowing RawSpan, by asker: AuthIdentity
    ) throws(StoreError) {
        do { return try auth.checkAdmin(asker) } catch {
            guard let fields = try? Fields(decoding: bytes, at: request.at) else { throw error }
            let name = fields.bytes(1)
            let isOwn =
                request.kind == .authUserGet
                ? name == asker.user : auth.read { $0.users[asker.user]?.roles.contains(name) ?? false }
            if !isOwn { throw error }
        }
    }
}
