/// The fields of the messages that a request consists of, under the names that etcd's errors use for them.
///
/// `field(_:)` is generated. Tests/Acceptance/api/wire_forms_test.py compares every field with etcd.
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

    /// `isChoice` marks the fields of a `oneof`, of which no message has two. One of them is set at most, and
    /// it counts even if it is empty.
    typealias Field = (name: StaticString, content: Content, isChoice: Bool)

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
    package init?(entry kind: InternalRaftRequest.Kind) {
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
