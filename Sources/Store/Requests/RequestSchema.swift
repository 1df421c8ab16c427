import EtcdAPI

/// The fields of the messages that a request consists of, under the names that etcd's errors use for them.
///
/// Source: Sources/EtcdAPI/Protos. Tests/Acceptance/wire_forms_test.py compares every field with etcd.
package enum RequestSchema: Sendable {
    case range, put, deleteRange, transaction, comparison, operation, compaction
    case leaseGrant, leaseRevoke, alarm
    case empty, name, role, authenticate, userAdd, userOptions, changePassword, grantRole, revokeRole
    case grantPermission, permission, revokePermission

    /// What a field holds.
    enum Content {
        case number
        /// A number of which only the low 32 bits count.
        case enumeration
        /// Bytes or a string.
        case bytes
        case message(RequestSchema)
        /// A repeated message.
        case list(RequestSchema)
    }

    typealias Field = (name: StaticString, content: Content)

    /// Returns nil for a field that the message does not have.
    func field(_ number: Int) -> Field? {
        switch (self, number) {
        case (.put, 1), (.range, 1), (.deleteRange, 1), (.comparison, 3): ("Key", .bytes)
        case (.put, 2), (.comparison, 7): ("Value", .bytes)
        case (.put, 3), (.comparison, 8): ("Lease", .number)
        case (.put, 4), (.deleteRange, 3): ("PrevKv", .number)
        case (.put, 5): ("IgnoreValue", .number)
        case (.put, 6): ("IgnoreLease", .number)
        case (.range, 2), (.deleteRange, 2), (.comparison, 64): ("RangeEnd", .bytes)
        case (.range, 3): ("Limit", .number)
        case (.range, 4), (.compaction, 1): ("Revision", .number)
        case (.range, 5): ("SortOrder", .enumeration)
        case (.range, 6): ("SortTarget", .enumeration)
        case (.range, 7): ("Serializable", .number)
        case (.range, 8): ("KeysOnly", .number)
        case (.range, 9): ("CountOnly", .number)
        case (.range, 10): ("MinModRevision", .number)
        case (.range, 11): ("MaxModRevision", .number)
        case (.range, 12): ("MinCreateRevision", .number)
        case (.range, 13): ("MaxCreateRevision", .number)
        case (.transaction, 1): ("Compare", .list(.comparison))
        case (.transaction, 2): ("Success", .list(.operation))
        case (.transaction, 3): ("Failure", .list(.operation))
        case (.comparison, 1): ("Result", .enumeration)
        case (.comparison, 2): ("Target", .enumeration)
        case (.comparison, 4): ("Version", .number)
        case (.comparison, 5): ("CreateRevision", .number)
        case (.comparison, 6): ("ModRevision", .number)
        case (.operation, 1): ("RequestRange", .message(.range))
        case (.operation, 2): ("RequestPut", .message(.put))
        case (.operation, 3): ("RequestDeleteRange", .message(.deleteRange))
        case (.operation, 4): ("RequestTxn", .message(.transaction))
        default: rareField(number)
        }
    }

    private func rareField(_ number: Int) -> Field? {
        switch (self, number) {
        case (.compaction, 2): ("Physical", .number)
        case (.leaseGrant, 1): ("TTL", .number)
        case (.leaseGrant, 2), (.leaseRevoke, 1): ("ID", .number)
        case (.alarm, 1): ("Action", .enumeration)
        case (.alarm, 2): ("MemberID", .number)
        case (.alarm, 3): ("Alarm", .enumeration)
        case (.name, 1), (.authenticate, 1), (.userAdd, 1), (.changePassword, 1), (.revokeRole, 1),
            (.grantPermission, 1):
            ("Name", .bytes)
        case (.role, 1), (.grantRole, 2), (.revokeRole, 2), (.revokePermission, 1): ("Role", .bytes)
        case (.grantRole, 1): ("User", .bytes)
        case (.authenticate, 2), (.userAdd, 2), (.changePassword, 2): ("Password", .bytes)
        case (.userAdd, 3): ("Options", .message(.userOptions))
        case (.userAdd, 4), (.changePassword, 3): ("HashedPassword", .bytes)
        case (.userOptions, 1): ("NoPassword", .number)
        case (.grantPermission, 2): ("Perm", .message(.permission))
        case (.permission, 1): ("PermType", .enumeration)
        case (.permission, 2), (.revokePermission, 2): ("Key", .bytes)
        case (.permission, 3), (.revokePermission, 3): ("RangeEnd", .bytes)
        default: nil
        }
    }

    /// The request of a call, if entries of the log can contain such a message.
    package init?(_ method: Method) {
        switch method {
        case .put: self = .put
        case .range, .rangeStream: self = .range
        case .txn: self = .transaction
        case .deleteRange: self = .deleteRange
        case .compact: self = .compaction
        case .leaseGrant: self = .leaseGrant
        case .leaseRevoke: self = .leaseRevoke
        case .alarm: self = .alarm
        case .authEnable, .authDisable, .authStatus, .userList, .roleList: self = .empty
        case .userGet, .userDelete, .roleAdd: self = .name
        case .roleGet, .roleDelete: self = .role
        case .authenticate: self = .authenticate
        case .userAdd: self = .userAdd
        case .userChangePassword: self = .changePassword
        case .userGrantRole: self = .grantRole
        case .userRevokeRole: self = .revokeRole
        case .roleGrantPermission: self = .grantPermission
        case .roleRevokePermission: self = .revokePermission
        default: return nil
        }
    }

    /// The request of an entry, if etcd copies it there from a client.
    init?(entry kind: InternalRaftRequest.Kind) {
        switch kind {
        case .put: self = .put
        case .range: self = .range
        case .txn: self = .transaction
        case .deleteRange: self = .deleteRange
        case .compaction: self = .compaction
        case .leaseGrant: self = .leaseGrant
        case .leaseRevoke: self = .leaseRevoke
        case .alarm: self = .alarm
        case .authEnable, .authDisable, .authStatus, .authUserList, .authRoleList: self = .empty
        case .authUserGet, .authUserDelete, .authRoleAdd: self = .name
        case .authRoleGet, .authRoleDelete: self = .role
        case .authUserAdd: self = .userAdd
        case .authUserChangePassword: self = .changePassword
        case .authUserGrantRole: self = .grantRole
        case .authUserRevokeRole: self = .revokeRole
        case .authRoleGrantPermission: self = .grantPermission
        case .authRoleRevokePermission: self = .revokePermission
        case .v2, .authenticate, .leaseCheckpoint, .clusterVersionSet, .clusterMemberAttrSet,
            .downgradeInfoSet, .downgradeVersionTest:
            return nil
        }
    }
}
