import EtcdAPI
import FoundationEssentials

/// What a role may do with keys.
public struct Permission: Hashable, Sendable {
    public enum Kind: Sendable { case read, write, readWrite }

    public var kind: Kind
    public var range: KeyRange

    public init(_ kind: Kind, _ range: KeyRange) {
        self.kind = kind
        self.range = range
    }

    init(_ permission: EtcdAPI.Permission) {
        kind =
            switch permission.permType {
            case .write: .write
            case .readwrite: .readWrite
            default: .read
            }
        range = KeyRange(key: Array(permission.key), end: Array(permission.rangeEnd))
    }

    var message: EtcdAPI.Permission {
        var message = EtcdAPI.Permission()
        message.permType =
            switch kind {
            case .read: .read
            case .write: .write
            case .readWrite: .readwrite
            }
        message.key = Data(range.key)
        message.rangeEnd = Data(range.end)
        return message
    }
}

/// Who may do what. A user has roles, a role has permissions.
extension Client {
    /// Lets in nobody but users from now on. The user `root` with the role `root` must exist.
    public func enableAuthentication() async throws(EtcdError) {
        let _: AuthEnableResponse = try await ask(.authEnable, AuthEnableRequest())
    }

    public func disableAuthentication() async throws(EtcdError) {
        let _: AuthDisableResponse = try await ask(.authDisable, AuthDisableRequest())
    }

    public func isAuthenticationEnabled() async throws(EtcdError) -> Bool {
        let response: AuthStatusResponse = try await ask(.authStatus, AuthStatusRequest())
        return response.enabled
    }

    public func users() async throws(EtcdError) -> [String] {
        let response: AuthUserListResponse = try await ask(.userList, AuthUserListRequest())
        return response.users
    }

    /// `password`: nil: the user is known by the common name of a certificate only.
    public func addUser(_ name: String, password: String?) async throws(EtcdError) {
        var request = AuthUserAddRequest()
        request.name = name
        request.password = password ?? ""
        request.options.noPassword = password == nil
        let _: AuthUserAddResponse = try await ask(.userAdd, request)
    }

    public func deleteUser(_ name: String) async throws(EtcdError) {
        var request = AuthUserDeleteRequest()
        request.name = name
        let _: AuthUserDeleteResponse = try await ask(.userDelete, request)
    }

    public func changePassword(of user: String, to password: String) async throws(EtcdError) {
        var request = AuthUserChangePasswordRequest()
        request.name = user
        request.password = password
        let _: AuthUserChangePasswordResponse = try await ask(.userChangePassword, request)
    }

    public func roles(of user: String) async throws(EtcdError) -> [String] {
        var request = AuthUserGetRequest()
        request.name = user
        let response: AuthUserGetResponse = try await ask(.userGet, request)
        return response.roles
    }

    public func grantRole(_ role: String, to user: String) async throws(EtcdError) {
        var request = AuthUserGrantRoleRequest()
        request.user = user
        request.role = role
        let _: AuthUserGrantRoleResponse = try await ask(.userGrantRole, request)
    }

    public func revokeRole(_ role: String, from user: String) async throws(EtcdError) {
        var request = AuthUserRevokeRoleRequest()
        request.name = user
        request.role = role
        let _: AuthUserRevokeRoleResponse = try await ask(.userRevokeRole, request)
    }

    public func roles() async throws(EtcdError) -> [String] {
        let response: AuthRoleListResponse = try await ask(.roleList, AuthRoleListRequest())
        return response.roles
    }

    public func addRole(_ name: String) async throws(EtcdError) {
        var request = AuthRoleAddRequest()
        request.name = name
        let _: AuthRoleAddResponse = try await ask(.roleAdd, request)
    }

    public func deleteRole(_ name: String) async throws(EtcdError) {
        var request = AuthRoleDeleteRequest()
        request.role = name
        let _: AuthRoleDeleteResponse = try await ask(.roleDelete, request)
    }

    public func permissions(of role: String) async throws(EtcdError) -> [Permission] {
        var request = AuthRoleGetRequest()
        request.role = role
        let response: AuthRoleGetResponse = try await ask(.roleGet, request)
        return response.perm.map(Permission.init)
    }

    public func grant(_ permission: Permission, to role: String) async throws(EtcdError) {
        var request = AuthRoleGrantPermissionRequest()
        request.name = role
        request.perm = permission.message
        let _: AuthRoleGrantPermissionResponse = try await ask(.roleGrantPermission, request)
    }

    /// `range`: as it was granted.
    public func revokePermission(on range: KeyRange, from role: String) async throws(EtcdError) {
        var request = AuthRoleRevokePermissionRequest()
        request.role = role
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        let _: AuthRoleRevokePermissionResponse = try await ask(.roleRevokePermission, request)
    }
}
