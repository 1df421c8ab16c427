import EtcdAPI
import Wire

/// Encodes the requests of the Auth service.
extension AccountChange {
    var route: (method: Method, kind: InternalRaftRequest.Kind) {
        switch self {
        case .enable: (.authEnable, .authEnable)
        case .disable: (.authDisable, .authDisable)
        case .addUser: (.userAdd, .authUserAdd)
        case .setPassword: (.userChangePassword, .authUserChangePassword)
        case .deleteUser: (.userDelete, .authUserDelete)
        case .grantRole: (.userGrantRole, .authUserGrantRole)
        case .revokeRole: (.userRevokeRole, .authUserRevokeRole)
        case .addRole: (.roleAdd, .authRoleAdd)
        case .deleteRole: (.roleDelete, .authRoleDelete)
        case .grant: (.roleGrantPermission, .authRoleGrantPermission)
        case .revoke: (.roleRevokePermission, .authRoleRevokePermission)
        }
    }

    var request: [UInt8] {
        switch self {
        case .enable, .disable: return []
        case .deleteUser(let name), .addRole(let name), .deleteRole(let name): return Self.fields(name)
        case .addUser(let user, let other), .setPassword(let user, let other),
            .grantRole(let other, let user), .revokeRole(let other, let user):
            return Self.fields(user, other)
        case .grant(let right, let span, let role):
            // {1 name, 2 perm {1 permType, 2 key, 3 range_end}}.
            var (bytes, permission) = (Self.fields(role), [UInt8]())
            permission.appendField(1, UInt64(right.rawValue))
            span.append(to: &permission, from: 2)
            bytes.appendField(2, always: permission)
            return bytes
        case .revoke(let span, let role):
            var bytes = Self.fields(role)
            span.append(to: &bytes, from: 2)
            return bytes
        }
    }

    /// A message whose first fields are these texts.
    static func fields(_ texts: String...) -> [UInt8] {
        var bytes: [UInt8] = []
        for (place, text) in texts.enumerated() { bytes.appendField(place + 1, always: Array(text.utf8)) }
        return bytes
    }
}
